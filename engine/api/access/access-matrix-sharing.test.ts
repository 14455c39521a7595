import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { join } from "node:path";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { JobsService, ReadOutputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { PutScheduleRequest, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { until } from "../../../tests/cluster/harness/until.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NO_NOTIFICATIONS } from "../../model/notifications/notification-settings.ts";
import { POLICIES } from "../../model/operations.ts";
import { SHARED_OPERATIONS } from "../../model/users/shared-operations.ts";
import type { ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import type { Role } from "../../security/identity.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";
import { ROWS, type Row, type Rpc } from "../testing/object-rows.ts";
import { call, decisionOn, openChannel } from "../testing/raw-calls.ts";
import { type Field, requestMessages } from "../testing/request-fields.ts";
import { Objects, PASSWORD, PRIVATE_SPEC, scheduleOf } from "../testing/user-objects.ts";

/**
 * Sends each request of `ROWS` as a member of a schedule's team and as a stranger with the same
 * role. `access-matrix-objects.test.ts` requires a row for every field that can name an object, so
 * a new operation is covered here too. `sharing-model.test.ts` checks what a member's calls start.
 */

/** Each field of the calls that members may make: `choice` is theirs, and `owner` is denied. */
const FIELDS: Readonly<Record<string, { readonly choice: string; readonly owner?: string }>> = {
  "Jobs.ReadOutput": { choice: "*" },
  "Jobs.ReadArtifacts": { choice: "*" },
  "Jobs.CancelJob": { choice: "job_id" },
  "Jobs.RerunJob": {
    choice: "job_id new_job_id only_failed current original dry_run client_level",
    owner: "spec",
  },
  "Flows.RerunFlow": {
    choice: "flow new_flow_id only_failed from_steps only_step current original dry_run",
    owner: "jobs description",
  },
  // `rejectValues` denies every other field, whatever its name.
  "Schedules.RunSchedule": { choice: "name job_id", owner: "*" },
  "Schedules.PauseSchedule": { choice: "name paused until no_catch_up" },
  "Schedules.SetScheduleTimes": { choice: "name cron every_millis at timezone except dry_run" },
  "Schedules.BackfillSchedule": {
    choice: "name backfill_id from to max_parallel rerun dry_run from_step only_step ignore_needs",
  },
  "Schedules.CancelBackfill": { choice: "name" },
  "Schedules.CancelWaitingRun": { choice: "name instant" },
};

test("every field of a call that members may make is known to be their choice, or denied", () => {
  const messages = requestMessages();
  const names = ({ name, fields }: Field): readonly string[] =>
    name === "options" ? fields.flatMap(names) : [name];

  const unknown = Object.entries(FIELDS).flatMap(([operation, { choice, owner = "" }]) => {
    const known = `${choice} ${owner}`.split(" ");
    return (messages.get(operation)?.flatMap(names) ?? ["?"])
      .filter((name) => !known.includes("*") && !known.includes(name))
      .map((name) => `${operation} ${name}`);
  });

  expect(unknown).toEqual([]);
  expect([...SHARED_OPERATIONS.keys()].sort()).toEqual(Object.keys(FIELDS).sort());
});

/** Its jobs and flows are runs of schedules, which are shared with `team`. */
class Runs extends Objects {
  readonly #client: GrpcClient;
  readonly #team: string | undefined;

  constructor(client: GrpcClient, team: string | undefined, user = "ann") {
    super(user, client, root);
    this.#client = client;
    this.#team = team;
  }

  override async job(change: Partial<JobSpec> = {}): Promise<string> {
    const id = await this.#run([{ name: "a", spec: { ...PRIVATE_SPEC, ...change } }]);
    value(await this.#client.waitJob(id, AbortSignal.timeout(50_000)));
    return id;
  }

  override flow(): Promise<string> {
    return this.#run(["a", "b"].map((name) => ({ name, spec: PRIVATE_SPEC })));
  }

  override async schedule(jobs?: ScheduleDefinition["jobs"]): Promise<string> {
    const name = newJobId();
    const fields = { team: this.#team, overlap: "allow", ...(jobs && { jobs }) } as const;
    value(await this.#client.putSchedule({ ...scheduleOf(name), ...fields }, false));
    return name;
  }

  async #run(jobs: ScheduleDefinition["jobs"]): Promise<string> {
    const id = newJobId();
    value(await this.#client.runSchedule(await this.schedule(jobs), id));
    return id;
  }
}

let cluster: LiveCluster;
let root: GrpcClient;
let ann: GrpcClient;

const ROLES: Role[] = ["submitter"];
if (runsTier("ci")) ROLES.push("viewer");
if (runsTier("release")) ROLES.push("operator");

beforeAll(async () => {
  const notifications = { ...NO_NOTIFICATIONS, command: "true" };
  // Members call a follower, which authorizes them before the leader does.
  cluster = await LiveCluster.start(runsTier("ci") ? 2 : 1, { node: { notifications } });
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
  ann = await cluster.client({ user: "ann", role: "submitter" });
  value(await root.setTeam("data", ["bea", "cy", ...ROLES.map((role) => `member-${role}`)]));
});
afterAll(() => cluster.stop());

const operationOf = ({ path }: Rpc): string => path.replace("/nl.v1.", "").replace("/", ".");

/** The rows that name a job, flow or schedule as the object of their call. */
const NAMING_ROWS = ROWS.filter(({ field }) => !/spec\.(upload|secrets|notify|array)/.test(field));

const DENIED = ["forbidden", "job_conflict"];
/** Any other error, such as an invalid request, says nothing about access. */
const DECISIONS = [...DENIED, "", "wrong_state", "already_over"];

async function answersTo(user: string, role: Role, team: string | undefined) {
  // One owner would reach the limit of schedules.
  const owner = `owner-${newJobId()}`;
  const named = new Runs(await cluster.client({ user: owner, role: "submitter" }), team, owner);
  value(await root.setUser({ name: user, role: "admin" }));
  const mine = new Objects(user, await cluster.client({ user }), root);
  const requests = await Promise.all(NAMING_ROWS.map((row) => row.request(named, mine)));
  value(await root.setUser({ name: user, role }));
  const channel = await openChannel(cluster, user);
  const answers = await Promise.all(
    NAMING_ROWS.map((row, i) => decisionOn(channel, row.rpc, requests[i] ?? {})),
  );
  channel.close();
  expect(answers.filter(({ code }) => !DECISIONS.includes(code))).toEqual([]);
  return answers.map(({ code, body }, i) => ({
    row: NAMING_ROWS[i] as Row,
    isDenied: DENIED.includes(code),
    hasValues: body.includes(PASSWORD),
  }));
}

test.each(ROLES)(
  "team gives a %s only the listed calls, and only on its schedule",
  async (role) => {
    const stranger = await answersTo(`stranger-${role}`, role, "data");
    const elsewhere = await answersTo(`member-${role}`, role, undefined);
    const member = await answersTo(`member-${role}`, role, "data");

    const isGranted = ({ rpc, field, others }: Row): boolean => {
      const operation = field === "method" ? "Jobs.CancelJob" : operationOf(rpc);
      const mayCall = role !== "viewer" || /^Jobs\.Read/.test(operation);
      const isOwnersOnly = others !== "operator" && rpc !== SchedulesService.setScheduleTimes;
      return operation in FIELDS && !isOwnersOnly && mayCall;
    };
    const denied = (answers: typeof member): readonly string[] =>
      answers.flatMap(({ row, isDenied }) => (isDenied ? `${row.rpc.path} ${row.field}` : []));
    expect(elsewhere).toEqual(stranger);
    expect(denied(member)).toEqual(denied(stranger.filter(({ row }) => !isGranted(row))));
    for (const rpc of [JobsService.getJob, SchedulesService.getSchedule]) {
      expect(member.find(({ row }) => row.rpc === rpc)?.hasValues).toBe(true);
    }
  },
);

test("no list shows a member the values of the owner's other work", async () => {
  const other = { env: { OTHER: "other-work" } };
  await new Runs(ann, "data").job();
  await new Runs(ann, undefined).job(other);
  await new Objects("ann", ann, root).job(other);
  value(await root.setUser({ name: "bea", role: "submitter" }));
  const channel = await openChannel(cluster, "bea");
  const bytes = (sent: unknown): Buffer => (Buffer.isBuffer(sent) ? sent : Buffer.alloc(0));
  const reads = Object.entries(POLICIES)
    .filter(([, { roles, retry }]) => roles.submitter && retry === "safe")
    .map(
      ([name]): Rpc => ({
        ...JobsService.listJobs,
        path: `/nl.v1.${name.replace(".", "/")}`,
        requestSerialize: bytes,
        responseDeserialize: (response) => response.toString("latin1"),
      }),
    );

  const bodies = (await Promise.all(reads.map((rpc) => call(channel, rpc, {})))).map(
    (one) => one.body,
  );
  channel.close();

  expect(bodies.join()).toContain("OTHER");
  expect(bodies.join()).not.toContain("other-work");
});

test("the changes of a shared run name nothing of a job that is not shared", async () => {
  const name = newJobId();
  const before = await new Objects("ann", ann, root).job({ name, env: { PRIVATE_NAME: "x" } });
  const failed = await new Runs(ann, "data").job({ name, command: ["exit", "1"] });
  const changesFor = async (client: GrpcClient): Promise<string> =>
    JSON.stringify(
      value(await client.call(HistoryService.getChanges, { flow: "", jobIds: [failed] })),
    );

  const seen = await changesFor(await cluster.client({ user: "cy", role: "viewer" }));

  expect(await changesFor(ann)).toContain("PRIVATE_NAME");
  expect(seen).toContain(before);
  expect(seen).not.toContain("PRIVATE_NAME");
});

test.each<[string, (schedule: ScheduleDefinition) => Promise<unknown>]>([
  ["the field is removed", (one) => ann.putSchedule({ ...one, team: undefined }, false)],
  ["the schedule is removed", ({ name }) => ann.removeSchedule(name)],
  ["the member is removed", ({ name }) => root.setTeam(name, ["bea"])],
])("a member's open stream ends when %s", async (_, change) => {
  const [name, jobId] = [newJobId(), newJobId()];
  const schedule = { ...scheduleOf(name, specOf("hold")), team: name };
  value(await root.setTeam(name, ["cy"]));
  value(await ann.putSchedule(schedule, false));
  value(await ann.runSchedule(name, jobId));
  value(await root.setUser({ name: "cy", role: "viewer" }));
  const channel = await openChannel(cluster, "cy");
  const { path, requestSerialize, responseDeserialize } = JobsService.readOutput;
  const request = ReadOutputRequest.fromPartial({ jobId, follow: true });
  const stream = channel.makeServerStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    request,
  );
  await once(stream, "data");
  const ended = once(stream, "error");

  await change(schedule);

  expect(String(await ended)).toContain("permission denied");
  channel.close();
  value(await ann.cancelJob(jobId));
});

test("only the owner sets the team, and a take-over by a program without a client level drops it", async () => {
  const name = await new Runs(ann, "data").schedule();
  const stored = { ...scheduleOf(name), overlap: "allow" } as const;
  const request = PutScheduleRequest.fromPartial({ schedule: scheduleToMessage(stored) });

  const changed = await root.putSchedule({ ...stored, team: "web" }, false);
  const removed = await root.putSchedule(stored, false);
  value(await root.call(SchedulesService.putSchedule, { ...request, takeOver: true }));

  for (const one of [changed, removed]) expect(one).toMatchObject({ error: { code: "forbidden" } });
  expect(value(await root.getSchedule(name)).schedule?.definition?.team).toBeUndefined();
});

test.each(["submitter", "operator"] as const)(
  "every server audits the %s who reruns",
  async (role) => {
    const user = role === "operator" ? "olga" : "bea";
    const client = await cluster.client({ user, role });
    const request = { jobId: await new Runs(ann, "data").job(), newJobId: newJobId() };

    value(await client.rerunJob({ ...request, spec: null, onlyFailed: false }));

    for (const { id } of cluster.nodes) {
      const path = join(cluster.directoryOf(id), "audit", "applied.jsonl");
      const line = await until(
        "the entry is audited",
        async () =>
          (await Bun.file(path).text()).split("\n").find((one) => one.includes(request.newJobId)) ??
          null,
      );
      expect(line).toContain(`"by":"user/${user}","as":"user/ann"`);
    }
  },
);

test("a member cannot set the carried value, and sees only those of shared runs", async () => {
  const spec = { ...PRIVATE_SPEC, carry: true, result: "out.json" };
  const schedule = scheduleOf(newJobId(), spec);
  const { name } = schedule;
  const run = (client: GrpcClient, previousResult: string) =>
    client.call(SchedulesService.runSchedule, {
      name,
      jobId: newJobId(),
      parameters: {},
      previousResult,
    });
  const bea = await cluster.client({ user: "bea", role: "submitter" });
  value(await ann.putSchedule(schedule, false));
  const [first = ""] = value(await run(ann, "111111")).jobIds;
  value(await ann.waitJob(first, AbortSignal.timeout(50_000)));
  value(await ann.removeSchedule(name));
  const { effects } = value(await ann.putSchedule({ ...schedule, team: "data" }, false));
  value(await run(ann, "222222"));

  const set = await run(bea, "333333");

  const seenBy = async (client: GrpcClient) =>
    value(await client.getSchedule(name)).schedule?.history.map((one) => one.previousResult);
  expect(set).toMatchObject({ error: { code: "forbidden" } });
  expect(await seenBy(ann)).toEqual(["111111", "222222"]);
  expect(await seenBy(bea)).toEqual([undefined, "222222"]);
  expect(effects.map(({ message }) => message).join()).toContain("not those of its earlier runs");
});

test("an edit by a program without a client level keeps the team", async () => {
  const name = await new Runs(ann, "data").schedule();
  const schedule = scheduleToMessage({ ...scheduleOf(name), timezone: "Asia/Tokyo" });
  const request = PutScheduleRequest.fromPartial({ schedule });

  value(await ann.call(SchedulesService.putSchedule, request));

  expect(value(await ann.getSchedule(name)).schedule?.definition?.team).toBe("data");
});
