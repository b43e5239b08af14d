// Runs as few probes of a package as are needed to find its generated values: see `probe.ts`.
import type { ManifestObject } from "../../../kubernetes/manifest/index.ts";
import { type Digest, digestOf, isMaskAnnotation, isSecret } from "../../../kubernetes/object/index.ts";
import type { ValidPackage } from "../../source/index.ts";
import type { ChartText } from "../chart-text.ts";
import type { ChartContext } from "../helm.ts";
import type { RenderClient } from "../helm-reads.ts";
import { pairsOf } from "../masking.ts";
import { ifRejected } from "../render-error.ts";
import {
  type Field,
  fieldsOf,
  fieldsWithOrdersOf,
  isListOrder,
  isSetting,
  type Output,
  roleOf,
  searchedIn,
  textsOf,
} from "./fields.ts";
import type { KeptRecord } from "./passwords.ts";
import { BASE, type Letter, type Markers } from "./probe.ts";
import type { ProbeLookups } from "./probe-lookups.ts";
import { readAlike } from "./reading.ts";
import {
  evidentShape,
  inexactShape,
  isReordered,
  omittedShape,
  recordedShape,
  type Shape,
  type Shapes,
  shapeOf,
  wholeShape,
} from "./shapes.ts";

/** Texts by the id of their field. */
export type Texts = ReadonlyMap<string, string>;

/** The output of a probe. Never store or display it: it may have secret values, or placeholders that are derived from them. */
export interface Probe extends Pick<Output, "objects" | "hooks"> {
  readonly lookups: ProbeLookups;
  /** Placeholders have replaced some secret values. */
  readonly isMasked: boolean;
}

/** How to make one probe. */
export interface ProbeOptions extends ChartContext {
  readonly client: RenderClient;
  readonly markers: Markers;
  /** The package's Secrets and ConfigMaps, in whose data `lookup` finds markers with `letter`. */
  readonly settings: readonly ManifestObject[];
  readonly letter: Letter;
  /** Placeholders replace all other secret values. */
  readonly masks: boolean;
}

