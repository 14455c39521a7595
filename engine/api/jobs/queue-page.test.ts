import { expect, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import { PlannedCluster } from "../../scheduler/testing/planned-cluster.ts";
import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import { putNightly } from "../../state/testing/test-schedule.ts";
import { queuePage } from "./queue-page.ts";

const ARRAY = { count: 6, items: [], only: [], maxParallel: 0 };

function listed(cluster: PlannedCluster, limit: number, betweenPages = () => {}): JobId[] {
  const ids: JobId[] = [];
  let cursor = "";
  do {
    const page = queuePage(cluster.state, cursor, limit);
    ids.push(...(page?.jobs ?? []).map(({ id }) => id));
    cursor = page?.nextCursor ?? "";
    betweenPages();
  } while (cursor !== "");
  return ids;
}

const setShare = (cluster: PlannedCluster, user: string, share: number) =>
  cluster.run({ kind: "set-quota", user, share, running: 0, jobs: 0 });

const worlds = [1, 2, 3, 6].flatMap((slots) =>
  [0, 1, 3].flatMap((share) => [0, 2].map((arrays) => ({ slots, share, arrays }))),
);

test.each(worlds)("jobs start in the listed order: %j", ({ slots, share, arrays }) => {
  const cluster = new PlannedCluster([{ slots }]);
  setShare(cluster, "user/bob", share);
  cluster.batch("ann", [1, 20]);
  cluster.fill();
  if (arrays > 0) cluster.batch("ann", [21, 20 + arrays], { array: ARRAY });
  cluster.batch("bob", [31, 45]);
  cluster.batch("eve", [51, 53]);
  cluster.run(putNightly());
  cluster.fire(1_000);

  const ids = listed(cluster, 2);

  const why = new WhyWaiting(cluster.input);
  expect(ids.map((id) => why.of(id)?.position)).toEqual(ids.map((_, at) => at + 1));
  expect(ids).toEqual(cluster.cycle(60));
});

test("each waiting job is on one page, although the forecast changes between pages", () => {
  const cluster = new PlannedCluster([{ slots: 4 }]);
  cluster.batch("ann", [1, 400]);
  cluster.batch("bob", [401, 800]);
  cluster.fill();
  let share = 1;
  setShare(cluster, "user/bob", share);

  const ids = listed(cluster, 70, () => void setShare(cluster, "user/bob", ++share));

  expect(ids.toSorted()).toEqual([...cluster.state.pending()].map(({ id }) => id));
  const why = new WhyWaiting(cluster.input);
  expect(listed(cluster, 1_000).map((id) => why.of(id)?.position)).toEqual(
    ids.map((_, at) => at + 1),
  );
});

test.each(["x", "1", "1.2_", "~", "~1".repeat(257)])("rejects a malformed cursor (%#)", (text) => {
  expect(queuePage(new PlannedCluster([]).state, text, 1)).toBeNull();
});
