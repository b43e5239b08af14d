// One history: a version that is known to be good or bad, in a cluster that moves. Times are seconds from the apply.
import { Random } from "../random.ts";
import { Cluster, GOOD, type Program, type Workload } from "./cluster.ts";
import { Leader, type Settings } from "./leader.ts";
import { Network, type Traffic } from "./network.ts";
import { Node } from "./nodes.ts";
import { type Result, Truth } from "./truth.ts";

export const VERSIONS = [
  "good",
  "slow",
  "never-ready",
  "crashes-at-once",
  "crashes-late",
  "hangs",
  "needs-an-old-node",
] as const;
/** With `no-routes`, a network plugin is ready, and its node's Pods reach no other node. Only a trial can show that. */
export type Version = (typeof VERSIONS)[number] | "no-routes";
const MOVES = [
  "join",
  "reboot",
  "drain",
  "remove",
  "lose",
  "scale",
  "outage",
  "failover",
  "failing-list",
  "slow-list",
] as const;
type Move = (typeof MOVES)[number];

export interface Plan {
  readonly workload: Workload;
  readonly settings: Settings;
  readonly version: Version;
  readonly traffic: Traffic;
  readonly change: "template" | "config";
  /** After this many seconds, a late fault shows in each run. */
  readonly faultAfter: number;
  readonly moves: readonly Move[];
  /** The mean time between two moves. */
  readonly every: number;
  /** Until then the cluster moves. Nodes that only join go on doing so. */
  readonly calmAt: number;
}

const START = -260;
/** A bad version has had this long in a calm cluster to pass by mistake. A good one may be slow. */
const CALM = { bad: 1_400, good: 5_000 };
const STRATEGIES = {
  Deployment: ["RollingUpdate", "RollingUpdate", "Recreate"],
  DaemonSet: ["RollingUpdate", "RollingUpdate", "Surge", "OnDelete"],
  StatefulSet: ["RollingUpdate", "RollingUpdate", "OnDelete", "Partition"],
} as const;

function planOf(random: Random): Plan {
  const version = random.pick<Version>([...VERSIONS, "good", "good", "slow"]);
  const kind = random.pick(["Deployment", "DaemonSet", "DaemonSet", "StatefulSet"] as const);
  const strategy = random.pick(STRATEGIES[kind]);
  const change = random.chance(0.15) ? "config" : "template";
  const hasStartup = random.chance(0.4);
  const hasTrial = kind === "DaemonSet" && strategy !== "OnDelete" && change === "template" && random.chance(0.35);
  return {
    workload: {
      ...{ kind, strategy, hasStartup, hasSidecar: random.chance(0.25), startSeconds: 600 },
      // Without any probe, nothing shows that a program never serves.
      hasReadiness: random.chance(0.6) || (version === "never-ready" && !hasStartup),
      isHostNetwork: kind === "DaemonSet" && random.chance(0.4),
      minReadySeconds: random.pick([0, 0, 0, 20]),
    },
    settings: { limit: random.pick([0, 300, 300, 600]), stable: random.pick([120, 600]), trial: hasTrial ? 120 : 0 },
    version,
    traffic: "allowed",
    change,
    faultAfter: random.pick([6, 20, 45, 100]),
    moves: random.some(MOVES, random.pick([0.1, 0.3, 0.6])),
    every: random.pick([25, 60, 200]),
    calmAt: random.pick([300, 900, 1_500]),
  };
}

/** The trial of a host-network DaemonSet also tests traffic. */
function withTraffic(plan: Plan, random: Random): Plan {
  if (plan.settings.trial === 0 || !plan.workload.isHostNetwork) return plan;
  const traffic = random.pick(["allowed", "allowed", "allowed", "no-dns", "denied", "rejected"] as const);
  return { ...plan, traffic, version: random.pick([plan.version, plan.version, "good", "no-routes"]) };
}

