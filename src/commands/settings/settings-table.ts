import { join } from "node:path";
import { LOG_LEVELS, type LogFormat, type LogLevel } from "../../base/log/index.ts";
import type { KubeconfigFlags } from "../../kubernetes/client/index.ts";
import type { GroupVersionKind } from "../../kubernetes/object/index.ts";
import type { Setting, SettingsCommand } from "./setting.ts";
import * as announce from "./settings-announce.ts";
import * as delivery from "./settings-delivery.ts";
import { HTTP_ADDRESS, HTTP_REQUIRE_TOKEN, HTTP_TLS_CERT, HTTP_TLS_KEY } from "./settings-http.ts";
import {
  CLUSTER,
  DURATION,
  LEADING,
  OPTIONAL_PATH,
  oneOf,
  PASS,
  PATH,
  PRUNING,
  SWITCH,
  TRUTH,
} from "./settings-kinds.ts";
import { parseKubectlOptions } from "./settings-kubectl.ts";
import {
  API_VERSIONS,
  ENVIRONMENT,
  HELM,
  KUBE_VERSION,
  KUSTOMIZE,
  OVERRIDES,
  REGISTRY_CONFIG,
  ROLLBACK_AFTER,
} from "./settings-packages.ts";
import { EXTRA_PRUNE, LEGACY_PRUNE, PRUNE_ALL_KINDS, PRUNE_LIMIT, PRUNE_LIST } from "./settings-prune.ts";
import * as values from "./settings-values.ts";

function leaseTime(name: string, time: string, help: string): Setting<number> {
  const environment = [`KEELSON_LEADER_ELECT_${name.toUpperCase().replace("-", "_")}`];
  return {
    flag: `--leader-elect-${name}`,
    value: "DURATION",
    environment,
    commands: ["run"],
    ...DURATION,
    default: time,
    help,
  };
}

const CLIENT: readonly SettingsCommand[] = [...CLUSTER, "rbac", "audit", "sriov", "sriov-webhook"];
const ALL: readonly SettingsCommand[] = [
  ...PASS,
  "lint",
  "rbac",
  "status",
  "prune",
  "history",
  "audit",
  "sriov",
  "sriov-webhook",
];
const CONTROLLERS: readonly values.ControllerName[] = ["addon", "sriov", "sriov-operator-config"];

/**
 * Defines every setting's flag, environment variables, default and help text, in the order of the documentation. Each
 * property becomes a field of `Settings` and a row in `docs/reference/configuration.md`. Durations are in milliseconds.
 */
