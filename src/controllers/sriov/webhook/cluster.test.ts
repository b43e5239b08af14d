import { expect, it } from "vitest";
import { frameBed } from "../../../runtime/frame-bed.case.ts";
import { CONFIG_MAPS, SUPPORTED_NICS } from "../api/index.ts";
import { supportedNicsReader } from "./cluster.ts";

it("reloads the NIC list, and keeps the last one if the ConfigMap is deleted", async () => {
  const bed = await frameBed();
  const target = { namespace: "default", name: SUPPORTED_NICS };
  await bed.write(target, { XXV710: "8086 158b 154c" });
  const read = await supportedNicsReader(bed.client, "default");
  expect((await read()).hasDevice("1528")).toBe(false);

  await bed.write(target, { X540: "8086 1528 1515" });
  expect((await read()).hasDevice("1528")).toBe(true);

  await bed.client.delete(CONFIG_MAPS, target);
  expect((await read()).hasDevice("1528")).toBe(true);
});
