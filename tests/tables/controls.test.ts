import { afterAll, expect, test } from "bun:test";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { Job } from "../../engine/client/client.ts";
import type { Viewer } from "../../engine/model/users/may-offer.ts";
import { frame } from "../../engine/ui/view/frame.ts";
import { type Action, BINDINGS, keyName, OPERATIONS } from "../../engine/ui/view/keymap.ts";
import { lineText } from "../../engine/ui/view/line.ts";
import { isOffered } from "../../engine/ui/view/offered-keys.ts";
import { sampleModel } from "../../engine/ui/view/testing/sample-model.ts";
import type { UiState } from "../../engine/ui/view/ui-state.ts";
import { headlessTop } from "../../tui/testing/headless-top.ts";
import { addHistory, DATES, untilBackfilled } from "./add-history.ts";
import { controlsIn, pageRenderer } from "./render-page.ts";
import { type RestCall, StillCluster } from "./still-cluster.ts";

/** Each control is compared with the server's answer to its request, for each kind of user. */

const cluster = await StillCluster.start();
afterAll(() => cluster.stop());
const ROLES = {
  admin: "admin",
  operator: "operator",
  owner: "submitter",
  stranger: "submitter",
  member: "submitter",
  reader: "viewer",
  viewer: "viewer",
} as const;
const [admin, owner] = [
  await cluster.user("admin", "admin"),
  await cluster.user("owner", "submitter"),
];
await admin.json("POST /v1/teams/data", { members: ["owner", "member", "reader"] });
const own = await addHistory(cluster, owner, "own", "data");
// No role may start another user's job with `here`. Lists of schedules and flows lack that field.
const here = { command: ["true"], here: "/", require: { site: "none" } };
const { id: hereJob } = await owner.json("POST /v1/jobs", here);
const { id: hereFlow } = await owner.json("POST /v1/flows", { name: "here", jobs: { here } });
await owner.json(`POST /v1/jobs/${hereJob}/cancel`);
await owner.json(`POST /v1/flows/${hereFlow}/cancel`);
const { id: openFlow } = await owner.json("POST /v1/flows", { name: "open", jobs: { here } });
await owner.json("POST /v1/schedules/here", { cron: "0 0 1 3 *", timezone: "UTC", ...here });
const stepOf = async (word: string, step: string): Promise<string> =>
  (await owner.json<{ job: { id: string } }>(`GET /v1/jobs/${word}?step=${step}`)).job.id;
const [sharedStep, firstStep] = [
  await stepOf(own.schedule, "second"),
  await stepOf(own.flow, "first"),
];
const sharedFlow = value(await owner.client.getJob(sharedStep)).job?.flow;
await untilBackfilled(cluster, owner, own);
const users = await Promise.all(
  Object.entries(ROLES).map(async ([name, role]) => {
    const user = await cluster.user(name, role);
    return { ...user, name, viewer: await user.json<Viewer>("GET /v1/whoami") };
  }),
);
const top = await headlessTop(admin.client);
afterAll(() => top[Symbol.dispose]());
cluster.freeze({ isApplied: true });

const allowed = new Map<string, Promise<readonly string[]>>();

/** The users whose request the server does not deny. */
const allowedUsers = (call: RestCall): Promise<readonly string[]> =>
  allowed.getOrInsertComputed(call[0], async () => {
    const answers = await Promise.all(users.map((user) => user.send(...call)));
    await Promise.all(answers.map((answer) => answer.text()));
    return users.filter((_, at) => answers[at]?.status !== 403).map(({ name }) => name);
  });

const onJob = (id: string, verb: string): RestCall => [`POST /v1/jobs/${id}/${verb}`];
const onFlow = (id: string | undefined, verb: string): RestCall => [`POST /v1/flows/${id}/${verb}`];
const onSchedule = (name: string, verb: string): RestCall => [`POST /v1/schedules/${name}/${verb}`];
const backfill = (name: string): RestCall => [
  `POST /v1/schedules/${name}/backfill`,
  { from: DATES[0], to: DATES[1] },
];
const SUBMIT: RestCall = ["POST /v1/jobs", { command: ["true"] }];
const DRAIN: RestCall = ["POST /v1/nodes/n1/drain"];
const UNDRAIN: RestCall = ["POST /v1/nodes/n1/undrain"];
const TRANSFER: RestCall = ["POST /v1/transfer-leader"];

const SCHEDULE_KEYS = {
  "run-schedule": onSchedule(own.schedule, "run"),
  "pause-schedule": onSchedule(own.schedule, "pause"),
};

type UsersByControl = Record<string, readonly string[]>;

