// Prepares the packages of Kustomizations and Applications.

import { join } from "node:path";
import { previewObjects, previewRender, SYSTEM_NAMESPACE } from "../controllers/addon/index.ts";
import { isAborted, isKeelsonError } from "../errors/index.ts";
import { type KubeObject, type ObjectRef, parseJson, refKey } from "../object/index.ts";
import { DESCRIPTOR_FILE, type FoundPackage, type ValidPackage } from "../source/index.ts";
import { Elsewhere } from "./clone.ts";
import { filesOf, IMPORTED_ANNOTATION, ownSecret } from "./draft-files.ts";
import { type Context, type Entry, failed, inNamespace, planPackage, secretOfExisting } from "./entry.ts";
import { firstOf } from "./first-of.ts";
import { DRAFT_FOLDER, type PackagePlace, withoutDraftFolder, withPackage } from "./open-package.ts";
import type { ImportedUnit } from "./report.ts";
import { type Draft, type Drafted, keyOf, type Manager, type Unit, type UnitInputs } from "./unit.ts";

/** How one package compares with the cluster. */
interface Compared extends Pick<Entry, "differences" | "managers" | "unready"> {
  readonly objects: readonly KubeObject[];
  /** Undefined if the package cannot be rendered. */
  readonly refs: readonly ObjectRef[] | undefined;
}

type Packaged = Compared & Pick<Entry, "packages"> & Pick<ImportedUnit, "secretValues"> & Pick<Drafted, "notes">;

/** The packages that an earlier import has written for a unit. */
export function packagesOfUnit(unit: Manager, packages: readonly FoundPackage[]): readonly ValidPackage[] {
  return packages.flatMap((each) => (each.kind === "valid" && originOf(each)[0] === keyOf(unit) ? each : []));
}

/** The unit that a package was written for, and the suffix of its draft. */
export function originOf({ descriptor }: ValidPackage): readonly [key: string, suffix: string | undefined] {
  const [key = "", suffix] = (descriptor.metadata.annotations?.[IMPORTED_ANNOTATION] ?? "").split("#");
  return [key, suffix];
}

/** Builds the packages of a unit, without names. */
export function draftUnit(unit: Unit, inputs: UnitInputs, context: Context): Promise<Drafted> {
  const { client, signal, helm, clone, cluster, search } = context;
  const render = async (draft: Draft): ReturnType<typeof previewRender> => {
    const opening = { ...context, inputs: withOwnSecret(inputs, "draft", draft) };
    return withPackage(filesOf(draft, { name: "draft" }), opening, (found) =>
      previewRender(found, { client, signal, settings: helm }),
    );
  };
  const folder = join(context.settings.addonPath, DRAFT_FOLDER);
  return unit.draft({ client, signal, settings: helm, origins: search.origins, folder, clone, cluster, render });
}

/** Compares a unit's packages with the cluster. They are built if the directory has none. Writes nothing. */
export async function prepareUnit(unit: Unit, context: Context): Promise<Entry<ImportedUnit>> {
  const { kind, namespace, name } = unit;
  const id = keyOf(unit);
  try {
    const inputs = await unit.inputs();
    const existing = packagesOfUnit(unit, context.existing);
    const drafted = existing.length > 0 ? { packages: [], notes: [] } : await draftUnit(unit, inputs, context);
    const parts: Packaged[] = [];
    for (const found of existing) parts.push(await asItIs(found, { unit, inputs }, context));
    for (const draft of drafted.packages) parts.push(await fromDraft(draft, { unit, inputs }, context));
    const notes = [...drafted.notes, ...parts.flatMap((each) => each.notes), ...leftBehind(unit, parts, context)];
    const { secretValues } = parts.find((each) => each.secretValues !== undefined) ?? {};
    const copies = (parts.length === 0 ? [] : inputs.copies).map((copy) => ({
      name: copy.name,
      of: copy.of,
      ...(copy.kind === "ConfigMap" && { kind: copy.kind }),
    }));
    const row = {
      ...{ kind, namespace, name, warnings: notes },
      ...(existing.length > 0 && { existed: true }),
      ...(secretValues && { secretValues }),
      ...(copies.length > 0 && { copies }),
    };
    const declares = (child: Manager): string =>
      `moves only together with ${keyOf(child)}, which it declares and nothing else would update`;
    return {
      id,
      row,
      packages: parts.flatMap((each) => each.packages),
      differences: parts.flatMap((each) => each.differences),
      managers: parts.flatMap((each) => each.managers),
      unready: parts.flatMap((each) => each.unready ?? []),
      linked: new Map([
        ...(unit.runs ?? []).map(
          (each) => [keyOf(each), `installs Argo CD, which ${keyOf(each)} still needs`] as const,
        ),
        ...unit.children.map((child) => [context.idOfManager(child), declares(child)] as const),
      ]),
    };
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
    const row = { kind, namespace, name, ...(error instanceof Elsewhere && { isElsewhere: true }) };
    return failed<ImportedUnit>(id, row, withoutDraftFolder(error.message));
  }
}

