import { assert } from "../../../../engine/lib/assert.ts";
import { SPEC_DEFAULTS } from "../../../../engine/model/job-fields/spec-defaults.ts";
import { limitLabels } from "../../../../engine/model/node/limit-enforcement.ts";
import { node, nodeInfo } from "../../../../engine/state/testing/test-cluster.ts";
import { HERE, RETRY } from "./recorded-schedule.ts";
import {
  assign,
  endAttempt,
  type Recorder,
  resetNodes,
  runAttempt,
  type Scenario,
  submit,
} from "./scenario.ts";

const MIB = 2 ** 20;

function label(
  { cluster, send }: Recorder,
  number: number,
  labels: Readonly<Record<string, string>>,
): void {
  const { featureLevel } = cluster.state;
  send({ kind: "register-node", node: nodeInfo(number, { featureLevel, labels }) });
}

const tryNextMachine: Scenario = (log) => {
  label(log, 1, { "nl.machine": "a" });
  label(log, 2, { "nl.machine": "b" });
  const unstarted = { end: "not-started", startedAt: null, exitCode: null } as const;
  for (const [change, numbers] of [
    [{}, [1, 2]],
    [RETRY, [1, 2, 2, 1]],
    [{ once: true }, [1]],
  ] as const) {
    const { id } = submit(log, { ...HERE, ...change });
    for (const number of numbers) {
      const job = log.cluster.state.jobs.get(id);
      assert(job?.state === "pending", "each try of a job goes through its machines");
      runAttempt(log, job, { ...unstarted, nodeId: node(number) });
    }
    assert(log.cluster.state.jobs.get(id)?.state === "failed", "the last machine fails the job");
  }
};

const recordLimits: Scenario = (log) => {
  label(
    log,
    1,
    limitLabels([
      { name: "docker", usable: true, limits: ["memory", "cpu", "pids"] },
      { name: "plain", usable: true, limits: [] },
    ]),
  );
  const resources = { ...SPEC_DEFAULTS.resources, memoryBytes: 64 * MIB, cpuMillis: 300, pids: 9 };
  for (const [driver, peak] of [
    ["docker", 900],
    ["plain", 60],
    ["plain", 900],
  ] as const) {
    const { id } = runAttempt(log, submit(log, { resources }), {
      driver,
      peakMemoryBytes: peak * MIB,
    });
    const hasNote = log.cluster.state.attempt(id)?.detail !== "";
    assert(hasNote === (driver === "plain" && peak > 64), "an unenforced excess has a note");
  }
  runAttempt(log, submit(log, {}), { driver: "plain" });
};

const outliveLease: Scenario = (log) => {
  const { state } = log.cluster;
  const nodeId = node(2);
  const [holder, queued] = [{}, { isAhead: true, isBound: true }].map((kind) =>
    assign(log, submit(log, { priority: 7 }), nodeId, kind),
  );
  assert(holder !== undefined && queued !== undefined, "a bound attempt waits for a slot");
  log.send({ kind: "mark-node", nodeId, liveness: "lost" });
  assert(state.attempt(holder.id)?.state === "lost", "an unbound attempt ends with the lease");
  assert(state.attempt(queued.id)?.ahead === "promoted", "the bound attempt gets its slot");
  log.send({ kind: "mark-node", nodeId, liveness: "alive" });
  endAttempt(log, queued);
};

/** Listed machines, the enforcement of limits, and bound attempts. */
export const LEVEL_12_ATTEMPTS: readonly Scenario[] = [
  tryNextMachine,
  recordLimits,
  resetNodes,
  outliveLease,
  resetNodes,
];
