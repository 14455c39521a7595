import { assert } from "../../../engine/lib/assert.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { parseAttemptId } from "../../../engine/model/ids.ts";
import { type AttemptEnd, NOTHING_RAN } from "../../../engine/model/jobs/run-facts.ts";
import type { StopReason, TaskRequest, TaskStatus } from "../../../engine/platform/task-host.ts";
import type { TaskEvent } from "../checker.ts";
import { SimRandom } from "../world/sim-random.ts";
import type { VirtualTime } from "../world/virtual-time.ts";

/** What a job's program will do: written into its command by the workload. */
export type Script = {
  readonly runMillis: number;
  readonly exitCode: number;
  readonly exitsOnTerm: boolean;
  /** With less memory than this, the program ends with an out-of-memory kill. */
  readonly needsBytes?: number;
};

/** In a job's `env`: how much output its program writes. */
export const OUTPUT_BYTES = "OUTPUT_BYTES";

/** In a job's `env`: the share of its attempts that exit with 1, whatever the script specifies. */
export const FAILURE_CHANCE = "FAILURE_CHANCE";

/** In a job's `env`: the share of its other attempts that exit with their `emptyOnExit`. */
export const EMPTY_CHANCE = "EMPTY_CHANCE";

/** In a job's `env`: the node on which its program fails at once, or on which it cannot start. */
export const FAILS_ON = "FAILS_ON";
export const NEVER_STARTS_ON = "NEVER_STARTS_ON";

/** The name of jobs that start as fast as in a warm sandbox. */
export const SHORT = "short";
const WARM_START_SHARE = 0.1;

export const scriptCommand = (script: Script): readonly string[] => [
  "sim",
  String(script.runMillis),
  String(script.exitCode),
  String(script.exitsOnTerm),
  ...(script.needsBytes === undefined ? [] : [String(script.needsBytes)]),
];

function parseScript(command: readonly string[]): Script {
  const [, runMillis, exitCode, obeysTerm, needsBytes = "0"] = command;
  return {
    runMillis: Number(runMillis),
    exitCode: Number(exitCode),
    exitsOnTerm: obeysTerm === "true",
    needsBytes: Number(needsBytes),
  };
}

const END_OF: Record<StopReason, AttemptEnd> = {
  cancelled: "cancelled",
  drain: "drained",
  lease: "lease-lost",
  unknown: "signalled",
  shutdown: "agent-fault",
};

export type TaskWorld = {
  readonly time: VirtualTime;
  readonly now: () => UnixMillis;
  readonly mayStart: () => boolean;
  /** How long a program that starts now runs, if its script specifies `millis`. */
  readonly runMillisOf: (millis: number) => number;
  readonly onStarted: (task: TaskEvent) => void;
  readonly onEnded: (task: TaskEvent) => void;
  readonly onChange: (status: TaskStatus) => void;
};

/** One task on one machine: the truth, whatever agents and logs believe. */
export class SimTask {
  readonly request: TaskRequest;
  status: TaskStatus;
  readonly #world: TaskWorld;
  readonly #script: Script;
  readonly #event: TaskEvent;
  #stop: StopReason | "timeout" | null = null;
  #isAlive = false;

  constructor(request: TaskRequest, world: TaskWorld, nodeId: TaskEvent["nodeId"]) {
    this.request = request;
    this.#world = world;
    const script = parseScript(request.spec.command);
    const isBroken = request.spec.env[FAILS_ON] === nodeId;
    this.#script = isBroken ? { ...script, runMillis: 1, exitCode: 1 } : script;
    const { attemptId, fence, spec } = request;
    this.#event = { nodeId, attemptId, fence, spec, jobId: parseAttemptId(attemptId).jobId };
    this.status = {
      attemptId,
      fence,
      phase: "preparing",
      ...NOTHING_RAN,
      driver: "plain",
    };
  }

  get isRunning(): boolean {
    return this.#isAlive;
  }

  get hasEnded(): boolean {
    return this.status.phase === "exited";
  }

