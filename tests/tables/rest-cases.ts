import { zoneRules } from "../../engine/lib/time/zone-rules.ts";
import { DATES, type History } from "./add-history.ts";

/**
 * A request, and the parameters that each change its result. `name=value` belongs to the query,
 * and `Name: value` is a header. Each field of an object belongs to the body. `NEXT` is the cursor
 * after the first row.
 */
export type RestCase = {
  readonly line: string;
  readonly body?: object;
  readonly headers?: object;
  readonly changes: readonly (string | object)[];
  /** The API gets another request. The effect needs data that this cluster lacks. */
  readonly sends?: readonly (string | object)[];
};

const KEY = "Idempotency-Key: other";
const DATE = `date=${DATES[0]}`;
const DEFINITIONS = { current: true, original: true };
const OWN_ID = "0123456789ab";

const of = (line: string, ...changes: RestCase["changes"]): RestCase => ({ line, changes });

export const restCases = (
  old: History,
  recent: History,
  invitation: string,
): readonly RestCase[] => [
  ...jobCases(old, recent),
  ...runCases(old),
  ...reportCases(old, recent),
  ...clusterCases(invitation),
];

function jobCases(old: History, recent: History): readonly RestCase[] {
  const filters = ["state=failed", "node=n1", "name=old-*", "owner=ann", "label=of=old"];
  const times = ["since", "until"].map((name) => `${name}=${recent.since}`);
  return [
    { line: "POST /v1/jobs", body: { command: ["true"] }, changes: ["interactive=1", KEY] },
    { ...of("GET /v1/jobs", ...filters, ...times, `at=${old.since}`), sends: ["stale=1"] },
    of("GET /v1/jobs", "command=echo", `flow=${old.flow}`, `array=${old.array}`, "deadLetters=1"),
    of("GET /v1/jobs", "latestRuns=1", "limit=1", "cursor=NEXT"),
    { ...of(`GET /v1/jobs/${old.failed}`), sends: ["stale=1"] },
    of("GET /v1/queue", "limit=1", "cursor=NEXT"),
    of(`GET /v1/jobs/${old.array}/elements`, "since=1", "Last-Event-ID: 1"),
    of(`GET /v1/jobs/${old.completed}/output`, "stream=stderr", "tail=2"),
    {
      ...of(`GET /v1/jobs/${old.completed}/output`, "since=1.2", "Last-Event-ID: 1.2"),
      headers: { accept: "text/event-stream" },
    },
    { ...of(`GET /v1/jobs/${old.completed}/output`), sends: ["follow=1", "attempt=1"] },
    { ...of(`GET /v1/jobs/${old.completed}/artifacts`), sends: ["attempt=2"] },
    {
      ...of(`GET /v1/jobs/${old.completed}/artifacts/r.json`, "Range: bytes=1-"),
      sends: ["attempt=2"],
    },
    of(`GET /v1/jobs/${old.array}/artifacts`, "partial=1"),
    of(`GET /v1/jobs/${old.array}/result`, "partial=1"),
    of(`POST /v1/jobs/${old.array}/rerun`, KEY, { id: OWN_ID, env: { A: "b" }, maxParallel: 1 }),
    {
      ...of(`POST /v1/jobs/${old.array}/rerun`),
      sends: [{ onlyFailed: true, upload: "0".repeat(64), ...DEFINITIONS }],
    },
    of(`POST /v1/jobs/${old.running}/signal`, { signal: "USR2" }),
    {
      ...of(`POST /v1/jobs/${old.running}/exec`, { command: ["b"], input: "c" }),
      body: { command: ["a"] },
    },
    of(`GET /v1/selection?word=${old.schedule}`, `word=${old.flow}`, DATE, "name=first"),
    { ...of(`GET /v1/selection?word=${old.schedule}`, "state=failed"), sends: ["cursor=1"] },
    of(`GET /v1/selection/actions?ids=${old.failed}`, `ids=${old.running}`),
  ];
}

function runCases({ schedule, flow }: History): readonly RestCase[] {
  const steps = (verb: string, path: string) => ({
    line: `${verb} /v1/jobs/${schedule}${path}?step=second`,
    changes: [DATE, "step=first"],
  });
  const sending = ({ line, changes }: RestCase): RestCase => ({
    line,
    changes: [],
    sends: changes,
  });
  const path = `/v1/schedules/${schedule}`;
  const job = { command: ["true"], driver: "auto" };
  const yearly = { cron: "@yearly", timezone: "UTC" };
  return [
    ...["", "/wait", "/explain"].map((suffix) => steps("GET", suffix)),
    ...["/output", "/artifacts", "/artifacts/r.json", "/result"].map((suffix) =>
      sending(steps("GET", suffix)),
    ),
    ...["/cancel", "/rerun"].map((suffix) => steps("POST", suffix)),
    {
      line: "POST /v1/flows",
      body: {
        name: "old-flow",
        parameters: [{ name: "size", default: "1" }],
        jobs: { first: { command: ["echo", "$\u007Bsize}"] }, other: job },
      },
      changes: [KEY, "only-step=other", "size=2", `scheduled-date=${DATES[0]}`],
    },
    {
      line: "POST /v1/flows?schedule-name=a",
      body: { schedules: { a: { ...yearly, ...job }, b: { ...yearly, ...job } } },
      changes: ["schedule-name=b"],
    },
    { ...of("GET /v1/flows", "name=old-flow"), sends: [`cursor=${flow}`] },
    of(`GET /v1/flows/${schedule}`, DATE),
    of(`POST /v1/flows/${schedule}/cancel`, DATE),
    { ...of(`POST /v1/flows/${schedule}/rerun`, DATE, KEY, { id: OWN_ID }), sends: [DEFINITIONS] },
    of(`POST /v1/flows/${flow}/rerun`, { onlyFailed: true, fromStep: "second", onlyStep: "first" }),
    of(`POST /v1/flows/${flow}/rerun`, { dryRun: true, definition: { jobs: { first: job } } }),
    of(`GET ${path}`, "next=1", "history=1", `before=${DATES[1]}`),
    {
      line: `POST ${path}`,
      body: { ...yearly, ...job },
      changes: ["dryRun=1"],
      sends: ["takeOver=1"],
    },
    of(`POST ${path}/resume`, "noCatchUp=1"),
    of(`POST ${path}/run`, KEY, { parameters: { size: "2" } }),
    { ...of(`POST ${path}/run`), sends: [{ previousResult: "1", unsetPreviousResult: true }] },
    {
      line: `POST ${path}/backfill`,
      body: { from: DATES[0], to: DATES[1] },
      changes: [
        KEY,
        { from: DATES[1], to: DATES[0], maxParallel: 2, dryRun: true },
        { fromStep: "second", onlyStep: "first" },
      ],
      sends: [{ rerun: true, ignoreNeeds: true }],
    },
    of("POST /v1/templates/sized/jobs", KEY, "size=2"),
  ];
}

