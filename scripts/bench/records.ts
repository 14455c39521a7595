import { heapStats } from "bun:jsc";
import { listFlows } from "../../engine/api/flows/list-flows.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { LIMITS } from "../../engine/model/limits.ts";
import { bunClock, bunRandom, bunTimers } from "../../engine/node/bun-platform.ts";
import { getSchedule, listSchedules } from "../../engine/schedules/api/read-schedules.ts";
import { SCHEDULED_RUN } from "../../engine/schedules/state/runs/scheduled-run.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { FLOW } from "../../engine/state/flows/flow.ts";
import { StateLoader } from "../../engine/state/snapshot/state-loader.ts";
import { StateWalk } from "../../engine/state/snapshot/state-walk.ts";
import { node, reportOf, specWith } from "../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../engine/state/testing/test-schedule.ts";
import { ListFlowsRequest } from "../../proto/gen/nl/v1/flows.ts";
import { GetScheduleRequest } from "../../proto/gen/nl/v1/schedules.ts";
import { ALICE, ApiCluster } from "../../tests/lineage/api-cluster.ts";
import { Leader } from "../../tests/lineage/weeks/leader.ts";
import { threadCpuMillis } from "./lab/cpu-time.ts";
import { mintId } from "./lab/single-replica.ts";

const SCHEDULES = Number(process.env["NL_BENCH_SCHEDULES"] ?? 1_000);
const FLOWS = 100 * SCHEDULES;
const EVERY_MILLIS = 600_000;
const TURN_MILLIS_MAX = 250;
const RECORDS_MEGABYTES_MAX = 150;
/** The most that a replica takes in one turn. */
const RECORDS_PER_TURN = 4_096;
const JOBS_PER_ENTRY = 250;

/** Each step is one turn of a server's event loop. */
type Turns = Iterable<unknown>;

/** The state machine, the leader's duties and the API's handlers in this process, without Raft. */
export async function benchRecords(): Promise<void> {
  const nl = new ApiCluster();
  nl.wait(Date.now());
  const platform = { ...nl.context.platform, clock: bunClock(), timers: bunTimers() };
  const context = { ...nl.context, platform };
  const slow: string[] = [];
  const phase = async (name: string, turns: Turns): Promise<void> => {
    if ((await measure(name, turns)) > TURN_MILLIS_MAX) slow.push(name);
  };
  const count = () => nl.state.records(SCHEDULED_RUN).size;
  for (const _ of storeRuns(nl));
  const leader = new Leader(nl, bunRandom());
  nl.onFacts = (facts) => leader.onFacts(facts);
  await phase("store the flows", storeFlows(nl));
  console.log(
    `${count()} records, ${nl.state.records(FLOW).size} flows, ${nl.state.jobs.size} jobs`,
  );
  await phase(
    "list schedules",
    calls(() => listSchedules(context, ALICE, {})),
  );
  const history = GetScheduleRequest.fromPartial({ name: "s0", historyLimit: 1_000 });
  await phase(
    "read a history",
    calls(() => getSchedule(context, ALICE, history)),
  );
  await phase(
    "list flows",
    calls(() => listFlows(context, ALICE, ListFlowsRequest.fromPartial({}))),
  );
  const chunks: Uint8Array[] = [];
  await phase("write a snapshot", writeSnapshot(nl, chunks));
  await phase("load it", loadSnapshot(nl, chunks));
  await phase("run every schedule at once", runAll(nl, leader));
  nl.apply({ kind: "pause-cluster", message: "" });
  nl.wait(2 * LIMITS.jobsKeptMillis);
  await phase(
    "expire the jobs",
    lead(nl, leader, () => nl.state.jobs.size <= 3 * SCHEDULES),
  );
  const [records, withRecords] = [count(), heapMegabytes()];
  await phase("remove the schedules and records", removeAll(nl, leader));
  const megabytes = withRecords - heapMegabytes();
  console.log(`${records - count()} records took ${megabytes.toFixed(0)} MB`);
  if (slow.length > 0)
    throw new Error(`a turn took over ${TURN_MILLIS_MAX} ms of CPU time: ${slow.join(", ")}`);
  if (megabytes > RECORDS_MEGABYTES_MAX)
    throw new Error(`the limit is ${RECORDS_MEGABYTES_MAX} MB`);
}

