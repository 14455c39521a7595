import { attention } from "../../engine/api/history/attention.ts";
import { history } from "../../engine/api/history/job-history.ts";
import { overview } from "../../engine/api/history/overview.ts";
import { DAY_MILLIS } from "../../engine/api/history/period.ts";
import type { Sliced } from "../../engine/api/history/slices.ts";
import { periodTimeline } from "../../engine/api/history/timeline.ts";
import { jobSummaryMessage } from "../../engine/api/jobs/job-message.ts";
import { attemptId, type Index, type JobId, type UnixMillis } from "../../engine/model/ids.ts";
import { NOTHING_RAN } from "../../engine/model/jobs/run-facts.ts";
import type { ClusterView } from "../../engine/state/cluster-state.ts";
import { NEVER_RUN } from "../../engine/state/jobs/attempts/never-run.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { node, START, specWith, TestCluster } from "../../engine/state/testing/test-cluster.ts";
import { threadCpuMillis } from "./lab/cpu-time.ts";
import { mintId } from "./lab/single-replica.ts";
import type { BenchOptions } from "./options.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 500_000);
const NAMES = 200;
const NODES = 20;
const NOW = START + DAY_MILLIS;

/** Times the reports over a day of jobs, one slice per turn of the event loop as on a server. */
export async function benchHistory(_lab: unknown, { rounds }: BenchOptions): Promise<void> {
  const view = filledState();
  const day = { since: START, until: NOW, limit: 0, buckets: 0 };
  const reports: Record<string, () => Sliced<unknown>> = {
    history: () => history(view, { ...day, name: "" }),
    "history NAME": () => history(view, { ...day, name: "job-7" }),
    "history '*'": () => history(view, { ...day, name: "*" }),
    timeline: () => periodTimeline(view, { ...day, now: NOW, name: "", nodeId: "" }),
    attention: () => attention(view, { limit: 100 }, (job) => jobSummaryMessage(job, view)),
    overview: () => overview(view, day, (job) => jobSummaryMessage(job, view)),
  };
  console.log(`${view.jobs.size} jobs; the worst of ${rounds} rounds, in milliseconds`);
  const rows: Record<string, object> = {};
  for (const [name, report] of Object.entries(reports)) {
    const runs: Timing[] = [];
    for (let round = 0; round < rounds; round++) runs.push(await timed(report()));
    const worst = (key: keyof Timing) => Math.round(Math.max(...runs.map((run) => run[key])));
    rows[name] = {
      total: worst("wall"),
      "total CPU": worst("cpu"),
      "longest turn": worst("turnWall"),
      "longest turn CPU": worst("turnCpu"),
    };
  }
  console.table(rows);
}

type Timing = { wall: number; cpu: number; turnWall: number; turnCpu: number };

async function timed(work: Sliced<unknown>): Promise<Timing> {
  const timing = { wall: 0, cpu: 0, turnWall: 0, turnCpu: 0 };
  for (let isDone = false; !isDone;) {
    const [wallBefore, cpuBefore] = [performance.now(), threadCpuMillis()];
    isDone = work.next().done === true;
    await new Promise((resume) => setImmediate(resume));
    const [wall, cpu] = [performance.now() - wallBefore, threadCpuMillis() - cpuBefore];
    timing.wall += wall;
    timing.cpu += cpu;
    timing.turnWall = Math.max(timing.turnWall, wall);
    timing.turnCpu = Math.max(timing.turnCpu, cpu);
  }
  return timing;
}

/** Every spec is distinct. One job in five has a dependency, and one in twenty was retried. */
function filledState(): ClusterView {
  const { state } = new TestCluster({ nodes: NODES });
  let previous = "" as JobId;
  for (let i = 0; i < JOBS; i++) {
    const id = mintId();
    const after = i % 5 === 4 ? [{ job: previous, when: "any" } as const] : [];
    const spec = specWith({ name: `job-${i % NAMES}`, command: ["echo", `${i}`], after });
    const submittedAt = Math.floor(START + (i / JOBS) * (DAY_MILLIS - 60_000)) as UnixMillis;
    const times = {
      nodeId: node(1 + (i % NODES)),
      startedAt: (submittedAt + 100) as UnixMillis,
      finishedAt: (submittedAt + 200 + ((i * 7_919) % 50_000)) as UnixMillis,
    };
    const attempts = i % 20 === 0 ? 2 : 1;
    state.addJob({
      id,
      spec: state.internSpec(encodeSpec(spec)),
      state: i % 33 === 0 ? "failed" : "completed",
      reason: "",
      submittedAt,
      submittedIndex: (100 + i) as Index,
      updatedIndex: (100 + i) as Index,
      principal: "user/bench",
      run: { ...NEVER_RUN, ...times, attempt: attempts, failures: attempts - 1 },
      links: null,
      scheduled: null,
    });
    for (let number = 1; number <= attempts; number++) {
      state.putAttempt({
        ...NOTHING_RAN,
        ...times,
        id: attemptId(id, number),
        jobId: id,
        number,
        fence: (100 + i) as Index,
        state: "exited",
        cause: "first",
        assignedAt: submittedAt,
        memoryBytes: null,
        ahead: "",
        isRecalled: false,
        peakMemoryBytes: 2 ** 26,
        cpuTimeMillis: 100,
      });
    }
    previous = id;
  }
  return state;
}
