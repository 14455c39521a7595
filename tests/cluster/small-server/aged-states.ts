import { expect } from "bun:test";
import { assert } from "../../../engine/lib/assert.ts";
import { ok } from "../../../engine/lib/result.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { PeerId, Term } from "../../../engine/model/ids.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { writeSnapshotFile } from "../../../engine/offline/snapshot-file.ts";
import { rejectKeep } from "../../../engine/schedules/api/reject-keep.ts";
import { SCHEDULED_RUN } from "../../../engine/schedules/state-plugin.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { DELETED_FLOW } from "../../../engine/state/flows/flow.ts";
import { DEAD_LETTER } from "../../../engine/state/jobs/dead-letter.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { LABEL_USAGE, USAGE } from "../../../engine/state/quotas/usage.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { job, specWith } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../../engine/state/testing/test-schedule.ts";
import { digestOf } from "../../../engine/storage/snapshots/snapshot-bytes.ts";
import { MINUTE, runTenSchedules, SmallCluster } from "../../lineage/small-cluster.ts";
import { FLOW_STEPS } from "./table-loads.ts";

const WEEK_MINUTES = 7 * 24 * 60;

/** Its clock reaches the present after that many minutes, and two more. */
const clusterOf = (minutes: number): SmallCluster =>
  new SmallCluster(FEATURE_LEVEL, Date.now() - (minutes + 2) * MINUTE);

const numbers = (first: number, count: number) =>
  Array.from({ length: count }, (_, i) => first + i);

/** These take days or a million jobs. The leader's duties build each on a simulated clock. */
export const AGED_STATES = {
  "a week of ten schedules"() {
    const nl = clusterOf(WEEK_MINUTES);
    runTenSchedules(nl, WEEK_MINUTES, 5_000);
    return nl;
  },

  "the full histories of all schedules that fit"() {
    const minutes = LIMITS.runRecords + 10;
    const nl = clusterOf(minutes);
    let count = 0;
    while (rejectKeep(nl.state, { ...putNightly(), name: `s${count}` }) === null)
      nl.addSchedule(`s${count++}`, {});
    for (const _ of numbers(0, minutes)) nl.pass(MINUTE);
    expect(nl.state.records(SCHEDULED_RUN).size).toBeGreaterThanOrEqual(count * LIMITS.runRecords);
    return nl;
  },

  "what remains of deleted and failed jobs"() {
    const nl = clusterOf(30);
    const spec = specWith();
    const remove = (ids: readonly number[]): void => {
      const jobIds = ids.map(job);
      for (const jobId of jobIds) nl.apply({ kind: "cancel-job", jobId });
      nl.apply({ kind: "collect-jobs", jobIds, rule: "request" });
    };
    const bytes = encodeSpec(spec);
    for (let first = 1; first <= LIMITS.tombstones; first += 1_000) {
      const ids = numbers(first, 1_000);
      nl.apply({ kind: "submit-jobs", jobs: ids.map((id) => ({ jobId: job(id), spec: bytes })) });
      remove(ids);
    }
    nl.exitCode = 1;
    for (const i of numbers(10_000_000, LIMITS.deadLetters)) {
      const jobs = [{ jobId: job(i), spec: encodeSpec(specWith({ labels: { a: `${i}` } })) }];
      nl.apply({ kind: "submit-jobs", jobs }, `user/u${i}`);
    }
    nl.completeJobs();
    // Up to the point at which the leader evicts.
    for (let first = 20_000_000; nl.used < 0.89; first += 1_000) {
      const ids = numbers(first + 1, FLOW_STEPS);
      const jobs = ids.map((id, i) => ({ name: `step-${i}`, jobId: job(id), spec }));
      const flow = bindFlow({ flowId: job(first), name: "flow", jobs });
      assert(flow.ok, "the flow is valid");
      nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
      remove(ids);
    }
    const { state } = nl;
    expect(state.expiredCount).toBe(LIMITS.tombstones);
    expect(state.records(DELETED_FLOW).size).toBeGreaterThan(100);
    expect(state.records(DEAD_LETTER).size).toBe(LIMITS.deadLetters);
    for (const kind of [USAGE, LABEL_USAGE])
      expect(state.records(kind).size).toBe(LIMITS.usageDays);
    return nl;
  },
} satisfies Record<string, () => SmallCluster>;

/** As `nl snapshot save` writes it. */
export async function saveSnapshot({ state }: SmallCluster, path: string): Promise<void> {
  const bytes = encodeState(state);
  const others = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const snapshot = {
    index: state.appliedIndex,
    term: 1 as Term,
    conf: { voters: [1 as PeerId], ...others },
    id: "aged",
    bytes: bytes.length,
    sha256: digestOf(bytes).sha256(),
  };
  const chunks = (async function* () {
    yield ok(bytes);
  })();
  const options = { snapshot, chunks, mayReplace: false, onProgress: () => {} };
  assert((await writeSnapshotFile(path, options)).ok, "the snapshot is saved");
}
