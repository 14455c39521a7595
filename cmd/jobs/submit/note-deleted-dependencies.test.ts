import { expect, test } from "bun:test";
import { endMessage } from "../../../engine/api/jobs/get-job.ts";
import { expiredJob } from "../../../engine/api/pipeline/errors.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import { STORE_LEVEL, V1_LEVEL } from "../../../engine/model/feature-level.ts";
import { job, TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import { externalDependencies, noteDeletedDependencies } from "./note-deleted-dependencies.ts";

test.each([
  [STORE_LEVEL, 0, 1],
  [STORE_LEVEL, 1, 0],
  [V1_LEVEL, 0, 0],
])("a job deleted at level %i with exit code %i gets %i notes", async (level, exitCode, count) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: level });
  cluster.start(1);
  cluster.finish(1, exitCode);
  cluster.collect(1);
  const expired = cluster.state.expired(job(1)) ?? expect.unreachable();
  const client = {
    getJob: async () => err(expiredJob(expired)),
    waitJob: async () => ok(endMessage(expired)),
  };
  const notes: unknown[] = [];

  await noteDeletedDependencies({ after: [{ job: job(1), when: "any" }] }, client, {
    err: (text) => void notes.push(text),
  });

  expect(notes).toEqual(Array(count).fill(expect.stringContaining(`${job(1)} has been deleted`)));
});

test("a flow is checked once for each dependency that is not one of its steps", () => {
  const external = { job: job(1), when: "success" } as const;
  const steps = [
    { name: "a", spec: { after: [external] } },
    { name: "b", spec: { after: [external, { job: "a", when: "success" } as const] } },
  ];

  expect(externalDependencies(steps)).toEqual([external]);
});