function programOf({ version, workload, faultAfter }: Plan, random: Random): Program {
  const faulty = workload.hasSidecar && random.chance(0.5) ? "sidecar" : "main";
  const fault = { ...GOOD, isFault: true, exitCode: 1 };
  const atOnce = { ...fault, servesAfter: Infinity, endsAfter: random.pick([1, 2, 5]) };
  // A liveness probe fails three times, and a program that handles SIGTERM exits with 0.
  const killed = { ...fault, hangsAfter: faultAfter, endsAfter: faultAfter + 30, exitCode: random.pick([0, 137, 143]) };
  const behaviors = {
    good: GOOD,
    "no-routes": GOOD,
    // A start that takes longer than `rollback-after` needs a startup probe that says so.
    slow: { ...GOOD, servesAfter: workload.hasStartup ? 400 : 90 },
    "never-ready": {
      ...fault,
      servesAfter: Infinity,
      endsAfter: workload.hasStartup ? workload.startSeconds : Infinity,
    },
    "crashes-at-once": atOnce,
    "crashes-late": { ...fault, endsAfter: faultAfter },
    hangs: killed,
    "needs-an-old-node": atOnce,
  };
  return (container, { startedAt }) =>
    container !== faulty || (version === "needs-an-old-node" && startedAt <= 0) ? GOOD : behaviors[version];
}

/** Starts what a move consists of. `later` schedules its next step. */
class Mover {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #steps: Map<number, (() => void)[]> = new Map();
  #joined = 0;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  tick(): void {
    for (const step of this.#steps.get(this.#cluster.now) ?? []) step();
  }

  move(move: Move, leader: Leader | undefined): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const { now } = cluster;
    const calm = cluster.nodes.filter((node) => node.isSchedulable && node.down === undefined);
    const node = calm.length > 2 ? random.pick(calm) : undefined;
    if (move === "join") this.#join(calm);
    else if (move === "scale" && cluster.workload.kind !== "DaemonSet") {
      cluster.replicas = 2 + random.below(5);
      cluster.generation += 1;
    } else if (move === "failover") leader?.failOver(15);
    else if (leader && move === "outage") leader.blindUntil = now + random.pick([10, 60, 200]);
    else if (leader && move === "failing-list") leader.failsUntil = now + random.pick([5, 60, 200]);
    else if (leader && move === "slow-list") leader.slowUntil = now + random.pick([11, 40]);
    else if (node !== undefined) this.#disturb(move, node);
  }

  /** An autoscaler keeps the cluster's size. */
  #join(calm: readonly Node[]): void {
    const { nodes, now } = this.#cluster;
    const oldest = calm.find(({ createdAt }) => createdAt > START);
    if (nodes.length <= 8) nodes.push(new Node(`new-${this.#joined++}`, now, this.#random.pick([0, 10, 40, 120])));
    else if (oldest !== undefined) this.#disturb("remove", oldest);
  }

  #disturb(move: Move, node: Node): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const silence = (seconds: number, reboots: boolean) => () => {
      node.down = { since: cluster.now, until: cluster.now + seconds, reboots, isRecorded: random.chance(0.3) };
    };
    const downtime = random.pick([20, 70, 150]);
    if (move === "reboot") silence(downtime, true)();
    else if (move === "drain") {
      Object.assign(node, { isCordoned: true, isDraining: true });
      this.#later(20, silence(downtime, true));
      this.#later(50 + downtime, () => Object.assign(node, { isCordoned: false, isDraining: false }));
    } else if (move === "remove") {
      Object.assign(node, { isTainted: true, isDraining: true });
      this.#later(30, silence(Infinity, false));
      node.deletedAt = cluster.now + 30 + random.pick([10, 70]);
    } else if (move === "lose") {
      const seconds = random.pick([100, 400, 800]);
      const isDeleted = random.chance(0.5);
      silence(isDeleted ? Infinity : seconds, false)();
      if (isDeleted) node.deletedAt = cluster.now + seconds;
    }
  }

  #later(seconds: number, step: () => void): void {
    const at = this.#cluster.now + seconds;
    this.#steps.set(at, [...(this.#steps.get(at) ?? []), step]);
  }
}

