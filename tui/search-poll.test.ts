import { expect, test } from "bun:test";
import type { Client } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import { failWith } from "../engine/model/error-code.ts";
import { frame } from "../engine/ui/view/frame.ts";
import { lineText } from "../engine/ui/view/line.ts";
import { NOW, sampleJob, sampleModel } from "../engine/ui/view/testing/sample-model.ts";
import { ListJobsResponse } from "../proto/gen/nl/v1/jobs.ts";
import { searchPoll } from "./search-poll.ts";
import { TopStore } from "./store.ts";

/** The screens before and after a search for "payroll". */
async function search(listJobs: Client["listJobs"]): Promise<readonly string[]> {
  const store = new TopStore(() => {});
  const model = Object.assign(store.model, sampleModel());
  const screen = () =>
    frame({ model, ui: store.ui, size: store.ui.size, now: NOW }).map(lineText).join("\n");
  for (const key of [..."2/payroll", "return"]) store.press(key);
  const before = screen();
  await searchPoll({ listJobs }, store).read();
  store.stop();
  return [before, screen()];
}

test("finds an old job, also on a server that ignores the search", async () => {
  const others = Array.from({ length: 500 }, (_, at) => sampleJob(`other${at}`));

  const [before, after] = await search(async ({ cursor }) =>
    ok(
      ListJobsResponse.fromPartial(
        cursor ? { jobs: [sampleJob("payroll00001")] } : { jobs: others, nextCursor: "more" },
      ),
    ),
  );

  expect(before).toContain("searching all stored jobs");
  expect(after).toContain("> payroll00001");
});

test("a failed search is not shown as one without matches", async () => {
  const [, after] = await search(async () => failWith("no_leader", "no leader", ""));

  expect(after).toContain("search failed: no leader");
});
