import { expect, test } from "bun:test";
import {
  GetAttentionResponse,
  GetOverviewResponse,
  ScheduleRun,
} from "../../../../proto/gen/nl/v1/history.ts";
import { JobSpec } from "../../../../proto/gen/nl/v1/spec.ts";
import type { Job } from "../../../client/client.ts";
import { SANDBOX_HINT } from "../../../model/node/node-warnings.ts";
import { mayOffer } from "../../../model/users/may-offer.ts";
import { transferDialog } from "../dialogs.ts";
import { frame } from "../frame.ts";
import { jobTitle } from "../job-rows.ts";
import { lineText } from "../line.ts";
import { type Model, reduce } from "../model.ts";
import { press } from "../press.ts";
import { orderModel } from "../testing/order-model.ts";
import { NOW, sampleModel, sampleStatus } from "../testing/sample-model.ts";
import { sampleSchedules } from "../testing/sample-schedules.ts";
import { INITIAL_UI, type UiState, type View } from "../ui-state.ts";
import { previewedJob } from "./side-pane.ts";

function draw(model: Model, view: View = "cluster", columns = 80): string {
  const size = { columns, rows: 24 };
  return frame({ model, ui: { ...INITIAL_UI, view, size }, size, now: NOW })
    .map(lineText)
    .join("\n");
}

function withStatus(change: Parameters<typeof sampleStatus>[0]): Model {
  const model = sampleModel();
  reduce(model, { kind: "status", status: sampleStatus(change) }, NOW);
  return model;
}

test("a waiting approval and a warning stand out, but the hint about the sandbox does not", () => {
  const warnings = [`${SANDBOX_HINT} bubblewrap (docker: no daemon)`, "clock skew"];

  const text = draw(withStatus({ warnings, awaitingApproval: 2 }));

  expect(text).toContain("! 2 jobs need approval");
  expect(text).toContain("clock skew");
  expect(text).not.toContain("docker");
});

test("a single server offers no transfer of leadership", () => {
  const model = withStatus({ peers: sampleStatus().peers.slice(0, 1) });

  expect(transferDialog("n1", model)).toBe("the cluster has only one server");
});

test("a single server shows no quorum, term or index", () => {
  const text = draw(withStatus({ peers: sampleStatus().peers.slice(0, 1) }));

  expect(text).not.toMatch(/can lose|term|commit|leader|LAG/);
});

const FAILED = [...sampleModel().jobs.values()].find(({ state }) => state === "failed") as Job;
const ALERT = { schedule: "etl", kind: "stuck", since: NOW - 7_200_000, detail: "nothing has run" };
const SCHEDULES = [
  { name: "backup", state: "failed", reason: "step dump", since: NOW - 60_000, job: FAILED },
  { name: "etl", state: "alerting", since: ALERT.since, alerts: [ALERT] },
  {
    name: "report",
    state: "paused",
    paused: true,
    pausedUntil: Date.UTC(2027, 0, 2, 5),
    timezone: "Europe/Berlin",
  },
  { name: "sync", state: "paused", paused: true, since: NOW - 3 * 86_400_000 },
];

function withAttention(attention: Parameters<typeof GetAttentionResponse.fromPartial>[0]): Model {
  const model = sampleModel();
  const overview = GetOverviewResponse.fromPartial({ until: NOW, failedTotal: 11 });
  model.polled = {
    ...model.polled,
    overview,
    attention: GetAttentionResponse.fromPartial(attention),
  };
  return model;
}

const linesOf = (model: Model, ui: UiState) => frame({ model, ui, size: ui.size, now: NOW });

test("the first page begins with the failed, alerting and paused schedules", () => {
  const model = withAttention({ schedules: SCHEDULES, schedulesTotal: 2, pausedTotal: 2 });

  expect(draw(model).split("\n").slice(3, 7)).toEqual([
    `   ✗ schedule backup   1m  failed: step dump, exit ${FAILED.exitCode}`,
    "   ! schedule etl      2h  alerting: nothing has run",
    "   – schedule report       paused until 2027-01-02 06:00 Europe/Berlin",
    "   – schedule sync     3d  paused",
  ]);
});

