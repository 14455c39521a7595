import { assert } from "../../../../engine/lib/assert.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import { CREDENTIAL } from "../../../../engine/state/access/credential.ts";
import { node } from "../../../../engine/state/testing/test-cluster.ts";
import { FAILED, HERE, RETRY } from "./recorded-schedule.ts";
import { DAY, HOUR, RUNNING, resetNodes, runAttempt, type Scenario, submit } from "./scenario.ts";

const removeUser: Scenario = ({ cluster, send }) => {
  const expiresAt = (cluster.now + 300 * DAY) as UnixMillis;
  const token = { user: "ivy", role: "operator", note: "", expiresAt } as const;
  send({ kind: "add-credential", credentialId: "token/ivy", ...token });
  send({ kind: "remove-user", name: "ivy" });
  const credential = cluster.state.records(CREDENTIAL).get("token/ivy");
  assert(credential?.revoked === true, "the removal of a user revokes her credentials");
  send({ kind: "remove-user", name: "ivy" });
  send({ kind: "add-credential", credentialId: "token/ivy-again", ...token });
};

const interruptJobs: Scenario = (log) => {
  const nodeId = node(2);
  const here = { ...HERE, machine: "a", artifacts: [] };
  const jobs = [submit(log, here), submit(log, { ...here, isOnLostExplicit: true })];
  const attemptIds = jobs.map((job) => runAttempt(log, job, { ...RUNNING, nodeId }).id);
  log.send({ kind: "mark-node", nodeId, liveness: "lost" });
  log.send({ kind: "lose-attempts", nodeId, attemptIds });
  const states = jobs.map(({ id }) => log.cluster.state.jobs.get(id)?.state);
  assert(states.join() === "failed,pending", "a job without a sandbox starts again only if it may");
  resetNodes(log);
};

const overruleSuccess: Scenario = (log) => {
  const job = submit(log, RETRY);
  runAttempt(log, job, { exitCode: 1, isOverruled: true });
  assert(log.cluster.state.jobs.get(job.id)?.state === "failed", "nl's own verdict is not retried");
};

const useNewJobFields: Scenario = (log) => {
  const here = { ...HERE, artifacts: [], callerEnv: "c2VhbGVk", lacksInput: true };
  const job = submit(log, { ...here, killMode: "stop" });
  runAttempt(log, job, FAILED);
  log.send({ kind: "drop-dead-letters", jobIds: [job.id], isAcknowledged: true });
  log.send({ kind: "collect-jobs", jobIds: [job.id], rule: "room", tombstonesMax: 50 });
};

const failUnsuited: Scenario = (log) => {
  const { id: jobId } = submit(log, {});
  log.send({ kind: "fail-unsuited", jobId, detail: "n3 has no Docker" });
  log.send({ kind: "fail-unsuited", jobId, detail: "n3 has no Docker" });
};

const changeSettings: Scenario = (log) => {
  const { cluster, send } = log;
  send({ kind: "confirm-budget", bytes: 2 ** 27 });
  send({ kind: "confirm-budget", bytes: 2 ** 27 });
  send({ kind: "retire-key", id: "ab12", sealed: "c2VhbGVk", sealedBy: "cd34" });
  send({ kind: "force-feature-level", featureLevel: 14, trustedSince: 1 });
  for (const timezone of ["Europe/Berlin", ""]) send({ kind: "set-job-defaults", timezone });
  send({ kind: "pause-cluster", message: "new rack" });
  send({ kind: "resume-cluster", clockAt: cluster.now - HOUR });
  const drain = { nodeId: node(3), deadlineMillis: HOUR, isDefaultDeadline: true };
  send({ kind: "drain-node", ...drain, message: "" });
  resetNodes(log);
};

export const LEVEL_15_CLUSTER: readonly Scenario[] = [
  removeUser,
  interruptJobs,
  overruleSuccess,
  useNewJobFields,
  failUnsuited,
  changeSettings,
];
