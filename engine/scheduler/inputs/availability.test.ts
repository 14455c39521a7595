import { expect, test } from "bun:test";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { node, TestCluster } from "../../state/testing/test-cluster.ts";
import { startProgress } from "../why-waiting.ts";
import { filesAvailability } from "./availability.ts";
import { NO_SUSPECTS } from "./blob-holders.ts";

function reportProgress(cluster: TestCluster, from: number, detail: string): void {
  const progress = [{ attemptId: cluster.newest(1).id, detail }];
  cluster.run({ kind: "record-blobs", ...noChanges(node(from)), progress });
}

test.each([
  [1, "sealing"],
  [2, "unrecorded"],
])("after progress from n%d, slow files on n1 are %s", (from, kind) => {
  const cluster = new TestCluster({ nodes: 2 });
  const later = (): string => {
    cluster.wait(100_000);
    const situation = { view: cluster.state, now: cluster.now, suspects: NO_SUSPECTS };
    return filesAvailability(situation, cluster.newest(1)).kind;
  };
  cluster.start(1, { artifacts: ["*"] });
  cluster.finish(1, 0);
  cluster.wait(100_000);

  reportProgress(cluster, from, "");

  expect([later(), later()]).toEqual([kind, "unrecorded"]);
});

test("the progress of a fetch is shown only until the task appears", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1);
  cluster.assign(1);

  reportProgress(cluster, 1, "fetching");
  expect(startProgress(cluster.state, cluster.job(1))).toBe("fetching");
  expect(cluster.newest(1).state).toBe("assigned");

  cluster.report(1, { phase: "starting", detail: "unpacking" });
  reportProgress(cluster, 1, "fetching");
  expect(startProgress(cluster.state, cluster.job(1))).toBe("unpacking");
});
