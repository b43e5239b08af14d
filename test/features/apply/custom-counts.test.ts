// The count of a custom resource with a scale subresource. The tests play its autoscaler and its operator.
import { describe, expect, it } from "vitest";
import { definition, type Manifest, object, resource, running } from "../prune/package.case.ts";

const SPEC = { type: "object", properties: { size: { type: "integer", default: 1 }, image: { type: "string" } } };
const POOLS = definition("Pool", {
  spec: {
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", properties: { spec: SPEC } } },
        subresources: { scale: { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" } },
      },
    ],
  },
});
const CLAIM = object("v1", "PersistentVolumeClaim", "data", {
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});
const pool = (size: number | undefined, image = "1"): Manifest => resource("Pool", "p", { size, image });

async function withPool(size: number) {
  const cluster = await running([pool(size)], [POOLS]);
  return {
    ...cluster,
    spec: async () => (await cluster.read(pool(size))).spec,
    scale: (manager: string, replicas: number) =>
      cluster.patch(pool(size), { spec: { replicas } }, { manager, subresource: "/scale" }),
  };
}

describe("the count of a custom resource", () => {
  it("stays as a controller has set it, until the manifest's is edited", async () => {
    const { scale, release, spec } = await withPool(2);
    await scale("cluster-autoscaler", 9);

    expect(await release([pool(2)])).toMatchObject({ code: 0 });
    expect(await spec()).toEqual({ size: 9, image: "1" });
    await release([pool(2, "2")]);
    expect(await spec()).toEqual({ size: 9, image: "2" });
    await release([pool(3, "2")]);
    expect(await spec()).toEqual({ size: 3, image: "2" });
  });

  it.each([
    ["the manifest's", undefined, 2],
    ["a controller's last one", "cluster-autoscaler", 9],
  ])("returns to %s after kubectl scale", async (_, controller, size) => {
    const { scale, run, spec } = await withPool(2);
    if (controller !== undefined) await scale(controller, 9);
    await run("apply DIR");
    await scale("kubectl", 20);

    await run("apply DIR");
    await run("apply DIR");

    expect(await spec()).toMatchObject({ size });
  });

  it("does not fall to its default if the manifest no longer has it", async () => {
    const { release, spec } = await withPool(5);

    expect(await release([pool(undefined)])).toMatchObject({ code: 0 });

    expect(await spec()).toMatchObject({ size: 5 });
  });

  it("of an owner of claims is lowered by an edit", async () => {
    const { release, spec, createOwned } = await withPool(5);
    await createOwned(CLAIM, pool(5));

    expect(await release([pool(3)])).toMatchObject({ code: 0 });

    expect(await spec()).toMatchObject({ size: 3 });
  });

  it.each([
    [true, 5],
    [false, 3],
  ])("is held in a rollback if the resource owns a claim: %s", async (isOwner, size) => {
    const { release, spec, createOwned, run, confirm } = await withPool(3);
    await release([pool(5, "2")]);
    if (isOwner) await createOwned(CLAIM, pool(5));

    await run("rollback app --yes");
    const { out } = await run("apply DIR");

    expect(await spec()).toEqual({ size, image: "1" });
    expect(out.includes("scaling it from 5 to 3 replicas may delete")).toBe(isOwner);
    await confirm();
    expect(await spec()).toEqual({ size: 3, image: "1" });
  });
});
