import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { NO_NOTIFICATIONS } from "../../model/notifications/notification-settings.ts";
import { POLICIES } from "../../model/operations.ts";
import { ROLES, type Role } from "../../security/identity.ts";
import { mayCall } from "../../security/roles.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";
import { ROWS, type Row, type Rpc } from "../testing/object-rows.ts";
import { decisionOn, openChannel, type Reply } from "../testing/raw-calls.ts";
import { requestFields } from "../testing/request-fields.ts";
import { Objects, PASSWORD } from "../testing/user-objects.ts";

/**
 * The second step of `access-matrix.test.ts`: the caller may use the method, and a field of the
 * request names an object. Each caller has an admin certificate and is demoted by their user record.
 * REST and the compatible APIs translate to these same calls.
 */

/** Fields that name nothing that a user owns, wherever they appear. */
const PLAIN_FIELDS = `known_version
  command cron cursor driver entrypoint gpus image items labels message network node_id note
  on_lost overlap path placement prefer pull request_pem require result role search signal since_revision
  done_by done_from accept state
  previous_result states status stdin timezone variable when workdir artifacts devices content source target
  format here machine umask mailto kill_mode given_limits explicit reserve outputs result_format description approve verify`.split(
  /\s+/,
);

/** The same, for field names that do name an object in other places. */
const PLAIN_PATHS = [
  // Checked in personal-access.test.ts, because such a token needs a later feature level.
  /^Cluster\.RevokeJoinToken token_id$/,
  /(^|[. ])spec\.(name|user)$/,
  /[. ]jobs\.name$/,
  /^History\.Get(History|Timeline) name$/,
  /^(Jobs\.ListJobs|Flows\.ListFlows|Flows\.SubmitFlow) name$/,
  // Only the plain form is accepted, which is the caller's own: `whole-environment.test.ts`.
  /spec\.caller_env$/,
  // A filter on a field of the summary, like the name.
  /^Jobs\.ListJobs schedule$/,
  // Shared by all users on purpose: a key is a lock across the cluster.
  /spec\.concurrency\.key$/,
  // Another user's upload is answered like a missing one: `cmd/uploads/changed-files.test.ts`.
  /^Jobs\.PutUpload patch\.base$/,
  // Membership decides, not a role: `team-model.test.ts`.
  /^Access\.UseTeam team$/,
  // A date, or a receiver. For `secret:NAME`: `engine/api/notifications/receivers.test.ts`.
  /[. ]to$/,
  // Named resources and nodes have no owner.
  /^Shares\.SetResource /,
  /^Cluster\.ListMembers former_node_id$/,
  // Dates, and an id that is compared only with the last backfill of the same schedule.
  /^Schedules\.BackfillSchedule (from|backfill_id)$/,
  // The name of a file, which the server only stores.
  /^Schedules\.PutSchedule origin$/,
  // The owner gives that team something, and reaches nothing of it: `access-matrix-sharing.test.ts`.
  /^Schedules\.PutSchedule schedule\.team$/,
  // Dates, and names that only skip a check.
  /^Schedules\.PutSchedule (schedule\.triggers\.except|(planned|revised)\.names)$/,
  /^Schedules\.(GetRun date|SetScheduleTimes except)$/,
  // Only the start of their intervals is read, which every user can list.
  /^Schedules\.PutSchedule together\.names$/,
  // A filter of a list that every user can read.
  /^Jobs\.ListJobs owner$/,
  // The filters of `Jobs.ListJobs`, and parts of the run that a word names.
  /^Selection\.SelectJobs (date|default_states|filter\.(name|owner|schedule)|one_job\.(step|reads))$/,
  // A label of the caller's own resource: projects of different users are unrelated.
  /^(Schedules\.PutSchedule schedule\.|Templates\.PutTemplate )project$/,
  // Steps of the flow or schedule that another field names.
  /[. ](from_steps?|only_step)$/,
  // A value for the jobs' variables: the flow is no run of a schedule with that name.
  /^Flows\.SubmitFlow scheduled\.schedule$/,
  // Only within the job that `job_id` names.
  /^Programs\.Exchange program_id$/,
  // They give something to a user, and reach nothing of theirs.
  /^(Shares\.SetQuota user|Secrets\.SetSecret users)$/,
];

const operationOf = ({ path }: Rpc): string => path.replace("/nl.v1.", "").replace("/", ".");

