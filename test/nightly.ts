/**
 * Whether this is the nightly run (`make test-nightly` sets KEELSON_NIGHTLY). That run also includes the *.nightly.test.ts
 * files, and runs repeated tests with their full number of repetitions.
 */
export const IS_NIGHTLY: boolean = Boolean(process.env.KEELSON_NIGHTLY);

/** All cases in the nightly run, and otherwise only the first `count`. */
export function firstOrAll<T>(count: number, cases: readonly T[]): readonly T[] {
  return IS_NIGHTLY ? cases : cases.slice(0, count);
}

/**
 * For each vitest project, the environment variables that reduce the repetitions of its tests. Without these variables,
 * tests run their full number of repetitions.
 */
const SHORT: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  conformance: { KEELSON_DIFFERENTIAL_SEQUENCES: "200", KEELSON_SCHEMA_RESOURCES: "60" },
  crashes: { KEELSON_CRASH_RUNS: "1" },
  integration: {
    KEELSON_FUZZ_EDITS: "300",
    KEELSON_REGISTRIES: "10",
    KEELSON_SRIOV_REBOOT_SEQUENCES: "20",
  },
  model: { KEELSON_MODEL_SEQUENCES: "20" },
  simulation: { KEELSON_HISTORIES: "2" },
  templates: { KEELSON_TEMPLATES: "1000" },
};

/** The environment variables that shorten a vitest project's tests. Omits variables that the user has already set. */
export function sizes(project: string): Readonly<Record<string, string>> {
  const short = IS_NIGHTLY ? {} : (SHORT[project] ?? {});
  return Object.fromEntries(Object.entries(short).filter(([name]) => !process.env[name]));
}
