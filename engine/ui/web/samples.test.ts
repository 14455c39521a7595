import { expect, test } from "bun:test";
import type { ClusterStatus } from "../../client/client.ts";
import { Sampler } from "./samples.ts";

const status = (commitIndex: number): ClusterStatus => ({ commitIndex }) as ClusterStatus;

test("the rate counts commits since the previous sample, and ignores a node's stale status", () => {
  const sampler = new Sampler();

  for (const [second, index] of [
    [1, 100],
    [2, 150],
    [2, 151],
    [4, 140],
  ] as const) {
    sampler.take(status(index), second * 1000);
  }

  expect(sampler.samples).toMatchObject({
    at: [1, 2, 4],
    commits: [null, 50, 0],
  });
});

test("keeps five minutes of samples", () => {
  const sampler = new Sampler();

  for (let second = 1; second <= 400; second++) sampler.take(status(second), second * 1000);

  expect(sampler.samples.at).toHaveLength(300);
  expect(sampler.samples.commits.at(0)).toBe(1);
});
