import { assert } from "../../../../engine/lib/assert.ts";
import type { NodeId } from "../../../../engine/model/ids.ts";
import type { JobSpec } from "../../../../engine/model/job-spec.ts";
import type { Attempt, Job } from "../../../../engine/state/cluster-state.ts";
import type { Assignment, AttemptReport, CommandBody } from "../../../../engine/state/command.ts";
import { grownMemoryOf } from "../../../../engine/state/jobs/attempts/grow-memory.ts";
import { encodeSpec } from "../../../../engine/state/jobs/spec-codec.ts";
import {
  node,
  nodeInfo,
  reportOf,
  specWith,
  type TestCluster,
} from "../../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../../sim/world/sim-random.ts";
import { mint } from "../random-job-commands.ts";

/**
 * A fixed sequence of commands, for rules that random ones rarely reach. It asserts that it has
 * reached those that `coverage.ts` cannot recognize in a single entry.
 */
export type Scenario = (log: Recorder) => void;

/** Prepares at the previous level, and returns what follows the rise. */
export type Rise = (log: Recorder) => () => void;

export type Recorder = {
  readonly random: SimRandom;
  readonly cluster: TestCluster;
  /** Applies and records a command. Its user is `OWNER` by default. */
  readonly send: (body: CommandBody, user?: string) => void;
};

/** No random command limits or disables this user. */
export const OWNER = "fay";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Leaves the first three nodes, ready for jobs, whatever the random commands have done. */
export function resetNodes({ cluster: { state }, send }: Recorder): void {
  send({ kind: "resume-cluster" });
  for (const nodeId of [...state.nodes.keys()].slice(3)) {
    send({ kind: "leave-node", nodeId, deadlineMillis: 0 });
    send({ kind: "forget-node", nodeId });
  }
  for (const number of [1, 2, 3]) {
    const info = nodeInfo(number, { featureLevel: state.featureLevel });
    const { nodeId } = info;
    send({ kind: "register-node", node: info });
    send({ kind: "mark-node", nodeId, liveness: "alive" });
    send({ kind: "undrain-node", nodeId });
    send({ kind: "end-exemption", nodeId, index: state.appliedIndex });
  }
}

export function submit(log: Recorder, change: Partial<JobSpec>, user = OWNER): Job {
  const jobId = mint(log.random);
  log.send({ kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(specWith(change)) }] }, user);
  const job = log.cluster.state.jobs.get(jobId);
  assert(job !== undefined, "the job of a scenario is accepted");
  return job;
}

/** Undefined if the node does not get the job. */
export function assign(
  log: Recorder,
  job: Job,
  nodeId: NodeId = node(1),
  kind: Pick<Assignment, "isAhead" | "isBound"> = {},
): Attempt | undefined {
  const { id: jobId, run, spec } = job;
  const next = { number: (run?.attempt ?? 0) + 1, cause: run?.cause ?? "first" } as const;
  const where = { nodeId, grownMemoryBytes: grownMemoryOf(spec) };
  log.send({ kind: "assign-attempts", assignments: [{ jobId, ...next, ...where, ...kind }] });
  return log.cluster.state.liveAttempts(nodeId).find((attempt) => attempt.jobId === jobId);
}

/** The report of an attempt that has only started. */
export const RUNNING = { phase: "running", end: null, exitCode: null, finishedAt: null } as const;

export function endAttempt(
  log: Recorder,
  attempt: Attempt,
  exit: Partial<AttemptReport> = {},
): void {
  const success = { finishedAt: log.cluster.now, end: "exited", exitCode: 0 } as const;
  log.send({ kind: "report-attempts", reports: [reportOf(attempt, { ...success, ...exit })] });
}

/** Runs one attempt. By default, it succeeds on the first node. */
export function runAttempt(log: Recorder, job: Job, exit: Partial<AttemptReport> = {}): Attempt {
  const startedAt = log.cluster.now;
  const attempt = assign(log, job, exit.nodeId);
  assert(attempt !== undefined, "the job of a scenario is assigned");
  endAttempt(log, attempt, { startedAt, ...exit });
  return attempt;
}
