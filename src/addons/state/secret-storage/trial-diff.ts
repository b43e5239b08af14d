// A DaemonSet on trial has the strategy `OnDelete`. That is Keelson's means and no change of the user's, so diffs omit it. Pure.
import { fieldOf, type JsonObject, type KubeObject } from "../../../kubernetes/object/index.ts";

/** One version of an object. */
interface Side {
  readonly tree: KubeObject;
  readonly isOnTrial: boolean;
}

/** Both versions, with the other's type of strategy in one that is on trial. The trial has replaced its own. */
export function withoutTrial(before: Side, after: Side): readonly [before: KubeObject, after: KubeObject] {
  const declared = ({ tree, isOnTrial }: Side, other: KubeObject): KubeObject => {
    if (!isOnTrial) return tree;
    const { updateStrategy, ...spec } = tree.spec as JsonObject;
    const { type: _, ...rest } = updateStrategy as JsonObject;
    const counterpart = fieldOf(other.spec, "updateStrategy");
    const type = fieldOf(counterpart, "type");
    const own = { ...rest, ...(type !== undefined && { type }) };
    const isAbsent = counterpart === undefined && Object.keys(own).length === 0;
    return { ...tree, spec: isAbsent ? spec : { ...spec, updateStrategy: own } };
  };
  return [declared(before, after.tree), declared(after, before.tree)];
}