/** Returns the CPU time of the longest turn. */
async function measure(name: string, turns: Turns): Promise<number> {
  process.stdout.write(name.padEnd(36));
  const longest = { wall: 0, cpu: 0 };
  const first = threadCpuMillis();
  let [wall, cpu] = [performance.now(), first];
  let watching = setImmediate(function sample() {
    longest.wall = Math.max(longest.wall, performance.now() - wall);
    longest.cpu = Math.max(longest.cpu, threadCpuMillis() - cpu);
    [wall, cpu] = [performance.now(), threadCpuMillis()];
    watching = setImmediate(sample);
  });
  for (const turn of turns) {
    await turn;
    await new Promise((resume) => setImmediate(resume));
  }
  clearImmediate(watching);
  const total = ((cpu - first) / 1_000).toFixed(1);
  console.log(
    `longest turn ${longest.wall.toFixed(0)} ms, CPU ${longest.cpu.toFixed(0)} ms; total CPU ${total} s`,
  );
  return longest.cpu;
}

function heapMegabytes(): number {
  Bun.gc(true);
  return heapStats().heapSize / 1e6;
}

function* storeRuns(nl: ApiCluster): Turns {
  const startsAt = nl.now;
  const time = (run: number) => (startsAt + run * EVERY_MILLIS) as UnixMillis;
  const put = putNightly({ when: { kind: "every", everyMillis: EVERY_MILLIS }, startsAt });
  for (let i = 0; i < SCHEDULES; i++) yield nl.apply({ ...put, name: `s${i}`, nextAt: time(1) });
  for (let run = 1; run <= LIMITS.runRecords; run++) {
    if (run % 50 === 0) console.log(`storing run ${run} of ${LIMITS.runRecords} of each schedule`);
    nl.wait(time(run) - nl.now);
    const times = { instant: time(run), nextAt: time(run + 1), missedAt: null };
    for (const { id: name, revision } of nl.state.records(SCHEDULE).values()) {
      const flowId = mintId();
      yield nl.apply({
        kind: "fire-schedule",
        name,
        revision,
        cause: "due",
        mayChangeAny: false,
        flowId,
        jobIds: [flowId],
        ...times,
      });
    }
    yield* runJobs(nl);
  }
}

function* storeFlows(nl: ApiCluster): Turns {
  const jobs = [{ name: "step", spec: specWith() }];
  for (let i = 1; i <= FLOWS; i++) {
    const flow = bindFlow({ flowId: mintId(), name: `flow${i % 100}`, jobs });
    assert(flow.ok, "the flow is valid");
    yield nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
    if (i % 100 === 0) yield* runJobs(nl);
  }
}

/** One job in fifty fails. */
function* runJobs(nl: ApiCluster): Turns {
  while (nl.state.counts.pending > 0) {
    const ready = Iterator.from(nl.state.ready(nl.now)).take(JOBS_PER_ENTRY).toArray();
    const assignments = ready.map(
      ({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const,
    );
    yield nl.apply({ kind: "assign-attempts", assignments });
    const end = { end: "exited", startedAt: nl.now, finishedAt: nl.now } as const;
    const reports = nl.state
      .liveAttempts(node(1))
      .map((attempt, i) => reportOf(attempt, { ...end, exitCode: Number(i % 50 === 49) }));
    yield nl.apply({ kind: "report-attempts", reports });
  }
}

function* lead(nl: ApiCluster, leader: Leader, isDone: () => boolean): Turns {
  while (!isDone()) {
    nl.wait(50);
    yield* leader.turns();
  }
}

function* calls(call: () => Promise<{ readonly ok: boolean }>): Turns {
  for (let i = 0; i < 3; i++) yield call().then(({ ok }) => assert(ok, "a read succeeds"));
}

function* writeSnapshot({ state }: ApiCluster, chunks: Uint8Array[]): Turns {
  const walk = new StateWalk(state);
  for (
    let chunk = walk.next(RECORDS_PER_TURN);
    chunk !== null;
    chunk = walk.next(RECORDS_PER_TURN)
  ) {
    yield chunks.push(chunk.slice());
  }
}

function* loadSnapshot({ state }: ApiCluster, chunks: Uint8Array[]): Turns {
  const loader = new StateLoader();
  for (const chunk of chunks.splice(0)) {
    loader.feed(chunk);
    yield loader.work(Number.POSITIVE_INFINITY);
  }
  const loaded = loader.loaded();
  assert(loaded.ok && loaded.value.stateHash() === state.stateHash(), "the snapshot loads whole");
}

function* runAll(nl: ApiCluster, leader: Leader): Turns {
  nl.wait(EVERY_MILLIS);
  yield* leader.turns();
  yield* runJobs(nl);
}

function* removeAll(nl: ApiCluster, leader: Leader): Turns {
  for (let i = 0; i < SCHEDULES; i++)
    yield nl.apply({ kind: "remove-schedule", name: `s${i}`, mayChangeAny: true });
  nl.wait(LIMITS.removedScheduleMillis);
  yield* lead(nl, leader, () => nl.state.records(SCHEDULED_RUN).size === 0);
}
