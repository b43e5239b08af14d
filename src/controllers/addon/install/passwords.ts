// Finds the Secrets with generated passwords that must be kept. Volumes survive an uninstall, an upgrade or a rollback that
// removes them, and their data is useless without the password. Pure.
import type { PackageRecord, Render } from "../../../history/index.ts";
import { type ManifestObject, namespaceOf } from "../../../manifest/index.ts";
import { fieldOf, parseJson, refKey } from "../../../object/index.ts";
import { missingFrom } from "./object-identity.ts";
import { latestOf } from "./records.ts";

function isSecret({ apiVersion, kind }: ManifestObject): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

function secretKey(secret: ManifestObject, { namespace }: Render): string {
  return refKey({ group: "", kind: "Secret", namespace: namespaceOf(secret) ?? namespace, name: secret.name });
}

function secretsOf(render: Pick<Render, "objects" | "hooks">): readonly ManifestObject[] {
  return [...render.objects, ...render.hooks].filter(isSecret);
}

/** Whether an object is a StatefulSet with `volumeClaimTemplates`. */
export function isWithClaimTemplates({ kind, body }: ManifestObject): boolean {
  const templates = kind === "StatefulSet" && fieldOf(fieldOf(parseJson(body), "spec"), "volumeClaimTemplates");
  return Array.isArray(templates) && templates.length > 0;
}

function isVolume(object: ManifestObject): boolean {
  return object.kind === "PersistentVolumeClaim" || isWithClaimTemplates(object);
}

/** Whether a render has a StatefulSet with `volumeClaimTemplates`. Keelson neither watches nor deletes the resulting PVCs. */
export function hasClaimTemplates(render: Render | undefined): boolean {
  return render?.objects.some(isWithClaimTemplates) === true;
}

/** Whether a chart has both volumes and Secrets. Only then does it matter which Secrets are generated. */
export function mayHavePasswords(render: Render): boolean {
  return render.chart !== undefined && secretsOf(render).length > 0 && render.objects.some(isVolume);
}

/** The keys of the Secrets that differ between two renders of the same input. */
export function generatedSecrets(render: Render, twin: Pick<Render, "objects" | "hooks">): readonly string[] {
  const bodies = new Set(secretsOf(twin).map(({ body }) => body));
  return secretsOf(render).flatMap((secret) => (bodies.has(secret.body) ? [] : secretKey(secret, render)));
}

/**
 * The keys of the Secrets that an uninstall keeps, along with the package's volumes. If it is unknown which Secrets are
 * generated, all are kept.
 */
export function passwordsOf(record: PackageRecord): ReadonlySet<string> {
  const render = record.active ?? latestOf(record);
  if (render === undefined || !mayHavePasswords(render)) return new Set();
  return new Set(render.generatedSecrets ?? secretsOf(render).map((secret) => secretKey(secret, render)));
}

/**
 * The keys of the Secrets to keep when `objects` replace the active render's objects. If that change removes a volume, it
 * must not also remove generated Secrets, because the volume's data may need them. The result also includes the Secrets that
 * were kept in earlier upgrades.
 */
export function passwordsLeftBy(record: PackageRecord, objects: readonly ManifestObject[]): readonly string[] {
  const { active, leftPasswords = [] } = record;
  if (active === undefined || active.objects === objects) return leftPasswords;
  const added = missingFrom(objects, active.objects).some(isVolume) ? passwordsOf(record) : [];
  const declared = new Set(objects.filter(isSecret).map((secret) => secretKey(secret, active)));
  return [...new Set([...leftPasswords, ...added])].filter((key) => !declared.has(key));
}

/** Whether this is a Secret that an earlier upgrade dropped, but kept for a volume. */
export function isLeftPassword({ active, leftPasswords = [] }: PackageRecord, object: ManifestObject): boolean {
  return active !== undefined && isSecret(object) && leftPasswords.includes(secretKey(object, active));
}

/**
 * The package's PersistentVolumeClaims and its Secrets from {@link passwordsOf}, without hooks. Empty if there are no
 * passwords.
 */
export function dataObjectsOf(record: PackageRecord): readonly ManifestObject[] {
  const [render, passwords] = [record.active, passwordsOf(record)];
  if (render === undefined || passwords.size === 0) return [];
  return render.objects.filter(
    (each) => each.kind === "PersistentVolumeClaim" || (isSecret(each) && passwords.has(secretKey(each, render))),
  );
}
