import { BaseSequencer, type TestSpecification } from "vitest/node";

/** In a fresh clone vitest knows no durations and starts large files first. These take long for their size. */
const LONG_FILES = [
  "images/images",
  "faults/history",
  "faults/answers",
  "faults/controllers",
  "faults/trouble",
  "faults/stored-versions",
  "faults/local",
  "e2e/corpus",
  "e2e/documentation",
  "e2e/operate",
  "e2e/git-install",
  "integration/lifecycle-charts",
  "integration/ownership-fuzz",
  "model/model",
  "model/rolling-upgrade",
  "browser/many-objects",
];

function rank({ moduleId }: TestSpecification): number {
  const index = LONG_FILES.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return index < 0 ? LONG_FILES.length : index;
}

/** Starts long files first, so that a run does not end with one busy worker. */
export class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