/** What the probes of a render have shown. */
export interface Findings {
  readonly shapes: Shapes;
  /**
   * The digest of the fields that depend on chance or on secrets, with markers in their place. If two renders have the same,
   * an edit has touched none of these fields. Undefined if the chart could not be probed.
   */
  readonly probed?: Digest | undefined;
  /** The ids of the fields that `probed` covers. */
  readonly probedIds?: ReadonlySet<string>;
  /** The fields that each render generates again, such as certificates, and those with shapes. */
  varying(): Promise<readonly Field[]>;
  /** Like `varying`, but also with CRDs and with the fields that only have another order. Runs no further program. */
  computed(): Promise<readonly Comparison[]>;
  /** The texts of an ordinary second render, if the probe hides which certificates are declared. */
  repeated(): Promise<Texts | undefined>;
  /** The ids of the fields that depend on a generated certificate or key. Undefined if the chart cannot be probed. */
  ofCertificates(): Promise<ReadonlySet<string> | undefined>;
  /** The texts of a probe with real random values, in which each hash shows its input. Empty if the chart rejects it. */
  traced(): Promise<Texts>;
  /** Replaces each value of the map by its bcrypt hash, which only Helm can compute. */
  hashed(values: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>>;
}

/** A field of a render that has another text in a probe. */
export interface Comparison {
  readonly field: Field;
  /** Its text in the probe, or in a second render if the chart cannot be probed. */
  readonly other: string | undefined;
  /** The digest of what the chart computes it from. Undefined if that is not known. */
  readonly recipe: Digest | undefined;
}

/** The dependencies of {@link findGenerated}. */
export interface ProbeContext extends Pick<ChartContext, "isUpgrade" | "definitions" | "keepsLiveResults"> {
  readonly renderer: {
    probe(found: ValidPackage, options: ProbeOptions, signal: AbortSignal): Promise<Probe>;
    hashes(found: ValidPackage, values: readonly string[], signal: AbortSignal): Promise<readonly string[]>;
  };
  readonly client: RenderClient;
  /** The probe that has masked the render. */
  readonly twin?: Probe | undefined;
  /** The render that ran before. */
  readonly earlier?: (Output & KeptRecord) | undefined;
  /** The digest of the package's secret values. */
  readonly secrets?: Digest | undefined;
  /** The chart's text. It is asked for only if a further probe may be needed. */
  readonly textOf: () => Promise<ChartText>;
  /** Makes an ordinary render. */
  readonly again: () => Promise<Pick<Output, "objects" | "hooks">>;
  readonly signal: AbortSignal;
}

/** The findings of a render that cannot have generated values. */
export const NO_FINDINGS: Findings = {
  shapes: new Map(),
  varying: async () => [],
  computed: async () => [],
  repeated: async () => undefined,
  ofCertificates: async () => new Set(),
  traced: async () => new Map(),
  hashed: async () => new Map(),
};

/** A certificate, a key or a salted hash. If the markers do not change it, it is not made from a random value. */
const RENEWED = /-----BEGIN|LS0tLS1CRUdJTi|\$2a\$/;

/** A field of the render, and its text in a probe. */
interface Difference {
  readonly field: Field;
  readonly text: string | undefined;
  /** The field's id in the probe, which differs if the object's name is generated. */
  readonly probedId: string;
}

/** Finds the generated values of a render. If the chart only rejects the markers of `lookup`, no field counts as looked up. */
export async function findGenerated(found: ValidPackage, render: Output, context: ProbeContext): Promise<Findings> {
  const { renderer, twin, signal } = context;
  let settings = searchedIn(render).filter(isSetting);
  const run = (markers: Markers, letter: Letter = "q"): Promise<Probe | undefined> =>
    renderer
      .probe(found, { ...context, previous: render.objects, markers, settings, letter, masks: false }, signal)
      .catch(ifRejected);
  const fitting = twin?.lookups.fits(settings) === true ? twin : undefined;
  let based: Promise<Probe | undefined> | undefined;
  const runBase = async (): Promise<Probe | undefined> => {
    const probe = fitting?.isMasked === false ? fitting : await run(BASE);
    if (probe !== undefined) return probe;
    settings = [];
    return run(BASE);
  };
  const baseOf = (): Promise<Probe | undefined> => {
    based ??= runBase();
    return based;
  };
  const first = fitting ?? (await baseOf());
  const recorded = first && differencesFrom(render, first);
  const probed = recorded && digestOfProbe(recorded, context.secrets);
  const lazy = {
    probed,
    probedIds: new Set(recorded?.map(({ field }) => field.id)),
    async varying(): Promise<readonly Field[]> {
      const differences = differencesFrom(render, (await baseOf()) ?? (await context.again()));
      return differences.flatMap(({ field, text }) => (isForeign(field, text) ? [] : field));
    },
    async computed(): Promise<readonly Comparison[]> {
      const base = await baseOf();
      const comparisons = comparedWith(render, base ?? (await context.again()));
      return base === undefined ? comparisons.map((each) => ({ ...each, recipe: undefined })) : comparisons;
    },
    async repeated(): Promise<Texts | undefined> {
      if (!(await context.textOf()).buildsCertificates) return undefined;
      const comparisons = comparedWith(render, await context.again());
      return new Map(comparisons.map(({ field, other = field.text }) => [field.id, other]));
    },
    async ofCertificates(): Promise<ReadonlySet<string> | undefined> {
      if (!(await context.textOf()).generatesCertificates) return new Set();
      const base = await baseOf();
      const marked = base && (await run({ ...BASE, marksCertificates: true }));
      return marked && new Set(comparedWith({ ...render, ...base }, marked).map(({ field }) => field.id));
    },
    async traced(): Promise<Texts> {
      const probe = await run({ random: "real", clock: "q", showsInputs: true });
      return textsIn(render, probe);
    },
    async hashed(values: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>> {
      const hashes = await renderer.hashes(found, [...values.values()], signal);
      return new Map([...values.keys()].map((key, at) => [key, hashes[at] ?? ""]));
    },
  };
  const { earlier } = context;
  const isRecorded = first !== undefined && probed === earlier?.probed && earlier?.computed !== undefined;
  const known = isRecorded && recordedShapes(recorded ?? [], earlier);
  if (known) {
    const computed = async (): Promise<readonly Comparison[]> => {
      const ofTwin = comparedWith(render, first);
      return withRecordedRecipes(ofTwin.some(isOfCrd) ? await lazy.computed() : ofTwin, earlier);
    };
    return { ...lazy, shapes: known, computed };
  }
  const base = await baseOf();
  const shapes = base && (await probedShapes(render, { base, run, textOf: context.textOf }));
  if (shapes !== undefined) return { ...lazy, shapes };
  const inexact = differencesFrom(render, await context.again()).flatMap(({ field, text }) => {
    const shape = inexactShape(field.text, text ?? field.text);
    return shape === undefined ? [] : [[field.id, shape] as const];
  });
  return { ...lazy, probed: undefined, shapes: new Map(inexact) };
}

/**
 * Whether a probe can take the place of a second render. It cannot if a marker has led the chart to render other fields, or
 * was put into a template of another program.
 */
export function isFaithful(render: Output, probe: Probe): boolean {
  return differencesFrom(render, probe).every(({ field, text }) => !isForeign(field, text));
}

/** Whether a field differs in a probe for another reason than chance or a secret. */
function isForeign(field: Field, text: string | undefined): boolean {
  return text === undefined || field.text.includes("{{") || (text.includes("${") && !field.text.includes("${"));
}

/** Whether no field that depends on chance or on secrets has changed since an earlier render. */
export function isUntouched(render: Output, context: Pick<ProbeContext, "twin" | "earlier" | "secrets">): boolean {
  const { twin, earlier, secrets } = context;
  return twin !== undefined && earlier?.probed === digestOfProbe(differencesFrom(render, twin), secrets);
}

function digestOfProbe(differences: readonly Difference[], secrets: Digest | undefined): Digest {
  return digestOf([secrets ?? "", differences.map(({ probedId, text }) => `${probedId} ${text}`).sort()]);
}

/** Undefined if the record does not explain a field. */
function recordedShapes(differences: readonly Difference[], earlier: Output & KeptRecord): Shapes | undefined {
  const { passwords = {}, checksums = {}, namespace } = earlier;
  const places = new Set(differences.map(({ field }) => field.id.split(" ")[0]));
  const names = new Set([...places].map((place) => place?.replace(/.*\//, "")));
  const texts = textsOf(
    searchedIn(earlier).filter(({ name }) => names.has(name)),
    namespace,
  );
  const shapes = new Map<string, Shape>();
  for (const { field, probedId } of differences) {
    const { id, text } = field;
    const password = passwords[id];
    if (probedId !== id) return undefined;
    if (checksums[id] !== undefined)
      shapes.set(id, { pieces: [text], slots: [], recipe: checksums[id].probed, isChecksum: true });
    if (password === undefined || id in checksums) continue;
    const shape = recordedShape(texts.get(id) ?? "", password);
    const { values, places: order = [] } = (shape && readAlike(text, shape.pieces)) ?? {};
    // The base marker does not show that an edit has added `lower`.
    const hasLostCase = (value: string, at: number): boolean =>
      !/[A-Z]/.test(value) && /[A-Z]/.test(password.parts[order[at] ?? 0]?.value ?? "");
    if (shape === undefined || values === undefined || (!shape.isLookedUp && values.some(hasLostCase)))
      return undefined;
    shapes.set(id, shape);
  }
  return shapes;
}

/** The placeholders of a twin would falsify a recipe. The record has the recipes of the fields that `Findings.probed` covers. */
function withRecordedRecipes(comparisons: readonly Comparison[], { computed = {} }: KeptRecord): readonly Comparison[] {
  return comparisons.flatMap((comparison) => {
    const { field, other = "" } = comparison;
    if (isOfCrd(comparison) || isListOrder(field) || isReordered(field.text, other)) return comparison;
    return field.id in computed ? { ...comparison, recipe: computed[field.id] || undefined } : [];
  });
}

function isOfCrd({ field }: Comparison): boolean {
  return field.id.startsWith("CustomResourceDefinition.");
}

interface Probing {
  readonly base: Probe;
  readonly run: (markers: Markers, letter?: Letter) => Promise<Probe | undefined>;
  readonly textOf: ProbeContext["textOf"];
}

/** Undefined if the chart rejects the second marker of the random functions. */
async function probedShapes(render: Output, { base, run, textOf }: Probing): Promise<Shapes | undefined> {
  const shapes = new Map<string, Shape>();
  const paired = pairsOf(searchedIn(render), searchedIn(base));
  const omitted = base.lookups.hasServed
    ? searchedIn(render).filter((each) => isSecret(each) && !paired.has(each))
    : [];
  for (const { id, isData } of omitted.flatMap((secret) => fieldsOf(secret, render.namespace)))
    if (isData) shapes.set(id, omittedShape());
  const differences = differencesFrom(render, base).filter(({ field }) => !shapes.has(field.id));
  for (const { field, text = "" } of differences) {
    const shape = evidentShape(field, text);
    if (shape !== undefined) shapes.set(field.id, shape);
  }
  const open = differences.filter(({ field }) => !shapes.has(field.id));
  if (open.every(({ text }) => /^(?:certificate|key|Y2VydGlmaWNhdGU=)$/.test(text ?? ""))) return shapes;
  const hasTimes = (await textOf()).readsClock;
  const runs = [
    run({ ...BASE, random: "z" }),
    base.lookups.hasServed ? run(BASE, "z") : undefined,
    hasTimes ? run({ ...BASE, clock: "z" }) : undefined,
  ] as const;
  // No program may still run when a failure is reported.
  await Promise.allSettled(runs);
  const probes = await Promise.all(runs);
  if (probes[0] === undefined) return undefined;
  const [bases, randoms, lookups, laters] = [base, ...probes].map((probe) => textsIn(render, probe));
  // A value can equal its marker by chance, so all fields are compared.
  const ids = new Set([...open.map(({ field }) => field.id), ...(randoms?.keys() ?? [])]);
  for (const id of [...ids.difference(shapes)]) {
    const text = bases?.get(id) ?? "";
    const [random = text, lookedUp = text, later = text] = [randoms, lookups, laters].map((each) => each?.get(id));
    const shape = shapeOf({ base: text, random, lookedUp, later });
    if (shape !== undefined) shapes.set(id, shape);
  }
  const left = open.filter(({ field }) => !shapes.has(field.id));
  return new Map([...shapes, ...(await hiddenShapes(render, left, run))]);
}

/** A computation can make the same of both markers. Real random values then tell that a field is generated, but not where. */
async function hiddenShapes(render: Output, unexplained: readonly Difference[], run: Probing["run"]): Promise<Shapes> {
  const left = unexplained.filter(
    ({ field, text }) => text !== undefined && roleOf(field) !== "label" && !RENEWED.test(field.text),
  );
  const reals = left.length === 0 ? undefined : textsIn(render, await run({ ...BASE, random: "real" }));
  return new Map(
    left.flatMap(({ field: { id }, text = "" }) =>
      (reals?.get(id) ?? text) === text ? [] : [[id, wholeShape(text)] as const],
    ),
  );
}

/** Each object of a render with its counterpart in a probe. */
function pairsWith(render: Output, probe: Pick<Output, "objects" | "hooks">) {
  const pairs = pairsOf(searchedIn(render), searchedIn(probe));
  return searchedIn(render).map((object) => ({ object, other: pairs.get(object) }));
}

/** The texts of a probe's counterpart of an object, by the ids that they have in the render. */
function textsOfPair(object: ManifestObject, other: ManifestObject | undefined, namespace: string): Texts {
  return textsOf(other === undefined ? [] : [{ ...other, name: object.name }], namespace);
}

function textsIn(render: Output, probe: Probe | undefined): Texts {
  if (probe === undefined) return new Map();
  return new Map(
    pairsWith(render, probe).flatMap(({ object, other }) => [...textsOfPair(object, other, render.namespace)]),
  );
}

function comparedWith(render: Output, probe: Pick<Output, "objects" | "hooks">): readonly Comparison[] {
  const { namespace } = render;
  const objects = [...render.hooks, ...render.objects];
  const pairs = pairsOf(objects, [...probe.hooks, ...probe.objects]);
  return objects.flatMap((object) => {
    const pair = pairs.get(object);
    if (object.body === pair?.body) return [];
    const others = pair === undefined ? [] : fieldsWithOrdersOf({ ...pair, name: object.name }, namespace);
    const texts = new Map(others.map(({ id, text }) => [id, text]));
    return fieldsWithOrdersOf(object, namespace).flatMap((field) => {
      const other = texts.get(field.id);
      if (other === field.text || isMaskAnnotation(String(field.path.at(-1)))) return [];
      return { field, other, recipe: other === undefined ? undefined : recipeOf(other) };
    });
  });
}

/** See `Comparison.recipe`. A field that a probe does not change is its own input. */
export function recipeOf(probed: string): Digest {
  return digestOf(probed).slice(-20);
}

function differencesFrom(render: Output, probe: Pick<Output, "objects" | "hooks">): readonly Difference[] {
  return pairsWith(render, probe).flatMap(({ object, other }) => {
    if (object.body === other?.body) return [];
    const texts = textsOfPair(object, other, render.namespace);
    return fieldsOf(object, render.namespace).flatMap((field) => {
      const text = texts.get(field.id);
      const isSame = text !== undefined && (text === field.text || isReordered(text, field.text));
      const probedId = field.id.replace(`/${object.name} `, () => `/${other?.name ?? object.name} `);
      return isSame || isMaskAnnotation(String(field.path.at(-1))) ? [] : { field, text, probedId };
    });
  });
}
