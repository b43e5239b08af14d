// Finds the versions that an earlier release has rolled back automatically, and that no user has allowed again. Pure.
import { type Digest, digestOf } from "../../../object/index.ts";
import { type Addon, activeOf, type Files, type Manifests, NO_OVERRIDES, type Version } from "../core/index.ts";
import type { Control } from "../state/control.ts";

/** The `content` of those versions. One that no revision has kept is found only in `files`. */
export function rejectedOf(control: Control, addons: ReadonlyMap<string, Addon>, files: Files | undefined): Digest[] {
  const barred = barredIn(control);
  if (barred.size === 0) return [];
  const contents = [...addons].flatMap(([name, addon]) => {
    const { history, renders } = addon;
    const isBarred = ({ manifests, render: id }: Pick<Version, "manifests" | "render">): boolean => {
      const render = renders.find((each) => each.id === id);
      if (render === undefined) return barred.has(plainInputOf(manifests));
      return [render.input, render.details?.input].some((input) =>
        barred.has(digestOf([input ?? "", versionDigest(manifests)])),
      );
    };
    const offered = files?.addons.get(name)?.source;
    const versions = [
      ...history.map(({ version }) => version).filter(isBarred),
      ...(history.at(-1)?.automatic === undefined ? [] : history.slice(-2, -1).map(({ version }) => version)),
    ];
    const inputs = [...renders.map(({ input }) => input), offered?.input ?? []].flat();
    const barredInputs = inputs.filter((input) => barred.has(digestOf(["input", input])));
    return [
      ...versions.map(({ content }) => content),
      ...history.flatMap(({ version: { content } }) =>
        barredInputs.includes(content.split(" ")[0] ?? "") ? content : [],
      ),
      ...barredInputs.map((input) => `${input} ${NO_OVERRIDES}`),
      ...(offered?.plain !== undefined && barred.has(plainInputOf(offered.plain)) ? [offered.plain.digest] : []),
    ].filter((content) => content !== activeOf(addon).content);
  });
  return [...new Set(contents)];
}

/** If two lists disagree, the version counts as allowed, because it may be running. */
function barredIn({ rejected = new Map(), pins = [] }: Control): ReadonlySet<string> {
  const lists = [...rejected.values()];
  const allowed = new Set(
    lists.flatMap((list) => list.rejected.filter((each: string) => !list.barred?.includes(each))),
  );
  const listed = lists.flatMap(({ barred = [] }) => barred).filter((each) => !allowed.has(each));
  return new Set([...listed, ...pins.flatMap(({ unresumed = [] }) => unresumed)]);
}

/** How earlier releases identified plain files. */
function plainInputOf({ members }: Manifests): Digest {
  return digestOf([...members.values()].map(({ digest }) => digest).sort());
}

/** How they identified the objects of a package. */
function versionDigest({ members }: Manifests): Digest {
  const upgraded = [...members.values()].filter(
    ({ role, isEnsureExists }) => role !== "crd" && isEnsureExists !== true,
  );
  return digestOf(upgraded.map(({ digest }) => digest).sort());
}
