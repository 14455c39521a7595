import { beforeEach, describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { NOBODY, type PeerId, type UnixMillis } from "../model/ids.ts";
import { healthOf } from "../schedules/state/alerts/schedule-health.ts";
import type { Command } from "../state/command.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { AT_DESK, addPersonalWorker } from "../state/testing/personal-worker.ts";
import { job, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { minute, TestSchedule } from "../state/testing/test-schedule.ts";
import type { Figures } from "./gauges.ts";
import { Metrics } from "./metrics.ts";

const FIGURES: Figures = {
  isLeader: true,
  isReady: true,
  term: 7,
  commitIndex: 40,
  lastIndex: 41,
  snapshotIndex: 30,
  uncommittedBytes: 512,
  isDiskWell: false,
  certificateEnds: { node: 2_000 as UnixMillis, authority: 3_000 as UnixMillis },
  latencies: {
    log_write: { count: 3, p50Millis: 2, p99Millis: 8, maxMillis: 9 },
    commit: { count: 0, p50Millis: 0, p99Millis: 0, maxMillis: 0 },
    apply: { count: 0, p50Millis: 0, p99Millis: 0, maxMillis: 0 },
    loop_lag: { count: 0, p50Millis: 0, p99Millis: 0, maxMillis: 0 },
  },
};

const NODE = { nodeId: "n1", cpuMillis: 2_000, memoryBytes: 4_096, cpuUsedMillis: 750 };
const LIVE_USAGE = {
  nodes: [{ ...NODE, cpuReservedMillis: 500, memoryReservedBytes: 1_024 }],
  jobs: [{ nodeId: "n1", cpuUsedMillis: 250 }],
};

const REJECTION = { kind: "unknown-secret", name: "x" } as const;

const entry = (kind: "cancel-job"): Command => ({
  level: 1,
  at: 1 as UnixMillis,
  principal: "user/alice",
  body: { kind, jobId: job(1) },
});

describe("metrics", () => {
  let cluster: TestCluster;
  let figures: Figures;
  let metrics: Metrics;

  beforeEach(() => {
    cluster = new TestCluster({ nodes: 2 });
    figures = FIGURES;
    metrics = startedAt(0);
  });

  const startedAt = (at: number): Metrics =>
    new Metrics({
      now: () => cluster.now,
      startedAt: at as UnixMillis,
      isLeader: () => figures.isLeader,
      view: () => cluster.state,
      figures: () => figures,
      liveUsage: async () => LIVE_USAGE,
      statuses: () => [...cluster.state.nodes.keys()].map((id) => ({ id, status: "ready" })),
    });

  test("shows used next to reserved, and no series for what is unknown", async () => {
    cluster = new TestCluster({ nodes: 1 });
    cluster.start(1);
    cluster.wait(4_000);
    const used = { cpuTimeMillis: 1_500, peakMemoryBytes: 4_096, finishedAt: cluster.now };
    const { facts } = cluster.report(1, { end: "exited", exitCode: 0, ...used });

    metrics.onFacts(facts, cluster.state);

    const text = await metrics.text();
    expect(text).toContain('nl_attempt_cpu_seconds_total{of="reserved"} 2\n');
    expect(text).toContain('nl_attempt_cpu_seconds_total{of="used"} 1.5\n');
    expect(text).toContain('nl_attempt_memory_bytes_total{of="peak"} 4096\n');
    expect(text).toContain('nl_node_cpu_cores{node="n1",of="reserved"} 0.5\n');
    expect(text).toContain('nl_node_cpu_cores{node="n1",of="used_by_jobs"} 0.25\n');
    expect(text).not.toContain('of="throttled"');
    expect(text).not.toContain('nl_node_memory_bytes{node="n1",of="used');
  });

  /** A job's facts from submission to finish, delivered as one batch as under load. */
  function runOne(number: number, exitCode: number): void {
    const labels = exitCode === 0 ? {} : { "nl.template": "greet" };
    const spec = encodeSpec(specWith({ labels }));
    const submitted = cluster.change({ kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] });
    cluster.wait(500);
    const assigned = cluster.assign(number);
    const startedAt = cluster.now;
    const started = cluster.report(number, { phase: "running", startedAt });
    cluster.wait(2_000);
    const end = { end: "exited", exitCode, startedAt, finishedAt: cluster.now } as const;
    const ended = cluster.report(number, end);
    const changes = [submitted, assigned, started, ended];
    metrics.onFacts(
      changes.flatMap(({ facts }) => facts),
      cluster.state,
    );
  }

  test("count each job event once, however many facts are in a batch", async () => {
    runOne(1, 0);
    runOne(2, 3);

    const text = await metrics.text();

    expect(text).toContain("nl_jobs_submitted_total 2\n");
    expect(text).toContain('nl_jobs_total{type="",state="completed",reason=""} 1\n');
    expect(text).toContain('nl_jobs_total{type="greet",state="failed",reason="exit-code"} 1\n');
    expect(text).toContain('nl_job_duration_seconds_sum{type="",state="completed"} 2\n');
    expect(text).toContain('nl_attempts_total{cause="first"} 2\n');
    expect(text).toContain("nl_scheduling_latency_seconds_sum 1\n");
    expect(text).toContain('nl_jobs{state="completed"} 1\n');
  });

  test("count a pending job as runnable unless it is held or in backoff", async () => {
    const retries = { ...specWith({}).retries, count: 1, backoffMillis: 5_000 };
    cluster.start(1, { retries });
    cluster.finish(1, 2);
    cluster.submit(2);
    cluster.submit(3);
    cluster.run({ kind: "hold-job", jobId: job(3) });

    const inBackoff = await metrics.text();
    // The backoff has up to a tenth of jitter.
    cluster.wait(5_500);

    expect(inBackoff).toContain('nl_jobs{state="pending"} 3\n');
    expect(inBackoff).toContain("nl_jobs_runnable 1\n");
    expect(await metrics.text()).toContain("nl_jobs_runnable 2\n");
  });

  test("show each schedule's last success, missed runs and alerts, until it is removed", async () => {
    const nightly = new TestSchedule();
    cluster = nightly;
    nightly.now = minute(1);
    nightly.fire(1);
    nightly.exit(1);
    nightly.wait(1);
    for (const number of [2, 3, 4]) nightly.fire(number);
    const { state, schedule, now } = nightly;
    const { reviewedIndex = 0 } = healthOf(state, "nightly", now);
    const changes = [{ kind: "stuck", state: "firing", detail: "", jobId: "" }] as const;
    const review = { name: "nightly", revision: schedule.revision, reviewedIndex, changes };
    const reviews = [{ ...review, deadline: undefined }];
    nightly.run({ kind: "set-alerts", reviews, seenIndex: state.appliedIndex });

    await metrics.text();
    const text = await metrics.text();
    nightly.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: false });

    expect(text).toContain('nl_schedule_last_success_timestamp_seconds{schedule="nightly"} 1060\n');
    expect(text).toContain('nl_schedule_missed_runs_total{schedule="nightly",reason="stuck"} 2\n');
    expect(text).toContain('nl_schedule_alert{schedule="nightly",kind="stuck"} 1\n');
    expect(await metrics.text()).not.toContain("nightly");
  });

  test("are counted by the leader, so that a sum over all nodes is correct", async () => {
    figures = { ...FIGURES, isLeader: false };

    runOne(1, 0);

    expect(await metrics.text()).toContain("nl_jobs_submitted_total 0\n");
  });

  test("do not count entries that are replayed at startup", async () => {
    metrics = startedAt(cluster.now + 3_600_000);

    runOne(1, 0);
    metrics.onApplied([{ command: entry("cancel-job"), outcomes: [] }]);

    const text = await metrics.text();
    expect(text).toContain("nl_jobs_submitted_total 0\n");
    expect(text).not.toContain("nl_raft_applies_total{");
  });

  test("count jobs that lost an attempt to a lost node, by outcome", async () => {
    cluster.submit(1);
    cluster.assign(1);
    cluster.mark(1, "lost");
    cluster.wait(60_000);
    cluster.assign(1, 2);
    const end = { end: "exited", exitCode: 0, startedAt: cluster.now } as const;
    const { facts } = cluster.report(1, end);

    metrics.onFacts(facts, cluster.state);

    expect(await metrics.text()).toContain('nl_recoveries_total{state="completed"} 1\n');
  });

  test("count log activity and leader changes", async () => {
    metrics.onApplied([
      { command: entry("cancel-job"), outcomes: [{ kind: "refused", rejection: REJECTION }] },
      { command: null, outcomes: [] },
    ]);
    for (const leader of [1, NOBODY, 1, NOBODY, 2]) metrics.raft.onLeader(leader as PeerId);

    const text = await metrics.text();

    expect(text).toContain('nl_raft_applies_total{command="cancel-job",result="refused"} 1\n');
    expect(text).toContain("nl_raft_leader_changes_total 1\n");
  });

  test("report the node's status at the time of the scrape", async () => {
    cluster.submit(1);
    cluster.assign(1);

    const text = await metrics.text();

    for (const line of [
      "nl_raft_is_leader 1",
      "nl_raft_term 7",
      "nl_raft_commit_index 40",
      "nl_raft_last_index 41",
      "nl_raft_snapshot_index 30",
      "nl_raft_uncommitted_bytes 512",
      "nl_ready 1",
      "nl_disk_ok 0",
      'nl_certificate_ends_seconds{of="authority"} 3',
      "nl_dead_letters 0",
      'nl_latency_seconds{of="log_write",quantile="0.99"} 0.008',
      'nl_workers{state="ready"} 2',
      'nl_worker_slots{node="n1",state="used"} 1',
    ]) {
      expect(text).toContain(`${line}\n`);
    }
    expect(text).not.toContain('of="commit"');
    expect(text).toMatch(/nl_process_resident_bytes [1-9]/);
    expect(text).toMatch(/nl_process_cpu_seconds \d/);
  });

  test("report the used slots of a personal worker, but not the free ones that it claims", async () => {
    cluster = new TestCluster({ nodes: 1 });
    addPersonalWorker(cluster, "user/bea");

    const text = await metrics.text();

    expect(text).toContain('nl_worker_slots{node="w1",state="used"} 0\n');
    expect(text).not.toContain('nl_worker_slots{node="w1",state="free"}');
  });

  test("count no job as runnable that only its owner's personal worker can run", async () => {
    cluster = new TestCluster({ nodes: 1 });
    for (const number of [1, 2]) cluster.submit(number, AT_DESK);
    addPersonalWorker(cluster, cluster.state.jobs.get(job(1))?.principal ?? "");
    cluster.submit(3, { ...AT_DESK, machine: "another" });
    cluster.submit(4);

    expect(await metrics.text()).toContain("nl_jobs_runnable 2\n");
  });

  test("count a time that waits for an absent node as runnable", async () => {
    const nightly = new TestSchedule({}, FEATURE_LEVEL);
    cluster = nightly;
    nightly.run({ kind: "note-absence", name: "nightly", awaited: "n1", holdsFirstSteps: true });

    nightly.fire(1);

    expect(nightly.state.jobs.size).toBe(0);
    expect(await metrics.text()).toContain("nl_jobs_runnable 1\n");
  });

  test("count calls by method and outcome, and authentications", async () => {
    metrics.calls.onCall("/nl.v1.Jobs/SubmitJob", "ok", 20);
    metrics.calls.onCall("/nl.v1.Jobs/SubmitJob", "overloaded", 1);
    metrics.calls.onIdentified(false);
    metrics.calls.onDenied("forbidden");
    metrics.calls.onLimited();
    for (const placed of [3, 0]) metrics.jobs.onPlanned(placed);

    const text = await metrics.text();

    expect(text).toContain('nl_rpc_requests_total{method="Jobs/SubmitJob",code="ok"} 1\n');
    expect(text).toContain('nl_rpc_requests_total{method="Jobs/SubmitJob",code="overloaded"} 1\n');
    expect(text).toContain('nl_rpc_latency_seconds_count{method="Jobs/SubmitJob"} 2\n');
    expect(text).toContain('nl_auth_attempts_total{result="refused"} 1\n');
    expect(text).toContain('nl_access_refusals_total{code="forbidden"} 1\n');
    expect(text).toContain("nl_rate_limit_hits_total 1\n");
    expect(text).toContain('nl_scheduling_attempts_total{result="placed"} 1\n');
  });
});