type Controls<Name extends string> = Partial<Readonly<Record<Name, RestCall>>>;

/** The keys that lead to a view of `nl top`, what is selected there, and the request of each action. */
const SCREENS: readonly (readonly [string, Partial<UiState>, Controls<Action>])[] = [
  ["1", {}, { drain: DRAIN, undrain: UNDRAIN, transfer: TRANSFER }],
  ["2", { jobId: own.running }, { "cancel-job": onJob(own.running, "cancel") }],
  ...[own.failed, sharedStep, hereJob].map(
    (jobId) => ["2", { jobId }, { rerun: onJob(jobId, "rerun") }] as const,
  ),
  ["2", { view: "job", jobId: hereJob }, { rerun: onJob(hereJob, "rerun") }],
  [
    "2",
    { view: "job", jobId: own.running },
    {
      "cancel-job": onJob(own.running, "cancel"),
      shell: [`POST /v1/jobs/${own.running}/exec`, { command: ["sh"] }],
    },
  ],
  [
    "2",
    { jobId: own.unapproved },
    {
      approve: onJob(own.unapproved, "approve"),
      reject: onJob(own.unapproved, "reject"),
      "cancel-job": onJob(own.unapproved, "cancel"),
    },
  ],
  ["3", { scheduleName: own.schedule }, SCHEDULE_KEYS],
  ["3 return", {}, { rerun: onFlow(sharedFlow, "rerun"), ...SCHEDULE_KEYS }],
  ...[own.flow, sharedFlow ?? ""].map(
    (selectedFlowId) =>
      ["4", { selectedFlowId }, { rerun: onFlow(selectedFlowId, "rerun") }] as const,
  ),
  [
    "5",
    { jobId: own.pending },
    {
      "cancel-job": onJob(own.pending, "cancel"),
      hold: onJob(own.pending, "hold"),
      release: onJob(own.pending, "release"),
    },
  ],
  [
    "6",
    { jobId: own.failed },
    { rerun: onJob(own.failed, "rerun"), drop: [`DELETE /v1/dead-letters/${own.failed}`] },
  ],
];

const CHANGES = BINDINGS.filter(({ action }) => action in OPERATIONS);

test("each key that nl top offers for a change has a screen here", () => {
  const offered = CHANGES.filter(({ footer }) => footer);
  const tested = SCREENS.flatMap(([, , controls]) => Object.keys(controls));

  expect(offered.filter(({ action }) => !tested.includes(action))).toEqual([]);
});

test("nl top offers each key to exactly the users that may use it", async () => {
  const [offered, expected]: [UsersByControl, UsersByControl] = [{}, {}];
  for (const [at, [keys, selected, controls]] of SCREENS.entries()) {
    await top.press(...keys.split(" "));
    const size = { columns: 400, rows: 24 };
    const ui = { ...top.store.ui, ...selected, size };
    // A single server cannot hand over its leadership.
    const model = ui.view === "cluster" ? sampleModel() : top.store.model;
    const footers = users.map(({ viewer }) => {
      const seen = { ...model, polled: { ...model.polled, viewer } };
      return frame({ model: seen, ui, size, now: Date.now() }).map(lineText).at(-1) ?? "";
    });
    const bindings = CHANGES.filter(({ views }) => views.includes(ui.view));
    for (const { action, keys, label } of bindings) {
      const call = controls[action];
      const name = `${at}, ${ui.view}: ${call?.[0] ?? action}`;
      offered[name] = users
        .filter((_, i) => footers[i]?.includes(` ${keyName(keys[0] ?? "")} ${label} `))
        .map(({ name }) => name);
      expected[name] = call ? await allowedUsers(call) : [];
    }
  }

  expect(offered).toEqual(expected);
});

test("nl top offers a shell in a running job with here only to its owner", () => {
  const { ui, model } = top.store;
  const running = { ...(model.jobs.get(hereJob) as Job), state: "running" };

  const offered = users.filter(({ viewer }) =>
    isOffered({ ui, model: { ...model, polled: { ...model.polled, viewer } } }, "shell", running),
  );

  expect(offered.map(({ name }) => name)).toEqual(["owner"]);
});

const { model } = top.store;
const job = (id: string, controls: Controls<string>) =>
  ["pages/job-page.tsx JobPage", { model, id }, controls] as const;
const flow = (id: string | undefined, controls: Controls<string>) =>
  ["pages/flow-page.tsx FlowPage", { model, id, step: "" }, controls] as const;
const selection = (id: string, controls: Controls<string>) =>
  [
    "parts/job-selection.tsx SelectionBar",
    { jobs: [model.jobs.get(id)], selection: { ids: new Set([id]) } },
    controls,
  ] as const;
