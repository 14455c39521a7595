import { node } from "../../../../engine/state/testing/test-cluster.ts";
import { rerunFlowTwice } from "../random-level-8-commands.ts";
import { after, FAILED, RETRY, RecordedSchedule, step } from "./recorded-schedule.ts";
import { assign, HOUR, OWNER, type Scenario, submit } from "./scenario.ts";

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

/** The last state needs every record kind, and the random commands soon delete these. */
export const leaveRecords: Scenario = (log) => {
  const { send } = log;
  send({ kind: "put-template", name: "kept", definition: "run: date" });
  send({ kind: "set-node-receiver", to: "command", format: "", secret: "" });
  send({ kind: "set-resource", name: "dongle", changes: [{ node: "", amount: 1 }], replace: true });
  assign(log, submit(log, { reserve: ["dongle=1"] }));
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
export const RARE_CASES: readonly Scenario[] = [changeDrain, replaceRun, rerunTwice, leaveRecords];