function nextMove({ moves, calmAt, every }: Plan, now: number, random: Random): Move | undefined {
  const isMoving = now > -200 && moves.length > 0 && (now < calmAt || moves.join() === "join");
  return isMoving && random.chance(1 / every) ? random.pick(moves) : undefined;
}

function apply({ settings, change, version, traffic }: Plan, cluster: Cluster): Leader {
  const leader = new Leader(cluster, settings, {
    change,
    network: new Network(cluster, traffic, version !== "no-routes"),
  });
  Object.assign(cluster, { [change]: 2, isOnTrial: settings.trial > 0 });
  if (change === "template") cluster.generation += 1;
  return leader;
}

/** Once a minute, a user reads the status, and restarts one Pod if it says so. */
function restartIfAsked({ change }: Plan, cluster: Cluster, leader: Leader): void {
  const { pods, now, isOnTrial } = cluster;
  if (now % 60 !== 0 || isOnTrial || !leader.verdict?.findings.some(({ kind }) => kind === change)) return;
  const pod = pods.findLast(
    (each) => each.node.down === undefined && each.isReady && (change === "config" || each.template === 1),
  );
  if (pod !== undefined) cluster.delete(pod);
}

/** Plays the history of a seed. `log` gets a line for each change of the judgement. */
export function play(seed: number, log?: (line: string) => void): Result & { readonly plan: Plan } {
  const random = new Random(seed);
  const plan = withTraffic(planOf(random), new Random(-seed));
  const nodes = Array.from({ length: 3 + random.below(4) }, (_, at) => new Node(`n${at}`, -86_400));
  const given = {
    nodes,
    replicas: 2 + random.below(4),
    program: programOf(plan, random),
    random: random.fork(),
    now: START,
  };
  const cluster = new Cluster(plan.workload, given);
  const mover = new Mover(cluster, random.fork());
  const truth = new Truth(plan, cluster);
  let leader: Leader | undefined;
  let said = "";
  log?.(JSON.stringify(plan));
  while (cluster.now < plan.calmAt + (truth.isGood ? CALM.good : CALM.bad)) {
    const move = nextMove(plan, cluster.now, random);
    if (move !== undefined) {
      log?.(`${cluster.now} ${move}`);
      mover.move(move, leader);
    }
    if (cluster.now === 0) leader = apply(plan, cluster);
    mover.tick();
    cluster.tick();
    if (leader === undefined) continue;
    restartIfAsked(plan, cluster, leader);
    const result = truth.see(leader, leader.look());
    const line = log && describe(leader, cluster);
    if (line !== undefined && line !== said) log?.(`${cluster.now} ${line}`);
    said = line ?? "";
    if (result !== undefined) return { ...result, plan };
  }
  return { ...truth.end(leader!), plan };
}

function describe(leader: Leader, { pods }: Cluster): string {
  const { record, last, verdict } = leader;
  const words = pods.map(({ node, template, isReady, deletedAt, containers }) => {
    const restarts = containers.map(({ runs }) => runs.length - 1).join("/");
    return `${node.name}${node.lostAt === undefined ? "" : "?"}:${template}${deletedAt === undefined ? "-+"[Number(isReady)] : "~"}${restarts}`;
  });
  const notes = [
    verdict?.findings.map(({ kind }) => kind),
    last?.upgrade?.suspended,
    ...(last?.trial?.doing.values() ?? []),
  ];
  return [
    record.phase.kind,
    last?.unready ? "unready" : "ready",
    ...words,
    ...notes,
    last?.ruling.rollback?.failure.reason,
  ]
    .filter(Boolean)
    .join(" ");
}