const scheduleControls = (name: string) => ({
  "Run now": onSchedule(name, "run"),
  Pause: onSchedule(name, "pause"),
});
const output = (id: string | undefined): Controls<string> => ({
  wrap: [`GET /v1/jobs/${id}/output`],
});

/** A component of the dashboard, its properties, and the request of each control, by its first words. */
const PAGES: readonly (readonly [string, object, Controls<string>])[] = [
  ["parts/top-bar.tsx TopBar", { model, route: { view: "overview" } }, { Submit: SUBMIT }],
  [
    "pages/overview-page.tsx OverviewPage",
    { model },
    { Approve: onJob(own.unapproved, "approve"), Reject: onJob(own.unapproved, "reject") },
  ],
  [
    "pages/cluster-page.tsx ClusterPage",
    { model: sampleModel(), samples: { at: [], commits: [], writeMillis: [], commitMillis: [] } },
    { Drain: DRAIN, "Make leader": TRANSFER },
  ],
  [
    "pages/jobs-page.tsx JobsPage",
    { model, filter: "", sorting: { sort: { by: "submitted" } } },
    { checkbox: SUBMIT },
  ],
  job(own.running, { Cancel: onJob(own.running, "cancel"), ...output(own.running) }),
  job(own.pending, { Cancel: onJob(own.pending, "cancel"), Hold: onJob(own.pending, "hold") }),
  job(own.held, { Cancel: onJob(own.held, "cancel"), Release: onJob(own.held, "release") }),
  job(own.unapproved, {
    Cancel: onJob(own.unapproved, "cancel"),
    Hold: onJob(own.unapproved, "hold"),
    Approve: onJob(own.unapproved, "approve"),
    Reject: onJob(own.unapproved, "reject"),
  }),
  job(sharedStep, { Rerun: onJob(sharedStep, "rerun"), ...output(sharedStep) }),
  job(firstStep, {
    Rerun: onJob(firstStep, "rerun"),
    "Continue the run": onFlow(own.flow, "rerun"),
    ...output(firstStep),
  }),
  job(hereJob, { Rerun: onJob(hereJob, "rerun") }),
  selection(own.running, { "Cancel 1": onJob(own.running, "cancel") }),
  ...[sharedStep, hereJob].map((id) => selection(id, { "Rerun 1": onJob(id, "rerun") })),
  flow(own.flow, { Rerun: onFlow(own.flow, "rerun"), ...output(firstStep) }),
  flow(sharedFlow, { Rerun: onFlow(sharedFlow, "rerun"), ...output(sharedStep) }),
  flow(hereFlow, { Rerun: onFlow(hereFlow, "rerun") }),
  flow(openFlow, { Cancel: onFlow(openFlow, "cancel") }),
  [
    "pages/schedules-page.tsx SchedulesPage",
    { search: own.schedule, status: "" },
    scheduleControls(own.schedule),
  ],
  [
    "pages/schedule-page.tsx SchedulePage",
    { model, name: own.schedule },
    {
      ...scheduleControls(own.schedule),
      Backfill: backfill(own.schedule),
      Rerun: onFlow(sharedFlow, "rerun"),
    },
  ],
  [
    "pages/schedule-page.tsx SchedulePage",
    { model, name: "here" },
    { ...scheduleControls("here"), Backfill: backfill("here") },
  ],
];

/** The controls that send no request which a role could forbid. */
const LOCAL =
  /^(Copy|Sign out|Select all|Open run|follow|[?↑↓]|Name|State|Node|Time|Submitted|[a-z]+(ing|ed)$)/;

test("the dashboard shows each control to exactly the users that may use it", async () => {
  using renderer = await pageRenderer(admin);
  const [shown, expected]: [UsersByControl, UsersByControl] = [{}, {}];
  for (const [at, [component, props, controls]] of PAGES.entries()) {
    const name = (control: string): string => `${at}, ${component}: ${control}`;
    for (const [control, call] of Object.entries(controls)) {
      shown[name(control)] = [];
      if (call) expected[name(control)] = await allowedUsers(call);
    }
    for (const user of users) {
      const html = await renderer.render(component, { ...props, now: Date.now() }, user.viewer);
      const found = controlsIn(html).filter((text) => !LOCAL.test(text));
      const known = found.map(
        (text) => Object.keys(controls).find((one) => text.startsWith(one)) ?? text,
      );
      for (const control of new Set(known))
        shown[name(control)] = [...(shown[name(control)] ?? []), user.name];
    }
  }

  expect(shown).toEqual(expected);
});
