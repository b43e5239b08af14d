import { BaseSequencer, type TestSpecification } from "vitest/node";

/** In a fresh clone vitest knows no durations and starts large files first. These take long for their size. */
const LONG_FILES = [
  "integration/helm-differential",
  "model/versions",
  "images/images",
  "e2e/documentation",
  "e2e/operate",
  "e2e/history",
  "e2e/sriov-guide",
  "faults/answers",
  "faults/controllers",
  "faults/outages",
  "faults/leadership",
  "faults/rolling-upgrade",
  "faults/sriov-drain",
  "integration/lifecycle-charts",
  "model/model",
  "model/rolling-upgrade",
  "model/upgrades",
  "model/lifecycle",
  "model/restored",
  "faults/local",
];

function rank({ moduleId }: TestSpecification): number {
  if (moduleId.endsWith(".nightly.test.ts")) return -1;
  const index = LONG_FILES.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return index < 0 ? LONG_FILES.length : index;
}

/** Starts long files first, so that a run does not end with one busy worker. */
export class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
