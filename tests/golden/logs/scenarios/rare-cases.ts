import { LIMITS } from "../../../../engine/model/limits.ts";
import { node } from "../../../../engine/state/testing/test-cluster.ts";
import { rerunFlowTwice } from "../random-level-8-commands.ts";
import { shareMachine } from "./level-11-nodes.ts";
import { addAdminToken } from "./level-14-cluster.ts";
import { after, CARRY, FAILED, PAIR, RETRY, RecordedSchedule, step } from "./recorded-schedule.ts";
import {
  assign,
  HOUR,
  OWNER,
  RUNNING,
  resetNodes,
  runAttempt,
  type Scenario,
  submit,
} from "./scenario.ts";

/** Leaves the first node ready for the jobs of the next scenarios. */
const changeDrain: Scenario = ({ send }) => {
  const nodeId = node(1);
  send({ kind: "resume-cluster" });
  send({ kind: "mark-node", nodeId, liveness: "alive" });
  for (const change of [
    { noDeadline: true },
    { keepMessage: true },
    { keepDeadline: true },
  ] as const) {
    send({ kind: "drain-node", nodeId, deadlineMillis: HOUR, message: "new fan", ...change });
  }
  send({ kind: "undrain-node", nodeId });
};

const replaceRun: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "replaced", { overlap: "replace" });
  schedule.fire();
  const jobs = schedule.stored.running.flatMap((id) => log.cluster.state.jobs.get(id) ?? []);
  for (const job of jobs) assign(log, job);
  schedule.fire({ cause: "asked" });
};

/** The backoff keeps the first rerun unfinished. */
const rerunTwice: Scenario = (log) => {
  const retries = { ...RETRY.retries, backoffMillis: HOUR };
  const jobs = [step("build"), step("deploy", { ...after("build"), retries })];
  const schedule = new RecordedSchedule(log, "tried", { jobs });
  schedule.run();
  schedule.rerun({}, { onlyStep: "build", trial: { run: undefined } });
  schedule.rerun({ deploy: [FAILED] }, { onlyStep: "deploy" });
  const second = rerunFlowTwice(log.random, log.cluster);
  if (second !== null) log.send(second);
};

const loseAttempt: Scenario = (log) => {
  const nodeId = node(2);
  const { id } = runAttempt(log, submit(log, { lostAfterMillis: HOUR }), { ...RUNNING, nodeId });
  log.send({ kind: "mark-node", nodeId, liveness: "lost" });
  log.send({ kind: "lose-attempts", nodeId, attemptIds: [id] });
};

const changeDefaults: Scenario = ({ send }) => {
  for (const lostAfterMillis of [HOUR, 0]) send({ kind: "set-job-defaults", lostAfterMillis });
};

const revokeToken: Scenario = ({ send }) => {
  const terms = { role: "worker", lifetimeMillis: HOUR, uses: 1 } as const;
  send({ kind: "create-join-token", tokenId: "revoked", secretHash: "ab12", ...terms });
  send({ kind: "revoke-join-token", tokenId: "revoked" });
};

const expireHistory: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "expired", { jobs: [step("extract", CARRY)] });
  schedule.fire();
  const jobIds = schedule.stored.running;
  schedule.finish();
  log.send({ kind: "pause-schedule", name: "expired", paused: true, mayChangeAny: true });
  schedule.remove();
  log.send({ kind: "collect-jobs", jobIds, rule: "request" });
  log.cluster.wait(LIMITS.removedScheduleMillis);
  log.send({ kind: "maintain-runs" });
};

/** The last state needs every record kind, and the random commands soon delete these. */
export const leaveRecords: Scenario = (log) => {
  const { send } = log;
  resetNodes(log);
  shareMachine(log);
  send({ kind: "put-template", name: "kept", definition: "run: date" });
  send({ kind: "set-node-receiver", to: "command", format: "", secret: "" });
  const changes = [{ node: "", amount: 1 }];
  send({ kind: "set-resource", name: "dongle", changes, replace: true, project: "lab" });
  assign(log, submit(log, { reserve: ["dongle=1"] }));
  submit(log, { array: { ...PAIR.array, itemsHash: "b".repeat(64) } });
  send({ kind: "set-quota", user: "kit", running: 2, jobs: 0, share: 0 });
  send({ kind: "revoke-credential", ...addAdminToken(log, "hal", 3_000), trustedSince: 1 });
  const receiver = { receiver: "kept", owner: `user/${OWNER}`, host: "chat.example" };
  send({
    kind: "record-delivery",
    ...receiver,
    problem: "HTTP 503",
    retryAfterMillis: 0,
    dropped: 0,
  });
};

/** The cases of earlier levels that would take thousands of random commands. */
export const RARE_CASES: readonly Scenario[] = [
  changeDrain,
  resetNodes,
  replaceRun,
  rerunTwice,
  loseAttempt,
  resetNodes,
  changeDefaults,
  revokeToken,
  expireHistory,
  leaveRecords,
];
