import { nlError } from "../../../../engine/model/error-code.ts";
import { nlFailure } from "../../../cli/nl-failure.ts";
import type { NodeState } from "../plan-rolling.ts";
import { RebootRejected, type RollingCluster, type RollingHost } from "../ports.ts";
import { type HostResult, type Rolling, roll } from "../roll.ts";

type FakeNode = {
  readonly nodeId: string;
  role: NodeState["role"];
  isUp: boolean;
  /** Its agent has started, and is up once the procedure has waited for it. */
  isStarting: boolean;
  binary: "old" | "trial" | "new";
  drain: "none" | "earlier" | "own";
  hasJobs: boolean;
  hasDriver: boolean;
  restarts: number;
};

/** Strikes at the call with this number. After `kill`, no call has an effect. */
export type Mishap = {
  readonly call: number;
  readonly kind: "error" | "lost reply" | "interrupt" | "kill" | "crash of n2";
};

const SILENT = { show() {}, done() {}, warn() {}, end() {} };

/** Three servers and two workers behind the ports of `roll`. It records the harm that calls do. */
export class FakeFleet {
  readonly nodes: readonly FakeNode[] = ["n1", "n2", "n3", "w1", "w2"].map((nodeId) => ({
    nodeId,
    role: nodeId.startsWith("w") ? "worker" : "voter",
    isUp: true,
    isStarting: false,
    binary: "old",
    drain: nodeId === "w1" ? "earlier" : "none",
    hasJobs: true,
    hasDriver: true,
    restarts: 0,
  }));
  readonly harm: string[] = [];
  calls: string[] = [];
  unreachable = "";
  rejectsReboot = "";
  isLevelHeld = false;
  #isLevelRaised = false;
  #mishap: Mishap | null = null;
  #interruption = new AbortController();

  constructor() {
    this.#elect();
  }

  node(id: string): FakeNode {
    const node = this.nodes.find(({ nodeId }) => nodeId === id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  async run(goal: Rolling["goal"], mishap: Mishap | null = null): Promise<readonly HostResult[]> {
    this.calls = [];
    this.#mishap = mishap;
    this.#interruption = new AbortController();
    const reachable = this.nodes.filter(({ nodeId }) => nodeId !== this.unreachable);
    const hosts = reachable.map((node) => this.#host(node, goal));
    const interrupted = this.#interruption.signal;
    return roll(hosts, { goal, cluster: this.#cluster(), progress: SILENT, interrupted });
  }

  #cluster(): RollingCluster {
    return {
      observe: () => this.#call("observe", () => this.nodes.map(stateOf)),
      holdLevel: () => this.#call("hold", () => this.#hold(true)),
      releaseLevel: () => this.#call("release", () => this.#hold(false)),
      drain: ({ nodeId }) =>
        this.#call(`drain ${nodeId}`, () => {
          const node = this.node(nodeId);
          if (node.drain === "none") node.drain = "own";
          node.hasJobs = false;
        }),
      undrain: (nodeId) =>
        this.#call(`undrain ${nodeId}`, () => {
          const isOwn = this.node(nodeId).drain === "own";
          if (isOwn) Object.assign(this.node(nodeId), { drain: "none", hasJobs: true });
          return isOwn;
        }),
      awaitHealthy: ({ nodeId }, { needsDriver }) =>
        this.#call(`await ${nodeId}`, () => {
          const node = this.node(nodeId);
          node.isUp ||= node.isStarting;
          node.isStarting = false;
          if (needsDriver && !node.hasDriver) throw nlFailure("refused", "no driver");
          return "ran a job";
        }),
    };
  }

  #host(node: FakeNode, goal: Rolling["goal"]): RollingHost {
    const { nodeId } = node;
    return {
      nodeId,
      name: nodeId,
      isCurrent: goal === "upgraded" && node.binary === "new",
      prepare: () => this.#call(`prepare ${nodeId}`, () => {}),
      restart: () => this.#call(`restart ${nodeId}`, () => this.#restart(node, goal)),
      keep: () =>
        this.#call(`keep ${nodeId}`, () => {
          if (node.binary === "trial") node.binary = "new";
        }),
      restore: () =>
        this.#call(`restore ${nodeId}`, () => {
          if (node.binary !== "trial") return;
          if (this.#isLevelRaised) this.harm.push(`${nodeId} is too old for the feature level`);
          Object.assign(node, { binary: "old", isUp: false, isStarting: true });
        }),
      readDrivers: async () => null,
      close: async () => {},
    };
  }

  #restart(node: FakeNode, goal: Rolling["goal"]): void {
    if (node.nodeId === this.rejectsReboot)
      throw new RebootRejected(nlError("refused", "a password is required"));
    const voters = this.nodes.filter(({ role, isUp }) => role !== "worker" && isUp);
    if (voters.includes(node) && voters.length < 3)
      this.harm.push(`${node.nodeId} cost the quorum`);
    if (goal === "rebooted" && node.hasJobs) this.harm.push(`${node.nodeId} lost jobs`);
    if (goal === "upgraded" && node.binary === "old") node.binary = "trial";
    Object.assign(node, { isUp: false, isStarting: true, restarts: node.restarts + 1 });
    this.#hold(this.isLevelHeld);
    this.#elect();
  }

  #hold(isHeld: boolean): void {
    this.isLevelHeld = isHeld;
    this.#isLevelRaised ||= !isHeld && this.nodes.every(({ binary }) => binary !== "old");
  }

  #elect(): void {
    const voters = this.nodes.filter(({ role }) => role !== "worker");
    if (voters.some(({ role, isUp }) => role === "leader" && isUp)) return;
    const leader = voters.find(({ isUp }) => isUp);
    for (const voter of voters) voter.role = voter === leader ? "leader" : "voter";
  }

  async #call<T>(name: string, effect: () => T): Promise<T> {
    const number = this.calls.push(name) - 1;
    const isKilled = this.#mishap?.kind === "kill" && number >= this.#mishap.call;
    const kind = this.#mishap?.call === number ? this.#mishap.kind : null;
    if (isKilled || kind === "error") throw nlFailure("refused", `${name} failed`);
    if (kind === "interrupt") this.#interruption.abort();
    // No check can foresee a crash during the restart itself.
    if (kind === "crash of n2" && !name.startsWith("restart")) this.node("n2").isUp = false;
    const result = effect();
    if (kind === "lost reply") throw nlFailure("unreachable", `no reply to ${name}`);
    return result;
  }
}

const stateOf = ({ nodeId, role, isUp, drain, hasDriver }: FakeNode): NodeState => ({
  nodeId,
  role,
  isUp,
  isHealthy: isUp && hasDriver,
  isDrained: drain !== "none",
  isLeaving: false,
  machine: nodeId,
});