export class SettingsTable {
  readonly addonPath: Setting<string> = delivery.ADDON_PATH;
  readonly verifyKeys: Setting<readonly string[]> = delivery.VERIFY_KEYS;
  readonly overrides: Setting<readonly string[]> = OVERRIDES;
  readonly environment: Setting<readonly string[] | undefined> = ENVIRONMENT;
  /** Time from the start of one full reconciliation to the start of the next. At least 1000 ms. */
  readonly intervalMs: Setting<number> = {
    flag: "--interval",
    value: "SECONDS",
    environment: ["TEST_ADDON_CHECK_INTERVAL_SEC", "ADDON_CHECK_INTERVAL_SEC"],
    commands: ["run"],
    parse: values.parseInterval,
    default: "60",
    accepts: "a number of seconds, or a duration such as 90s or 2m",
    help: "time between full passes and between checks of a Git ref or an artifact's tag, at least a second; the TEST_ variable wins",
  };
  readonly leaderElect: Setting<values.LeaderElectMode> = {
    flag: "--leader-elect",
    value: "MODE",
    words: ["true", "lease", "false"],
    environment: ["ADDON_MANAGER_LEADER_ELECTION"],
    commands: [...LEADING, "rbac"],
    parse: values.parseLeaderElect,
    default: "true",
    accepts: `${TRUTH}, lease`,
    help: "true: lead on the node whose kube-controller-manager leads; lease: use a separate Lease; false: no election",
  };
  readonly leaseDurationMs: Setting<number> = leaseTime(
    "lease-duration",
    "15s",
    "how long others wait before they take a Lease of Keelson that is not renewed",
  );
  readonly renewDeadlineMs: Setting<number> = leaseTime(
    "renew-deadline",
    "10s",
    "how long the leader goes on without a renewal of that Lease; raise it on a slow control plane",
  );
  readonly retryPeriodMs: Setting<number> = leaseTime(
    "retry-period",
    "2s",
    "time between two attempts to renew or acquire it",
  );
  /** This host's name. Leader election compares it with the Lease's holderIdentity. */
  readonly hostname: Setting<string> = {
    flag: "--hostname",
    value: "NAME",
    environment: ["HOSTNAME"],
    commands: [...LEADING, "plan"],
    parse: values.parseWord,
    fallback: (facts) => facts.hostname,
    default: "the host's name",
    accepts: "a host name",
    help: "this instance leads if the Lease's holder is NAME, or starts with NAME_ or NAME.",
  };
  readonly pruneList: Setting<readonly GroupVersionKind[]> = PRUNE_LIST;
  readonly extraPrune: Setting<readonly GroupVersionKind[]> = EXTRA_PRUNE;
  readonly pruneAllKinds: Setting<boolean> = PRUNE_ALL_KINDS;
  /** A prune of more objects than this deletes nothing until a user confirms it. Undefined means no limit. */
  readonly pruneLimit: Setting<values.PruneLimit | undefined> = PRUNE_LIMIT;
  readonly legacyPrune: Setting<values.LegacyPruneMode> = LEGACY_PRUNE;
  /** kubectl's global flags, from KUBECTL_OPTS and the command line. The command line takes precedence. */
  readonly kubectl: Setting<KubeconfigFlags> = {
    flag: "--kubectl-opts",
    value: "FLAGS",
    environment: ["KUBECTL_OPTS"],
    commands: CLIENT,
    parse: parseKubectlOptions,
    fallback: () => ({}),
    default: "none",
    accepts: "kubectl's global flags",
    help: "kubectl's global flags, split as a shell does; each can also be given by itself",
    secret: true,
  };
  /** The value of KUBECTL_BIN, or undefined if it is not set. Keelson never runs this binary. */
  readonly kubectlBin: Setting<string | undefined> = {
    environment: ["KUBECTL_BIN"],
    commands: ["run"],
    parse: values.ok,
    fallback: () => undefined,
    default: "none",
    accepts: "anything",
    help: "ignored: Keelson needs no kubectl",
  };
  readonly admissionControlsPath: Setting<string> = {
    flag: "--admission-controls-path",
    value: "DIR",
    environment: ["ADMISSION_CONTROLS_PATH"],
    commands: [...LEADING, "rbac"],
    ...PATH,
    default: "/etc/kubernetes/admission-controls",
    help: "directory of manifests that are applied once, before any add-on",
  };
  readonly admissionWait: Setting<boolean> = {
    flag: "--admission-wait",
    environment: ["KEELSON_ADMISSION_WAIT"],
    commands: LEADING,
    ...SWITCH,
    help: "add-ons wait until every admission-control file has succeeded",
  };
  readonly settleMs: Setting<number> = {
    flag: "--settle",
    value: "DURATION",
    environment: ["KEELSON_SETTLE"],
    commands: PASS,
    ...DURATION,
    default: "250ms",
    help: "how long a file must be unchanged before it is read",
  };
  readonly pruneSettleMs: Setting<number> = {
    flag: "--prune-settle",
    value: "DURATION",
    environment: ["KEELSON_PRUNE_SETTLE"],
    commands: PASS,
    ...DURATION,
    default: "2s",
    help: "how long all manifests must be unchanged before a removed object is pruned",
  };
  readonly source: Setting<string | undefined> = {
    flag: "--source",
    value: "NAME",
    environment: ["KEELSON_SOURCE"],
    commands: PASS,
    parse: values.parseText,
    fallback: () => undefined,
    default: "the directory's path, the Git repository and folder, or the artifact's repository",
    accepts: "any text",
    help: "a stable name for the directory, for pipelines whose checkout path changes",
  };
  /** A name that distinguishes several add-on directories in one cluster. The default is "". */
  readonly set: Setting<string> = {
    flag: "--set",
    value: "NAME",
    environment: ["KEELSON_SET"],
    commands: [...CLUSTER, "rbac", "audit"],
    parse: values.parseSetName,
    fallback: () => "",
    default: "none",
    accepts: "lower-case letters, digits and dashes, at most 63",
    help: "name of an independent set of add-ons, with its own field manager, leader and history",
  };
  readonly applySet: Setting<boolean> = {
    flag: "--applyset",
    environment: ["KEELSON_APPLYSET"],
    commands: PRUNING,
    ...SWITCH,
    help: "also maintain an ApplySet for kubectl: a parent ConfigMap and a label on each member",
  };
  readonly revisions: Setting<number> = {
    flag: "--revisions",
    value: "NUMBER",
    environment: ["KEELSON_REVISIONS"],
    commands: [...LEADING, "rbac"],
    parse: values.parseRevisions,
    default: "20",
    accepts: "a number up to 1000",
    help: "how many revisions of the set are kept; 0 disables the history",
  };
  readonly rollbackAfterMs: Setting<number> = ROLLBACK_AFTER;
  readonly revisionNamespace: Setting<string> = {
    flag: "--revision-namespace",
    value: "NAME",
    environment: ["KEELSON_REVISION_NAMESPACE"],
    commands: ["run", "plan", "apply", "history", "rbac"],
    parse: values.parseNamespace,
    default: "keelson-system",
    accepts: "the name of a namespace",
    help: "namespace of the Secrets that store revisions",
  };
  /** Candidates for the state directory. The first one that can be created and written is used. */
  readonly stateDirs: Setting<readonly string[]> = {
    flag: "--state-dir",
    value: "DIR",
    environment: ["KEELSON_STATE_DIR"],
    commands: [...PASS, "audit"],
    parse: (text) => (text === "" ? values.malformed("empty") : values.ok([text])),
    fallback: ({ home, stateHome }) => [
      "/var/lib/keelson",
      join(stateHome === undefined || stateHome === "" ? join(home, ".local/state") : stateHome, "keelson"),
    ],
    default: "/var/lib/keelson, else the user's state directory",
    accepts: "a path",
    help: "directory of the audit journal, and of cached charts, commits and artifacts",
  };
  readonly helm: Setting<string | undefined> = HELM;
  readonly kubeVersion: Setting<string | undefined> = KUBE_VERSION;
  readonly apiVersions: Setting<readonly string[]> = API_VERSIONS;
  readonly kustomize: Setting<string | undefined> = KUSTOMIZE;
  readonly sops: Setting<string | undefined> = delivery.SOPS;
  readonly gitUsername: Setting<string> = delivery.GIT_USERNAME;
  readonly gitPasswordFile: Setting<string | undefined> = delivery.GIT_PASSWORD_FILE;
  readonly gitSshKey: Setting<string | undefined> = delivery.GIT_SSH_KEY;
  readonly gitKnownHosts: Setting<string | undefined> = delivery.GIT_KNOWN_HOSTS;
  readonly gitCa: Setting<string | undefined> = delivery.GIT_CA;
  readonly registryConfig: Setting<string | undefined> = REGISTRY_CONFIG;
  readonly registryCa: Setting<string | undefined> = delivery.REGISTRY_CA;
  readonly registryPlainHttp: Setting<boolean> = delivery.REGISTRY_PLAIN_HTTP;
  /** The address of the health and metrics endpoints; undefined disables them. */
  readonly httpAddress: Setting<values.HttpAddress | undefined> = HTTP_ADDRESS;
  readonly httpRequireToken: Setting<boolean> = HTTP_REQUIRE_TOKEN;
  /** PEM certificate for HTTPS. Default: plain HTTP on loopback, and a self-signed certificate on other addresses. */
  readonly httpTlsCert: Setting<string | undefined> = HTTP_TLS_CERT;
  readonly httpTlsKey: Setting<string | undefined> = HTTP_TLS_KEY;
  /** The cluster's display name; "" if it is not set. */
  readonly clusterName: Setting<string> = {
    flag: "--cluster-name",
    value: "NAME",
    environment: ["KEELSON_CLUSTER_NAME"],
    commands: ["run"],
    parse: values.parseText,
    accepts: "a name",
    fallback: () => "",
    default: "the kubeconfig's context",
    help: "cluster name in the dashboard, in commit statuses and in messages",
  };
  readonly commitStatusUrl: Setting<string | undefined> = announce.COMMIT_STATUS_URL;
  readonly commitStatusTokenFile: Setting<string | undefined> = announce.COMMIT_STATUS_TOKEN_FILE;
  readonly commitStatusStableMs: Setting<number | undefined> = announce.COMMIT_STATUS_STABLE;
  readonly notifyUrlFile: Setting<string | undefined> = announce.NOTIFY_URL_FILE;
  readonly pushAddress: Setting<values.HttpAddress | undefined> = announce.PUSH_ADDRESS;
  readonly pushSecretFile: Setting<string | undefined> = announce.PUSH_SECRET_FILE;
  readonly logFormat: Setting<LogFormat> = {
    flag: "--log-format",
    value: "FORMAT",
    environment: ["KEELSON_LOG_FORMAT"],
    commands: ["run"],
    ...oneOf(["text", "json"]),
    default: "text",
    help: "text as kube-addon-manager writes it, or one JSON object per line",
  };
  readonly logLevel: Setting<LogLevel> = {
    flag: "--log-level",
    value: "LEVEL",
    environment: ["KEELSON_LOG_LEVEL"],
    commands: ALL,
    ...oneOf(LOG_LEVELS),
    fallback: (_, command) => (command === "run" || command === "sriov-webhook" ? "info" : "warn"),
    default: "info for the daemon, otherwise warn",
    help: "minimum level to log",
  };
  readonly logFile: Setting<string | undefined> = {
    flag: "--log-file",
    value: "PATH",
    environment: ["KEELSON_LOG_FILE"],
    commands: ["run"],
    ...OPTIONAL_PATH,
    default: "none: stdout",
    help: "append the log to PATH, rotated at 10 MiB, 3 files in all",
  };
  readonly controllers: Setting<readonly values.ControllerName[]> = {
    flag: "--controllers",
    value: "NAMES",
    words: CONTROLLERS,
    environment: ["KEELSON_CONTROLLERS"],
    commands: ["run"],
    parse: values.parseChoices(CONTROLLERS),
    default: "addon",
    accepts: `a comma-separated list of ${CONTROLLERS.join(", ")}`,
    help: "what to run; sriov: the whole SR-IOV operator, sriov-operator-config: only the controller that deploys its operands",
  };
  /** Folder of the SR-IOV operator's templates; undefined selects the built-in templates. */
  readonly sriovManifests: Setting<string | undefined> = {
    flag: "--manifests",
    value: "DIR",
    environment: ["KEELSON_SRIOV_MANIFESTS"],
    commands: ["run", "sriov"],
    ...OPTIONAL_PATH,
    default: "the built-in templates",
    help: "folder of templates for the SR-IOV operator, with the operator's sub-folders and variables",
  };
  readonly sriovLeaderElect: Setting<"lease" | "always"> = {
    flag: "--sriov-leader-elect",
    value: "MODE",
    words: ["lease", "false"],
    environment: ["KEELSON_SRIOV_LEADER_ELECT"],
    commands: ["run"],
    parse: values.parseSriovLeaderElect,
    default: "lease",
    accepts: "lease, true, false",
    help: "lease: the SR-IOV operator holds a Lease in its namespace; false: no election",
  };
  /** Whether `keelson apply` prunes; `--no-prune` turns it off. */
  readonly prune: Setting<boolean> = {
    flag: "--no-prune",
    environment: [],
    commands: ["apply"],
    parse: (text) => (text === "true" ? values.ok(false) : values.malformed("it takes no value")),
    fallback: () => true,
    default: "false",
    accepts: "no value",
    help: "delete nothing in this pass",
  };
  readonly forceLeader: Setting<boolean> = {
    flag: "--force-leader",
    environment: [],
    commands: ["apply"],
    ...SWITCH,
    help: "apply even if another instance is the leader",
  };
}

/** The definitions of all settings. */
export const SETTINGS: SettingsTable = new SettingsTable();
