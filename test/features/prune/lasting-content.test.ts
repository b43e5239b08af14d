// A load balancer's address and a key that a program has written cannot come back from the files.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { descriptorOf } from "../../../src/commands/operations/files.case.ts";
import { type Manifest, object, running, secret, withMetadata, workload } from "./package.case.ts";

const ADDRESS = "198.51.100.7";
const CLEANUP = "service.kubernetes.io/load-balancer-cleanup";

const balancer = (name: string, spec: object = {}): Manifest =>
  object("v1", "Service", name, { spec: { type: "LoadBalancer", ports: [{ port: 443 }], ...spec } });

describe("a Service with a load balancer", () => {
  async function allotted(old: Manifest, ...more: Manifest[]) {
    const cluster = await running([old, ...more]);
    await cluster.setFinalizers(old, CLEANUP);
    await cluster.patch(old, { status: { loadBalancer: { ingress: [{ ip: ADDRESS }] } } }, { subresource: "/status" });
    return cluster;
  }
  const annotated = (key: string): Manifest => withMetadata(balancer("new"), { annotations: { [key]: ADDRESS } });

  it("asks if it is renamed, and keeps its controller until it is gone", async () => {
    const old = [balancer("old"), workload("controller")] as const;
    const { release, left, confirm, setFinalizers, run } = await allotted(...old);

    expect(await release([balancer("new")])).toMatchObject({ code: 0, out: expect.stringContaining(CLEANUP) });
    expect(await left(...old)).toBe("old controller");

    await confirm();
    expect(await left(...old)).toBe("controller");
    await setFinalizers(balancer("old"));
    await run("apply DIR");
    expect(await left(...old)).toBe("");
  });

  it.each([
    ["asks for its address", balancer("new", { loadBalancerIP: ADDRESS }), ""],
    ["asks for it in an annotation", annotated("metallb.io/loadBalancerIPs"), ""],
    ["asks for another address", balancer("new", { loadBalancerIP: "198.51.100.8" }), "old"],
    ["only mentions its address", annotated("external-dns.alpha.kubernetes.io/target"), "old"],
  ])("beside a successor that %s leaves %#", async (_, successor, expected) => {
    const { release, left } = await allotted(balancer("old"));

    expect(await release([successor])).toMatchObject({ code: 0 });

    expect(await left(balancer("old"))).toBe(expected);
  });

  it("goes first if its successor needs its node port", async () => {
    const fixed = { ports: [{ port: 443, nodePort: 30443 }] };
    const { release, left } = await allotted(balancer("old", fixed));

    await release([balancer("new", fixed)]);

    expect(await left(balancer("old"))).toBe("");
  });

  it("is pruned unasked as a plain manifest", async () => {
    const { write, run, setFinalizers, left, root } = await running([]);
    const metadata = { namespace: "default", labels: { "addonmanager.kubernetes.io/mode": "Reconcile" } };
    write({ "edge.json": JSON.stringify(withMetadata(balancer("old"), metadata)) });
    await run("apply DIR");
    await setFinalizers(balancer("old"), CLEANUP);
    rmSync(join(root, "edge.json"));

    await run("apply DIR");

    expect(await left(balancer("old"))).toBe("");
  });
});

it("keeps the package of an IngressClass until an Ingress with a finalizer is gone", async () => {
  const ingress = object("networking.k8s.io/v1", "Ingress", "web", {
    spec: { defaultBackend: { service: { name: "web", port: { number: 443 } } } },
  });
  const controller = [
    workload("controller"),
    object("networking.k8s.io/v1", "IngressClass", "alb", { spec: { controller: "cloud.test/alb" } }),
  ];
  const { write, run, setFinalizers, left, root, release } = await running([ingress]);
  write({
    "alb/keelson.yaml": descriptorOf("alb").replace("alb", "alb, namespace: default"),
    "alb/release.yaml": controller.map((each) => JSON.stringify(each)).join("\n---\n"),
  });
  await run("apply DIR");
  await setFinalizers(ingress, "cloud.test/resources");
  rmSync(join(root, "alb"), { recursive: true });

  await release([]);

  expect(await left(ingress, ...controller)).toBe("web controller alb");
});

describe("a Secret that a program has written to", () => {
  const pem = (kind: string): string => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----\n`;
  const declaring = (name: string, stringData: object): Manifest => ({ ...secret(name), stringData });

  it.each<[string, Record<string, string>, readonly Manifest[], string]>([
    ["a new key", { key: "written" }, [], "s"],
    ["a declared key that was empty", { blank: "written" }, [], "s"],
    ["a private key alone", { key: pem("PRIVATE KEY") }, [], "s"],
    ["a certificate beside a password", { crt: pem("CERTIFICATE"), key: "written" }, [], "s"],
    ["only a certificate and its key", { crt: pem("CERTIFICATE"), key: pem("PRIVATE KEY") }, [], ""],
    ["a value that another Secret declares now", { key: "written" }, [declaring("other", { moved: "written" })], ""],
    ["nothing", {}, [], ""],
  ])("with %s leaves %#", async (_, written, next, expected) => {
    const { release, patch, left } = await running([declaring("s", { declared: "x", blank: "" })]);
    const data = Object.fromEntries(Object.entries(written).map(([key, value]) => [key, btoa(value)]));
    await patch(secret("s"), { data });

    expect(await release(next)).toMatchObject({ code: 0, out: expect.not.stringContaining("AAAA") });

    expect(await left(secret("s"))).toBe(expected);
  });

  it("is data, which a confirmation deletes", async () => {
    const { release, patch, left, status, confirm } = await running([secret("s")]);
    await patch(secret("s"), { data: { signing: btoa("x") } });

    expect((await release([])).out).toContain("another client has written to signing");
    expect(await status()).toMatchObject({ asDeclared: true, held: { addons: [{ data: true }] } });

    await confirm();
    expect(await left(secret("s"))).toBe("");
  });
});
