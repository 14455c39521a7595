import { assert } from "../../../../engine/lib/assert.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import { hereLabels } from "../../../../engine/model/jobs/here.ts";
import { NO_PERMISSIONS } from "../../../../engine/model/node/permissions.ts";
import { SENDMAIL_LABEL } from "../../../../engine/model/notifications/account-mail.ts";
import { BACKFILL, WHOLE_RUNS } from "../../../../engine/schedules/state/backfill.ts";
import { decodeSpec } from "../../../../engine/state/jobs/spec-codec.ts";
import { nodeInfo } from "../../../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../../../engine/state/testing/test-schedule.ts";
import { mint } from "../random-job-commands.ts";
import { rewindOf } from "./level-14-schedules.ts";
import {
  after,
  CARRY,
  FAILED,
  HERE,
  POLL,
  RETRY,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import { HOUR, OWNER, type Rise, resetNodes, type Scenario } from "./scenario.ts";

const jobs = [step("build")];
const HOOK = { verify: "github", secret: "signing" } as const;

const changeOrigin: Scenario = (log) => {
  const name = "from-a-file";
  const put = { ...putNightly({ jobs }), name };
  log.send({ ...put, origin: "example.com/shop/nl.yaml" });
  log.send({ kind: "set-schedule-origin", name, origin: "" });
  const schedule = new RecordedSchedule(log, name, { jobs });
  log.send({ ...put, revision: schedule.stored.revision });
  log.send({ ...put, revision: schedule.stored.createdIndex });
};

const pauseByClocks: Scenario = (log) => {
  const name = "paused-early";
  const schedule = new RecordedSchedule(log, name, { jobs });
  const punctual = schedule.run();
  const pause = { kind: "pause-schedule", name, mayChangeAny: true } as const;
  log.send({ ...pause, paused: true, clockAt: punctual });
  log.cluster.wait(HOUR);
  log.send({ ...pause, paused: false });
  log.send(rewindOf(schedule.stored, punctual));
  const missedAt = (punctual + 1) as UnixMillis;
  schedule.fire({ missedAt, missedCount: 1, missCause: "schedule-paused", jobIds: [] });
};

const outlastManualRun: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "by-hand", { jobs, overlap: "skip" });
  schedule.fire({ cause: "asked" });
  const instant = schedule.fire();
  assert(schedule.lastRun?.state === "waiting", "a due time waits for a manual run");
  schedule.finish();
  schedule.run({}, { cause: "waiting", instant });
};

const queueDeliveries: Scenario = (log) => {
  const flow = [step("fetch"), step("deploy", { ...after("fetch"), flowTimeoutMillis: HOUR })];
  const schedule = new RecordedSchedule(log, "hooked", { jobs: flow, webhook: HOOK });
  const { id: name, revision } = schedule.stored;
  for (const text of ["first", "second"]) {
    const delivery = {
      runId: mint(log.random),
      body: Buffer.from(text),
      cause: "webhook",
    } as const;
    log.send({ kind: "start-delivery", name, revision, ...delivery });
  }
  const { state, now } = log.cluster;
  const ready = [...state.ready(now)].filter(({ scheduled }) => scheduled?.schedule === "hooked");
  assert(ready.length === 1, "a delivery waits for the earlier one");
  schedule.finish();
};

const mailAccount: Scenario = (log) => {
  const account = { name: OWNER, uid: 1000, gid: 1000, home: "/srv", needsAdmin: false };
  const accounts = [{ ...account, principal: `user/${OWNER}` }];
  const labels = {
    ...hereLabels({ ...NO_PERMISSIONS, accounts, machine: "a" }),
    [SENDMAIL_LABEL]: "",
  };
  log.send({ kind: "register-node", node: nodeInfo(1, { featureLevel: 15, labels }) });
  const tidy = step("tidy", { ...HERE, machine: "", artifacts: [] });
  const schedule = new RecordedSchedule(log, "unwatched", { jobs: [tidy] });
  schedule.run({ tidy: [FAILED] });
  assert(schedule.health.isFailureMailed === true, "a failure without a receiver is mailed");
  schedule.run({ tidy: [FAILED] });
  schedule.run();
  resetNodes(log);
};

const obeyNeeds: Scenario = (log) => {
  const source = new RecordedSchedule(log, "ledger", { jobs });
  const name = "ledger-report";
  const report = new RecordedSchedule(log, name, { jobs, needs: ["ledger"] });
  source.run();
  const at = (report.run() - HOUR) as UnixMillis;
  assert(report.lastRun?.metNeeds?.length === 1, "a run records the run that has met its need");
  const { revision, when, timezone, startsAt } = report.stored;
  const backfillId = mint(log.random);
  const range = { from: at, to: at, total: 1, maxParallel: 1, rerun: false, obeysNeeds: true };
  const plan = { backfillId, when, timezone, startsAt, ...range, ...WHOLE_RUNS };
  log.send({ kind: "start-backfill", name, revision, plan });
  const time = { instant: at, nextAt: null, runId: mint(log.random) };
  log.send({ kind: "advance-backfill", name, backfillId, ...time, unmetNeed: "ledger" });
  const backfill = log.cluster.state.records(BACKFILL).get(name);
  assert(backfill?.state === "stopped", "a need that has failed stops a backfill");
};

export const LEVEL_15_SCHEDULES: readonly Scenario[] = [
  changeOrigin,
  pauseByClocks,
  outlastManualRun,
  queueDeliveries,
  mailAccount,
  obeyNeeds,
];

/** A schedule for each row of `former-defaults.ts`. */
export const riseToLevel15: Rise = (log) => {
  resetNodes(log);
  const everyNode = { count: 0, maxParallel: 0, items: [], only: [], allNodes: true };
  const steps = {
    "old-files": [step("dump", { artifacts: ["*.csv"] })],
    "old-cursor": [step("load", CARRY)],
    "old-poll": [step("poll", { ...POLL, ...RETRY })],
    "old-everywhere": [step("prune", { array: everyNode })],
  };
  const schedules = Object.entries(steps).map(
    ([name, jobs]) => new RecordedSchedule(log, name, { jobs }),
  );
  for (const schedule of schedules) schedule.run();
  const hooked = new RecordedSchedule(log, "old-hook", {
    jobs,
    webhook: HOOK,
    when: { kind: "none" },
  });
  return () => {
    for (const schedule of schedules) {
      const specs = schedule.stored.jobs.map(({ spec }) => decodeSpec(spec));
      const isKept = specs.every((spec) => spec.ok && spec.value.killMode === "stop");
      assert(isKept, "the rise writes the former defaults into a schedule");
      schedule.run();
    }
    assert(hooked.stored.overlap === "allow", "its deliveries still start at once");
  };
};
