/**
 * # sriov/templates: a folder of Go templates, read as manifests
 *
 * The operands of the SR-IOV operator are such a folder. Rendering does not depend on the cluster.
 */
export type { RenderedFolder, RenderOptions } from "./template-folder.ts";
export { TemplateFolder } from "./template-folder.ts";
