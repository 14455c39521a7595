import { expect, test } from "bun:test";
import { STORE_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import { SECRET } from "../../state/secrets/secret.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, node, TestCluster } from "../../state/testing/test-cluster.ts";
import { value } from "../testing/live-cluster.ts";
import { compareJobs } from "./compare-jobs.ts";

const reloaded = ({ state }: TestCluster) => value(decodeState(encodeState(state)));

function changedKinds(featureLevel: number, digests: readonly (string | undefined)[]): string[] {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  for (const [i, imageDigest] of digests.entries()) {
    const jobId = job(i + 1);
    cluster.submit(i + 1, { image: "etl:latest" });
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    cluster.run({ kind: "assign-attempts", assignments: [assignment] });
    for (const attempt of cluster.state.attemptsOf(jobId)) {
      cluster.reportAttempt(attempt, { phase: "running", imageDigest });
      // A task host that has adopted a container does not report its image.
      cluster.reportAttempt(attempt, { end: "exited", exitCode: i });
    }
  }
  const pair = { before: cluster.job(1), after: cluster.job(2) };
  return compareJobs(reloaded(cluster), pair).map(({ kind }) => kind);
}

test("an image has changed only if both attempts recorded different digests", () => {
  expect(changedKinds(V1_LEVEL, ["sha256:a", "sha256:b"])).toEqual(["image-digest"]);
  expect(changedKinds(V1_LEVEL, ["sha256:a", "sha256:a"])).toEqual([]);
  expect(changedKinds(V1_LEVEL, [undefined, "sha256:b"])).toEqual([]);
  expect(changedKinds(STORE_LEVEL, ["sha256:a", "sha256:b"])).toEqual([]);
});

test.each([
  [STORE_LEVEL, undefined],
  [V1_LEVEL, 16],
])("at level %d, a snapshot has %p earlier updates of a secret", (featureLevel, count) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  const secret = { name: "db", sealed: "x", sealedBy: "ca", users: [], mayChangeAny: true };

  for (let i = 0; i < 20; i++) cluster.run({ kind: "set-secret", ...secret });

  expect(reloaded(cluster).records(SECRET).get("db")?.earlierUpdates?.length).toBe(count);
});
