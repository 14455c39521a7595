import { expect, spyOn, test } from "bun:test";
import { jobInputs } from "../../scheduler/inputs/job-inputs.ts";
import { InputsCluster, shards } from "../../scheduler/inputs/testing/inputs-cluster.ts";
import { rerunDependencies } from "../../state/lineage/dependency-runs.ts";
import { newerRun } from "../../state/lineage/latest-runs.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { jobOrigin } from "./latest-row.ts";
import { latestRunFilter } from "./latest-run-filter.ts";

const RUNS = 200;
const LOOKUPS_PER_RUN_MAX = 50;

const after = (id: string) => [{ job: id, when: "success" } as const];

/** An array and its dependent job, which were rerun together many times. */
function longChains(): InputsCluster {
  const cluster = new InputsCluster();
  for (let n = 1; n <= RUNS; n++) {
    const [array, dependent] = n === 1 ? [] : [job(n - 1), job(RUNS + n - 1)];
    cluster.produce(n, shards(), [0, 0, 0], array);
    cluster.produce(RUNS + n, { after: after(job(n)) }, [0], dependent);
  }
  return cluster;
}

const READS: Readonly<Record<string, (cluster: InputsCluster) => unknown>> = {
  "the latest runs": ({ state }) =>
    [...state.newestFirst()].filter(latestRunFilter(state, { flow: "", array: "", states: [] })),
  "the origins of all jobs": ({ state }) =>
    [...state.newestFirst()].map((one) => jobOrigin(state, one)),
  "the dependencies of a rerun": ({ state }) =>
    rerunDependencies(state, { principal: "user/alice", isStep: false }, after(job(1))),
  "the inputs of the first run": (cluster) => jobInputs(cluster.state, cluster.job(RUNS + 1)),
  "the inputs of the last run": (cluster) => jobInputs(cluster.state, cluster.job(2 * RUNS)),
};

test.each(Object.entries(READS))("finding %s is linear in a chain of reruns", (_, read) => {
  const cluster = longChains();
  const lookups = spyOn(cluster.state.jobs, "get");

  read(cluster);

  expect(lookups.mock.calls.length).toBeLessThan(RUNS * LOOKUPS_PER_RUN_MAX);
});

test("a list is linear in a chain of which every second run was removed", () => {
  const cluster = new InputsCluster();
  for (let n = 1; n <= RUNS; n++) cluster.produce(n, {}, [0], n === 1 ? undefined : job(n - 1));
  for (let n = 1; n < RUNS; n += 2) cluster.remove(job(n));
  const jobs = [...cluster.state.newestFirst()];
  const lookups = spyOn(cluster.state.jobs, "get");

  const latest = jobs.filter(latestRunFilter(cluster.state, { flow: "", array: "", states: [] }));
  const withoutNewer = jobs.filter((one) => newerRun(cluster.state, one) === undefined);

  expect([...latest, ...withoutNewer].map(({ id }) => id)).toEqual([job(RUNS), job(RUNS)]);
  expect(lookups.mock.calls.length).toBeLessThan(RUNS * LOOKUPS_PER_RUN_MAX);
});