function reportCases(old: History, recent: History): readonly RestCase[] {
  const [since, until] = [`since=${recent.since}`, `until=${recent.since}`];
  return [
    of("GET /v1/history", "name=old-*", since, until, "limit=1"),
    { ...of(`GET /v1/changes?job=${old.failed}`), sends: [`job=${recent.failed}`] },
    { ...of(`GET /v1/changes?flow=${old.flow}`), sends: [`flow=${recent.flow}`] },
    of("GET /v1/timeline", `flow=${old.flow}`, since, until, "name=old-*", "node=n1", "limit=1"),
    of("GET /v1/timeline", "foldArrays=1", "buckets=2"),
    of("GET /v1/overview", since, "limit=1", "buckets=2"),
    of("GET /v1/attention", "limit=1"),
    of(`GET /v1/schedules/${old.schedule}/runs`, "limit=1", `before=${DATES[1]}`),
    of("GET /v1/schedule-summaries", "limit=1", "search=old", "status=paused", "state=paused"),
    of("GET /v1/usage", "since=2100-01-01", "byLabel=1"),
    {
      ...of("GET /v1/watch"),
      sends: [
        "jobs=0",
        "nodes=0",
        "status=0",
        "events=1",
        `job=${old.failed}`,
        "finished=1",
        "wholeArrays=1",
        `array=${old.array}`,
        "latestRuns=1",
        "since=1.1",
        "Last-Event-ID: 1.1",
      ],
    },
  ];
}

const RECEIVER = { to: "command", format: "slack", secret: "key" };

const clusterCases = (invitation: string): readonly RestCase[] => [
  { ...of("POST /v1/secrets/key"), body: {}, sends: ["users=ann"] },
  { ...of("POST /v1/notifications/test"), sends: [RECEIVER] },
  { ...of("POST /v1/notifications/nodes"), sends: [RECEIVER] },
  {
    ...of("POST /v1/notifications/default"),
    body: { receivers: [] },
    sends: [{ receivers: [{ to: "command" }] }],
  },
  of("POST /v1/quotas/ann", { running: 1, jobs: 1, share: 2 }),
  {
    ...of("POST /v1/resources/db", { changes: [{ amount: 2 }], replace: true }),
    body: { changes: [{ amount: 1 }] },
  },
  of("POST /v1/defaults", {
    image: "alpine",
    driver: "docker",
    memoryBytes: 2 ** 30,
    timeoutMillis: 60_000,
    onLost: "fail",
    lostAfterMillis: 600_000,
    timezone: "UTC",
  }),
  { ...of("GET /v1/nodes"), sends: ["stale=1"] },
  of("POST /v1/nodes/n1/drain", { deadline: "5m", message: "disk" }),
  of("GET /v1/events", "limit=1", "node=n2"),
  { ...of("GET /v1/nodes/n1/log"), sends: ["lines=1"] },
  of("GET /v1/time-zones", `known=${zoneRules().version}`),
  { ...of("POST /v1/transfer-leader"), sends: [{ to: "n2" }] },
  of("POST /v1/cluster/pause", { message: "disk" }),
  {
    ...of("POST /v1/join-tokens"),
    body: { role: "worker" },
    sends: [{ expires: "5m", uses: 2, role: "server", temporary: true }],
  },
  { ...of("POST /v1/members/n2/leave"), sends: [{ deadline: "5m" }] },
  of("GET /v1/log", "from=2", "limit=1"),
  { ...of("GET /v1/snapshot"), sends: ["noSecrets=1"] },
  {
    ...of("POST /v1/invitations/redeem", { token: "b" }),
    body: { token: invitation },
    sends: [{ requestPem: "b" }],
  },
  { ...of("POST /v1/login"), body: { requestPem: "a" }, sends: [{ requestPem: "b" }] },
  { ...of("POST /v1/token-certificates"), body: { requestPem: "a" }, sends: [{ requestPem: "b" }] },
  { ...of("POST /v1/credentials/revoke"), body: { id: "a" }, sends: [{ id: "b" }] },
  { ...of("POST /v1/users/ann", { role: "viewer", disabled: true }), body: { role: "submitter" } },
  { ...of("POST /v1/teams/data", { members: ["ci"] }), body: { members: ["ann"] } },
  { ...of("POST /v1/authority"), body: { finish: true }, sends: [{ finish: false }] },
];