  /** Preparation and start take a while, a different one for every attempt. */
  begin(): void {
    const random = new SimRandom(0, this.request.attemptId);
    const { time } = this.#world;
    const scale = this.request.spec.name === SHORT ? WARM_START_SHARE : 1;
    time.after(scale * random.between(0.5, 20), () => {
      if (!this.hasEnded) this.#change({ phase: "starting" });
    });
    time.after(scale * (20 + random.between(0.5, 60)), () => {
      if (!this.hasEnded) this.#spawn();
    });
  }

  stop(reason: StopReason | "timeout", graceMillis: number): void {
    if (this.hasEnded || this.#stop !== null) return;
    this.#stop = reason;
    if (!this.#isAlive) {
      this.#end({ end: reason === "timeout" ? "timeout" : END_OF[reason], exitCode: null });
      return;
    }
    this.#change({ phase: "stopping" });
    const answer = this.#script.exitsOnTerm ? Math.min(30, graceMillis) : graceMillis;
    this.#world.time.after(answer, () => this.kill(reason));
  }

  /** Kills the task immediately. */
  kill(reason: StopReason | "timeout"): void {
    if (this.hasEnded) return;
    const signal = this.#script.exitsOnTerm ? "SIGTERM" : "SIGKILL";
    const end = reason === "timeout" ? "timeout" : END_OF[reason];
    this.#end({ end, exitCode: null, signal: this.#isAlive ? signal : "" });
  }

  /** A program that runs comes to its own end no later than this. */
  endWithin(millis: number): void {
    this.#world.time.after(millis, () => {
      if (this.#isAlive) this.#exit();
    });
  }

  /** The host died, and its tasks with it: found out when it starts again. */
  loseHost(): void {
    if (this.hasEnded) return;
    this.#end({ end: "agent-fault", exitCode: null, outputAtLeast: true });
  }

  /** The host could not unpack its inputs. */
  abort(): void {
    this.#end({ end: "agent-fault", exitCode: null, detail: "an input on this node is damaged" });
  }

  #spawn(): void {
    const isBroken = this.request.spec.env[NEVER_STARTS_ON] === this.#event.nodeId;
    const { missing = isBroken ? "a volume is missing" : "" } = this.request;
    if (missing !== "") {
      this.#end({ end: "not-started", exitCode: null, detail: missing });
      return;
    }
    if (!this.#world.mayStart()) {
      this.#end({ end: "lease-lost", exitCode: null });
      return;
    }
    assert(!this.#isAlive, "a task starts once");
    this.#isAlive = true;
    this.#world.onStarted(this.#event);
    const stdoutBytes = Number(this.request.spec.env[OUTPUT_BYTES] ?? 0);
    this.#change({ phase: "running", startedAt: this.#world.now(), stdoutBytes });
    const { time } = this.#world;
    const { timeoutMillis, killGraceMillis } = this.request.spec;
    time.after(timeoutMillis, () => this.stop("timeout", killGraceMillis));
    const runMillis = this.#world.runMillisOf(this.#script.runMillis);
    time.after(runMillis, () => {
      if (!this.hasEnded) this.#exit();
    });
  }

  #exit(): void {
    const { attemptId, spec } = this.request;
    const { needsBytes = 0 } = this.#script;
    const random = new SimRandom(1, attemptId);
    const fails = random.chance(Number(spec.env[FAILURE_CHANCE] ?? 0));
    const isEmpty = random.chance(Number(spec.env[EMPTY_CHANCE] ?? 0));
    const ownCode = isEmpty ? spec.emptyOnExit : this.#script.exitCode;
    const exitCode = fails ? 1 : ownCode;
    const next = Number(spec.env["NL_PREVIOUS_RESULT"] ?? 0) + 1;
    const result = spec.carry && exitCode === 0 && { carriedResult: `${next}` };
    const fits = needsBytes <= spec.resources.memoryBytes;
    this.#end(fits ? { end: "exited", exitCode, ...result } : { end: "oom-killed", exitCode: 137 });
  }

  #end(how: Pick<TaskStatus, "end" | "exitCode"> & Partial<TaskStatus>): void {
    if (this.#isAlive) this.#world.onEnded(this.#event);
    this.#isAlive = false;
    this.#change({ ...how, phase: "exited", finishedAt: this.#world.now() });
  }

  #change(change: Partial<TaskStatus>): void {
    this.status = { ...this.status, ...change };
    this.#world.onChange(this.status);
  }
}