interface Owner {
  readonly unit: Unit;
  readonly inputs: UnitInputs;
}

async function asItIs(found: ValidPackage, { unit, inputs }: Owner, context: Context): Promise<Packaged> {
  const { name, folder } = found;
  const secret = secretOfExisting(found);
  const drafted = secret.secretValues && (await draftUnit(unit, inputs, context));
  const draft = drafted?.packages.find(({ suffix }) => suffix === originOf(found)[1]);
  const compared = await compare(folder, withOwnSecret(inputs, name, draft), context);
  return { ...compared, ...secret, packages: [{ name, objects: compared.objects }], notes: [] };
}

async function fromDraft(draft: Draft, { unit, inputs }: Owner, context: Context): Promise<Packaged> {
  const { suffix } = draft;
  const own = suffix === undefined ? unit.name : `${unit.name}-${suffix}`;
  const name = context.names.take([own, `${own}-resources`, `${unit.namespace}-${own}-resources`], DESCRIPTOR_FILE);
  const origin = suffix === undefined ? keyOf(unit) : `${keyOf(unit)}#${suffix}`;
  const marked = { ...draft, annotations: { ...draft.annotations, [IMPORTED_ANNOTATION]: origin } };
  const compared = await compare(filesOf(marked, { name }), withOwnSecret(inputs, name, draft), context);
  const { planned, ...rest } = await planPackage(
    marked,
    { name, objects: compared.objects, mayEncrypt: true },
    context,
  );
  return { ...compared, ...rest, packages: [planned] };
}

function withOwnSecret(inputs: UnitInputs, name: string, draft: Draft | undefined): UnitInputs {
  return draft === undefined ? inputs : { ...inputs, copies: [...inputs.copies, ownSecret(name, draft.secretValues)] };
}

async function compare(place: PackagePlace, inputs: UnitInputs, context: Context): Promise<Compared> {
  // A package may declare the copy of a manager's variables, which the printed steps create first.
  const isExpected = ({ group, kind, namespace }: ObjectRef): boolean =>
    group === "" && namespace === SYSTEM_NAMESPACE && (kind === "ConfigMap" || kind === "Secret");
  try {
    return await withPackage(place, { ...context, inputs }, async (found) => {
      const previewing = { ...context, settings: context.helm };
      const { render, reasons, ...compared } = await previewObjects(found, isExpected, previewing);
      const trees = render.objects.map(({ body }) => parseJson(body) as KubeObject);
      return { objects: inNamespace(trees, found.descriptor.metadata.namespace), ...compared, differences: reasons };
    });
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
    const differences = [`cannot be compared with the package: ${withoutDraftFolder(error.message)}`];
    return { objects: [], refs: undefined, differences, managers: [] };
  }
}

/**
 * Names the objects that the unit runs and its packages lack.
 *
 * @throws Elsewhere if new packages have none of them
 */
function leftBehind({ inventory }: Unit, parts: readonly Packaged[], { clone }: Context): readonly string[] {
  if (parts.some(({ refs }) => refs === undefined)) return [];
  const declared = new Set(parts.flatMap(({ refs = [] }) => refs.map(refKey)));
  const left = inventory.filter((ref) => !declared.has(refKey(ref)));
  if (left.length === 0) return [];
  const isNew = parts.every(({ packages }) => packages.every(({ files }) => files !== undefined));
  if (isNew && left.length === inventory.length)
    throw new Elsewhere(`the files in ${clone.folder} have none of the objects that it runs`);
  const shown = firstOf(left.map(({ kind, name }) => `${kind} ${name}`));
  return [`these objects are not in its files, so they will stay without a manager: ${shown}`];
}
