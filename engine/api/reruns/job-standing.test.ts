import { expect, test } from "bun:test";
import { InputsCluster, shards } from "../../scheduler/inputs/testing/inputs-cluster.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { jobStanding } from "./job-standing.ts";

test.each([
  [0, false],
  [1, true],
])("after a later rerun of its element exits with %d, a rerun holds output: %p", (code, holds) => {
  const cluster = new InputsCluster();
  cluster.produce(1, shards(), [0, 0, 1]);
  cluster.produce(2, shards(2), [0], job(1));

  cluster.produce(3, shards(2), [code], job(2));

  expect(jobStanding(cluster.state, cluster.job(2)).holdsOutput).toBe(holds);
});
