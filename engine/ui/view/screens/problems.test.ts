import { expect, test } from "bun:test";
import { GetOverviewResponse } from "../../../../proto/gen/nl/v1/history.ts";
import type { Job } from "../../../client/client.ts";
import { SANDBOX_HINT } from "../../../model/node/node-warnings.ts";
import { mayOffer } from "../../../model/users/may-offer.ts";
import { cachedAttention } from "../attention.ts";
import { transferDialog } from "../dialogs.ts";
import { frame } from "../frame.ts";
import { lineText } from "../line.ts";
import { type Model, reduce } from "../model.ts";
import { orderModel } from "../testing/order-model.ts";
import { NOW, sampleModel, sampleStatus } from "../testing/sample-model.ts";
import { INITIAL_UI, type View } from "../ui-state.ts";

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

test("every alert counts as one, and the totals displace the legend", () => {
  const alert = (kind: string) => ({ schedule: "etl", kind, since: NOW, detail: "why" });
  const alerts = ["done_by", "keep", "failing"].map(alert);

  const text = draw(withStatus({ alerts, awaitingApproval: 2 }), "cluster", 70);

  expect(text).toMatch(/! 3 alerts {2}! 2 jobs need approval ─+$/m);
});

test("a single server offers no transfer of leadership", () => {
  const model = withStatus({ peers: sampleStatus().peers.slice(0, 1) });

  expect(transferDialog("n1", model)).toBe("the cluster has only one server");
});

test("a single server shows no quorum, term or index", () => {
  const text = draw(withStatus({ peers: sampleStatus().peers.slice(0, 1) }));

  expect(text).not.toMatch(/can lose|term|commit|leader|LAG/);
});

test.each([
  { submittedAfterMillis: -1_000, isMarked: true },
  { submittedAfterMillis: 1_000, isMarked: false },
])("only a success that was submitted after a failure resolves it: %j", (row) => {
  const model = sampleModel();
  const failed = [...model.jobs.values()].find(({ state }) => state === "failed") as Job;
  const submittedAt = failed.finishedAt + row.submittedAfterMillis;
  const times = { submittedAt, finishedAt: failed.finishedAt + 2_000 };
  model.jobs.set("later", { ...failed, ...times, id: "later", state: "completed", reason: "" });

  expect(cachedAttention(model).jobs.has(failed.id)).toBe(row.isMarked);
});

test("a step that was stopped by its flow's timeout is an unresolved failure", () => {
  const model = sampleModel();
  const failed = [...model.jobs.values()].find(({ state }) => state === "failed") as Job;
  const stopped = { ...failed, state: "cancelled", reason: "" };
  model.jobs.set(stopped.id, stopped);
  const overview = GetOverviewResponse.fromPartial({ until: NOW, failedTotal: 1 });
  model.polled = { ...model.polled, overview: { ...overview, failed: [stopped] } };

  expect(cachedAttention(model).jobs.has(stopped.id)).toBe(true);
  expect(draw(model)).toContain("✗ 1 failed in 24h");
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
