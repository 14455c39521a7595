import { expect, test } from "bun:test";
import { join } from "node:path";

const root = join(import.meta.dir, "../..");

/** Reading one of these leads from a run to another. */
const LINK =
  /\.rerunOf\b|\b(rerunIds|rerunsOf|earlierRun)\(|\blink\??\.earlier\b|\bscheduled\??\.step\b/;
/** A destructured link can be passed on unseen, so no lookup may take one. */
const LOOKUP = /\b(get|has|expired|flowById)\([^)]*\brerunOf\b/;

const MODEL = /^engine\/(state\/lineage|schedules\/state\/legacy)\//;
const NOT_SOURCE = /\.test\.tsx?$|\/testing\//;

/** The lines that submit, store or print a link, or test for one, without deciding what counts. */
const HANDLES_LINKS: Readonly<Record<string, number>> = {
  "cmd/output/array-artifacts.ts": 1,
  "cmd/output/cp.ts": 1,
  "cmd/output/expand-arrays.ts": 1,
  "engine/api/access/node-account.ts": 1,
  "engine/api/flows/flows.ts": 1,
  "engine/api/jobs/job-message.ts": 1,
  "engine/state/cluster-state.ts": 1,
  "engine/state/flows/not-needed.ts": 1,
  "engine/state/flows/submit-flow.ts": 2,
  "engine/state/hash/record-hash.ts": 1,
  "engine/state/jobs/job-fields.ts": 2,
  "engine/state/jobs/submit-jobs.ts": 3,
  "engine/schedules/state/join-run.ts": 2,
  "engine/schedules/state/overlap.ts": 1,
  "engine/state/snapshot/snapshot-records.ts": 1,
  "engine/state/store/expired-jobs.ts": 6,
  "engine/state/store/rerun-index.ts": 7,
  "engine/state/store/state-store.ts": 2,
  "tui/detail-polls.ts": 1,
};

const linesWithLinks = (source: string): number =>
  source.split("\n").filter((line) => LINK.test(line) || LOOKUP.test(line)).length;

test("only the lineage module and legacy follow rerun links", async () => {
  const paths = [...new Bun.Glob("{cmd,engine,tui}/**/*.{ts,tsx}").scanSync(root)];
  const counts: Record<string, number> = {};

  for (const path of paths.filter((one) => !MODEL.test(one) && !NOT_SOURCE.test(one))) {
    const count = linesWithLinks(await Bun.file(join(root, path)).text());
    if (count > 0) counts[path] = count;
  }

  expect(counts).toEqual(HANDLES_LINKS);
});

test.each([
  "const earlier = view.jobs.get(job.links?.rerunOf ?? id);",
  "for (const id of view.rerunIds(job.id)) visit(id);",
  "const first = flowById(view, rerunOf);",
  "return view.expired(id)?.link?.earlier;",
])("the check sees %s", (line) => {
  expect(linesWithLinks(line)).toBe(1);
});