test("failures that later runs have ended are counted, but nothing is red", () => {
  const model = withAttention({});

  const red = linesOf(model, INITIAL_UI)
    .flat()
    .filter(({ tone }) => tone === "error");

  expect(draw(model)).toMatch(/✓ no open failures {2}11 failed in 24h.*failed exit/s);
  expect(red).toEqual([]);
});

test("without an answer from the server, nothing is called well", () => {
  expect(draw(sampleModel())).not.toContain("no open failures");
});

test("Enter on a failed schedule shows the exit code, the output and the key that repairs it", () => {
  const model = withAttention({ schedules: SCHEDULES, schedulesTotal: 2 });
  const steps = [{ name: "dump", jobId: FAILED.id, state: "failed" }];
  const rows = [ScheduleRun.fromPartial({ scheduledAt: NOW, state: "failed", steps })];
  const error = `${"pg_dump: error: ".repeat(6)}FATAL: no space left`;
  const lines = [...Array.from({ length: 40 }, () => "dumping"), error];
  const loaded: UiState = {
    ...INITIAL_UI,
    view: "problems",
    schedules: sampleSchedules().map((schedule) => ({ ...schedule, state: "failed" })),
    runs: { scheduleName: "backup", rows },
    log: { jobId: FAILED.id, lines, partial: "", dropped: 0, state: "ended", note: "" },
  };

  const { ui } = press(loaded, "return", model);

  expect(previewedJob(ui, model)).toBe(FAILED.id);
  expect(linesOf(model, ui).map(lineText).join("\n")).toMatch(
    /failed exit \d+.*a rerun.*no space left.*SCHEDULED/s,
  );
  expect(press(ui, "a", model).effects).toMatchObject([
    { kind: "plan-rerun", jobIds: [FAILED.id] },
  ]);
});

test("a finished job is offered a rerun, but no cancellation and no shell", () => {
  const ui: UiState = { ...INITIAL_UI, view: "job", jobId: FAILED.id };

  expect(lineText(linesOf(sampleModel(), ui).at(-1) ?? [])).toMatch(
    /^ r rerun(?!.*(cancel|shell))/,
  );
});

test.each([
  ["sh", ["sh", "-c", "echo a; exit 1"], "sh -c 'echo a; exit 1'"],
  ["make", ["sh", "-ec", "make\nmake test\n"], "make ↵ make test"],
  ["build", ["make", "all"], "build"],
])("a job named %p with the command %j is listed as %p", (name, command, title) => {
  expect(jobTitle({ ...FAILED, spec: JobSpec.fromPartial({ name, command }) })).toBe(title);
});

test("a wider terminal keeps every column of the job table", () => {
  const titles = (columns: number): readonly string[] =>
    /^ +ID [^│\n]*/m.exec(draw(sampleModel(), "jobs", columns))?.[0].match(/[A-Z]+/g) ?? [];

  for (let columns = 80; columns < 260; columns++) {
    expect(titles(columns + 1)).toEqual(expect.arrayContaining([...titles(columns)]));
  }
  expect(titles(180)).toContain("MEMORY");
});

test("a narrow column keeps the number of an array's failures", () => {
  const { model } = orderModel();
  const array = [...model.jobs.values()].find(({ elements }) => elements) as Required<Job>;
  const counts = { total: 400, created: 400, completed: 121, failed: 12, cancelled: 0 };
  model.jobs.set(array.id, { ...array, elements: { ...array.elements, ...counts } } as Job);

  expect(draw(model, "jobs")).toContain("● 133/400 ✗12 ");
});

test("a user is offered only the keys that the role allows", () => {
  const footerOf = (role: string): string => {
    const model = sampleModel();
    model.polled = { ...model.polled, viewer: { user: "bob", role } };
    return draw(model).split("\n").at(-1) ?? "";
  };

  expect(footerOf("admin")).toMatch(/d drain.*t transfer/);
  expect(footerOf("operator")).toMatch(/d drain(?!.*transfer)/);
  expect(footerOf("viewer")).not.toMatch(/drain|transfer/);
});

test("a submitter is offered an action only on their own objects", () => {
  const bob = { user: "bob", role: "submitter" };

  expect(mayOffer(bob, "Flows.RerunFlow", "user/bob")).toBe(true);
  expect(mayOffer(bob, "Flows.RerunFlow", "user/alice")).toBe(false);
});
