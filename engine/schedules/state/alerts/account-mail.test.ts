import { expect, test } from "bun:test";
import type { JobSpec } from "../../../model/job-spec.ts";
import { SENDMAIL_LABEL } from "../../../model/notifications/account-mail.ts";
import { elementId } from "../../../state/jobs/element-id.ts";
import { receiverId } from "../../../state/notifications/failing-receiver.ts";
import { NOTIFICATION, storedContent } from "../../../state/notifications/notification.ts";
import { job, nodeInfo } from "../../../state/testing/test-cluster.ts";
import { scheduledJob, TestSchedule } from "../../../state/testing/test-schedule.ts";
import { failureReceivers } from "./named-receivers.ts";

const [ACCOUNT, HOOK, DEFAULT] = ["sendmail:n1", "https://example.com/a", "mailto:a@example.com"];
const HERE = { here: "/srv", machine: "desk" };
const LABELS = { "nl.machine": "desk", "nl.account/user/alice": "" };

const notify = (to: string, when: "failure" | "success" = "failure") => ({
  notify: [{ to, when, secret: "" }],
});

class Desk extends TestSchedule {
  constructor(steps: readonly Partial<JobSpec>[], labels: object = { [SENDMAIL_LABEL]: "" }) {
    super({ jobs: steps.map((step) => scheduledJob({ ...HERE, ...step })) });
    this.run({ kind: "register-node", node: nodeInfo(1, { labels: { ...LABELS, ...labels } }) });
  }

  get targets(): readonly unknown[] {
    const pending = [...this.state.records(NOTIFICATION).values()];
    return pending.map((one) => storedContent(one)?.target.to);
  }

  runWith(...exitCodes: readonly number[]): void {
    for (const [i, exitCode] of exitCodes.entries()) {
      this.fire(i + 1);
      this.exit(i + 1, exitCode);
    }
  }

  setDefault(): void {
    const receivers = [{ to: DEFAULT, format: "", secret: "", output: 0 }];
    this.run({ kind: "set-default-receivers", receivers, mayUseAll: false });
  }

  failToDeliver(to: string, dropped = 0): void {
    const receiver = receiverId("user/alice", { to, secret: "" });
    const failure = { owner: "user/alice", host: "", problem: "down", retryAfterMillis: 0 };
    this.run({ kind: "record-delivery", receiver, dropped, ...failure });
  }
}

test.each<[string, Partial<JobSpec>, readonly string[], readonly string[] | null]>([
  ["no receiver", {}, [ACCOUNT], ["your Unix account on desk, by email"]],
  [
    "a receiver of successes",
    notify(HOOK, "success"),
    [ACCOUNT],
    ["your Unix account on desk, by email"],
  ],
  ["a receiver", notify(HOOK), [HOOK], ["example.com"]],
  ["notify: none", notify("none"), [], null],
  ["mailto", { mailto: "ann" }, [], ["ann, if the job prints something"]],
  ["an empty MAILTO", { env: { MAILTO: "" } }, [], null],
  ["no directory", { here: "", machine: "" }, [], []],
  ["another machine", { machine: "lab" }, [], []],
])("the failure of a schedule with %s", (_, spec, targets, announced) => {
  const desk = new Desk([spec]);

  desk.runWith(1);

  expect(desk.targets).toEqual(targets);
  expect(failureReceivers(desk.state, desk.schedule)).toEqual(announced);
});

test("nothing is mailed with a default receiver, or without a sendmail", () => {
  const [withDefault, without] = [new Desk([{}]), new Desk([{}], {})];
  withDefault.setDefault();

  for (const desk of [withDefault, without]) desk.runWith(1);

  expect([withDefault.targets, without.targets]).toEqual([[DEFAULT], []]);
});

test("each series of failures is mailed once", () => {
  const desk = new Desk([{}]);

  desk.runWith(0, 1, 1, 1, 0, 1, 1);

  expect([...desk.state.records(NOTIFICATION).keys()]).toEqual(
    [2, 6].map((one) => `${job(one)}/account`),
  );
});

test.each<[string, Partial<JobSpec>, readonly string[]]>([
  ["no receiver", {}, [ACCOUNT]],
  ["a receiver", notify(HOOK), [HOOK, HOOK]],
  ["notify: none", notify("none"), []],
  ["an empty MAILTO", { env: { MAILTO: "" } }, []],
])("the rejected runs of a schedule with %s", (_, spec, targets) => {
  const desk = new Desk([spec]);

  for (const state of ["firing", "reminded"] as const) {
    const { id: name, revision } = desk.schedule;
    const changes = [{ kind: "refused", state, detail: "no secret", jobId: "" }] as const;
    const review = { name, revision, reviewedIndex: 0, changes, deadline: undefined };
    desk.run({ kind: "set-alerts", reviews: [review], seenIndex: 0 });
  }

  expect(desk.targets).toEqual(targets);
});

test("a flow that times out without an attempt is mailed once, and a cancellation is not", () => {
  const desk = new Desk(["a", "b", "c"].map((name) => ({ name, flowTimeoutMillis: 1_000 })));
  desk.fire(1);
  desk.run({ kind: "cancel-job", jobId: elementId(job(1), 0) });
  const afterCancel = desk.targets;

  desk.wait(120_000);
  desk.run({ kind: "time-out-flow", flowId: job(1) });

  expect([afterCancel, desk.targets]).toEqual([[], [ACCOUNT]]);
});

test("the default receivers get a message once, when the schedule's own has failed twice", () => {
  const desk = new Desk([notify(HOOK)]);
  desk.setDefault();
  desk.runWith(1);

  const seen = [HOOK, HOOK, HOOK, DEFAULT, DEFAULT].map((to) => {
    desk.failToDeliver(to);
    return desk.targets.length;
  });

  expect(seen).toEqual([1, 2, 2, 2, 2]);
  expect(desk.targets).toEqual([HOOK, DEFAULT]);
});

test("without default receivers, the account gets the failure that a receiver rejects", () => {
  const desk = new Desk([notify(HOOK)]);
  desk.runWith(1);

  desk.failToDeliver(HOOK, 1);

  expect(desk.targets).toEqual([HOOK, ACCOUNT]);
});
