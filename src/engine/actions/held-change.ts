import { KeelsonError } from "../../errors/index.ts";
import { addonOf } from "../../manifest/index.ts";
import type { Digest } from "../../object/index.ts";
import { describeRef, digestOf } from "../../object/index.ts";
import type { Cluster } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import { describeOwned, ownedClaims } from "../prune/owned-claims.ts";
import { identityFor } from "../set.ts";
import type { Step } from "../step.ts";
import { droppedValues } from "./dropped-values.ts";
import { orphansDependents } from "./recreate.ts";
import { undeclaredRules } from "./undeclared-rules.ts";

/**
 * The error for an apply that would drop values from users' custom resources or rules from a
 * NetworkPolicy, or recreate an owner of claims. Like a deletion
 * of that data, the apply needs a confirmation.
 */
export class HeldChange extends KeelsonError {
  /** The value for `keelson prune --confirm`: a digest of the object, its new manifest and the `loss` description. */
  readonly digest: Digest;
  /** A description of the data that would be lost. */
  readonly loss: string;
  /** The add-on that declares the object. */
  readonly addon: string;

  constructor(
    { desired, live }: { readonly desired: DesiredObject; readonly live?: LiveRecord },
    loss: string,
    remedy = "revert the file",
  ) {
    const digest = digestOf([live?.uid ?? "", desired.digest, loss]);
    const object = describeRef(desired.ref);
    super(
      "Refused",
      `${object}: change held: ${loss}; ${remedy}, or accept the loss with keelson prune --confirm ${digest}`,
      { object },
    );
    this.digest = digest;
    this.loss = loss;
    this.addon = addonOf(desired.manifest);
  }
}

/** Returns a {@link HeldChange} if the step would lose data. Makes no request unless the step changes a CRD or a NetworkPolicy. */
export async function heldChangeOf(
  cluster: Pick<Cluster, "client" | "identity">,
  step: Step,
  signal: AbortSignal,
): Promise<HeldChange | undefined> {
  if (step.kind !== "apply" && step.kind !== "create") return undefined;
  const identity = identityFor(cluster.identity, step.desired.manifest.package !== undefined);
  const rules = await undeclaredRules({ client: cluster.client, identity }, step, signal);
  if (rules !== undefined) return new HeldChange({ desired: step.desired }, rules, "declare them in the file");
  if (step.kind !== "apply") return undefined;
  const loss = await droppedValues({ client: cluster.client, identity }, step, signal);
  return loss === undefined ? undefined : new HeldChange(step, loss);
}

/** Returns a {@link HeldChange} if deleting the object in order to recreate it would delete claims. */
export async function heldRecreationOf(
  cluster: Pick<Cluster, "client">,
  step: Step,
  signal: AbortSignal,
): Promise<HeldChange | undefined> {
  if (!("desired" in step) || orphansDependents(step.desired.ref)) return undefined;
  const [owned] = (await ownedClaims(cluster, [step.desired.ref], signal)).values();
  return owned && new HeldChange(step, `it must be recreated, and ${describeOwned(owned)}`);
}