test("every text field that a user without the admin role can send has a row, or names no object", () => {
  const fields = requestFields();
  const all = Object.entries(POLICIES)
    .filter(([, { roles }]) => roles.operator ?? roles.submitter ?? roles.viewer)
    .flatMap(([operation]) =>
      (fields.get(operation) ?? ["?"]).map((path) => `${operation} ${path}`),
    );
  const rows = ROWS.map(({ rpc, field }) => `${operationOf(rpc)} ${field}`);
  const isPlain = (field: string): boolean =>
    PLAIN_FIELDS.includes(field.split(/[. ]/).at(-1) ?? "") ||
    PLAIN_PATHS.some((pattern) => pattern.test(field));

  expect(all.filter((field) => !rows.includes(field) && !isPlain(field))).toEqual([]);
  expect(rows.filter((field) => !all.includes(field))).toEqual([]);
});

/** For a submitter, the owner of an object decides the most. */
const STANDINGS: (Role | "disabled")[] = runsTier("ci") ? [...ROLES, "disabled"] : ["submitter"];

describe("the objects that a request names", () => {
  let cluster: LiveCluster;
  let root: GrpcClient;

  beforeAll(async () => {
    const notifications = { ...NO_NOTIFICATIONS, command: "true" };
    cluster = await LiveCluster.start(1, { node: { notifications } });
    root = await cluster.client({ user: "root" });
    await cluster.leader(root);
  });
  afterAll(() => cluster.stop());

  const objectsOf = async (user: string, role: Role) =>
    new Objects(user, await cluster.client({ user, role }), root);

  /** The requests are prepared while the caller is an administrator, and sent after the change. */
  async function answersTo(standing: Role | "disabled", target: "own" | "other") {
    const user = `${standing}-${target}`;
    const mine = await objectsOf(user, "admin");
    const named = target === "own" ? mine : await objectsOf(`victim-of-${standing}`, "submitter");
    const requests = await Promise.all(ROWS.map((row) => row.request(named, mine)));
    const channel = await openChannel(cluster, user);
    const change = standing === "disabled" ? { role: "", disabled: true } : { role: standing };
    value(await root.setUser({ name: user, ...change }));
    const answers = await Promise.all(
      ROWS.map(async (row, i) => ({
        row,
        ...(await decisionOn(channel, row.rpc, requests[i] ?? {})),
      })),
    );
    channel.close();
    // A debug job idles until it is cancelled, and would keep a slot from later tests.
    for (const [i, { row, code }] of answers.entries()) {
      if (row.rpc !== JobsService.debugJob || code !== "") continue;
      value(await root.cancelJob((requests[i] as { readonly newJobId: string }).newJobId));
    }
    return answers;
  }

  const roles = STANDINGS.filter((standing) => standing !== "disabled");

  test.each(roles)("a user who is now %s names another user's objects", async (role) => {
    const answers = await answersTo(role, "other");

    const may = ({ others }: Row) => others !== "nobody" && !isWeaker(role, others);
    const maySee = ({ rpc }: Row) => !isWeaker(role, isTemplate(rpc) ? "submitter" : "operator");
    const leaks = answers.filter(({ row, body }) => !maySee(row) && body.includes(PASSWORD));
    expect(wrongIn(answers, may)).toEqual([]);
    expect(leaks.map(({ row }) => row.rpc.path)).toEqual([]);
    const probe = answers.find(({ row }) => row.rpc === JobsService.putUpload);
    expect(probe?.body).not.toContain('"complete":true');
  });

  test.each(STANDINGS)("a user who is now %s names their own objects", async (role) => {
    const answers = await answersTo(role, "own");

    const pathOf = ({ rpc, field }: Row) => (field === "method" ? JobsService.cancelJob : rpc).path;
    const may = (row: Row) =>
      role !== "disabled" && mayCall({ kind: "user", name: "", role }, pathOf(row));
    expect(wrongIn(answers, may)).toEqual([]);
  });
});

const isWeaker = (role: Role, than: Role): boolean => ROLES.indexOf(role) > ROLES.indexOf(than);

const isTemplate = (rpc: Rpc): boolean => Object.values<Rpc>(TemplatesService).includes(rpc);

const DENIED = ["forbidden", "job_conflict"];
/** The object was reached, and has finished. Any other error means that the row tests nothing. */
const ALLOWED = ["", "wrong_state", "already_over"];

const wrongIn = (answers: readonly (Reply & { row: Row })[], may: (row: Row) => boolean) =>
  answers
    .filter(({ row, code }) => !(may(row) ? ALLOWED : DENIED).includes(code))
    .map(({ row, code, body }) => `${row.rpc.path} ${row.field}: ${code ? body : "allowed"}`);
