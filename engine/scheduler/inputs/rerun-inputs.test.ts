import { describe, expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { blobsOf, withoutOptional } from "../../model/blobs/manifest.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { bindFlow } from "../../state/flows/bind-flow.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { dependenciesOfRerun } from "../../state/lineage/dependency-runs.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { inputObstacle } from "./input-obstacle.ts";
import { jobInputs } from "./job-inputs.ts";
import { lostWork } from "./lost-work.ts";
import { manifestOf } from "./manifest-of.ts";
import { BUILD, DEPENDENT, InputsCluster, shards } from "./testing/inputs-cluster.ts";

const usedRuns = (cluster: InputsCluster): readonly JobId[] =>
  jobInputs(cluster.state, cluster.job(DEPENDENT)).flatMap(({ runs }) => runs.map(({ id }) => id));

/** Submits the dependent as the rerun of a job with these dependencies. */
function dependAgain(cluster: InputsCluster, before: readonly Dependency[]): void {
  cluster.submit(50, { after: before });
  const first = cluster.job(50);
  const after = dependenciesOfRerun(cluster.state, first);
  cluster.produce(DEPENDENT, { after }, [], first.id);
}

describe("a rerun of a rerun", () => {
  function withChain(middleExitCode: number, cluster = new InputsCluster()): InputsCluster {
    cluster.produce(1, BUILD);
    cluster.depend("success", 1);
    cluster.produce(2, BUILD, [middleExitCode], job(1));
    cluster.produce(3, BUILD, [0], job(2));
    return cluster;
  }

  test.each([0, 1])("replaces both for a waiting job, if the first exited with %i", (exitCode) => {
    expect(usedRuns(withChain(exitCode))).toEqual([job(3)]);
  });

  test("is kept for the waiting job", () => {
    const cluster = withChain(0);

    expect(cluster.state.neededBy(cluster.job(3))).toBe(job(DEPENDENT));
  });

  test("is computed again once if its files are lost, and that is awaited", () => {
    const cluster = withChain(0);
    cluster.loseData();

    expect(cluster.recomputed()).toEqual([job(3)]);
    cluster.produce(4, BUILD, [], job(3));
    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
    expect(inputObstacle(situation, cluster.job(DEPENDENT))?.reruns).toEqual([cluster.job(4)]);
  });

  test("replaces the first run after the runs between them are removed", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, BUILD);
    for (const number of [2, 3, 4]) cluster.produce(number, BUILD, [0], job(number - 1));
    cluster.remove(job(3), job(2));
    cluster.depend("success", 1);

    const loaded = decodeState(encodeState(cluster.state));

    expect(usedRuns(cluster)).toEqual([job(4)]);
    expect(cluster.state.neededBy(cluster.job(4))).toBe(job(DEPENDENT));
    expect(loaded.ok && lineageOf(loaded.value, job(1)).latest().job?.id).toBe(job(4));
  });

  test("replaces a removed first run after the run between them is removed", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, BUILD);
    for (const number of [2, 3]) cluster.produce(number, BUILD, [0], job(number - 1));
    cluster.remove(job(1), job(2));
    cluster.depend("success", 1);

    expect(cluster.inputs()).toEqual(["build"]);
  });
});

describe("a job that waits for an array", () => {
  function withArray(): InputsCluster {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    return cluster;
  }

  /** `runs` has the number of the run that each element is expected from. */
  function expectElements(cluster: InputsCluster, runs: readonly number[]): void {
    const parts = jobInputs(cluster.state, cluster.job(DEPENDENT)).flatMap((one) => one.parts);
    expect(parts.map(({ jobId }) => jobId)).toEqual(runs.map((run, i) => elementId(job(run), i)));
  }

  test("gets a failed rerun once partial reruns have completed it, and no part of it before", () => {
    const cluster = withArray();
    cluster.depend("success", 1);
    cluster.produce(2, shards(), [0, 1, 1], job(1));
    cluster.produce(3, shards(1), [0], job(2));
    expectElements(cluster, [1, 1, 1]);

    cluster.produce(4, shards(2), [0], elementId(job(2), 2));

    expectElements(cluster, [2, 3, 4]);
  });

  test("gets the elements of a failed partial rerun that another one has completed", () => {
    const cluster = withArray();
    cluster.depend("success", 1);
    cluster.produce(2, shards(), [0, 1, 1], job(1));
    cluster.produce(3, shards(1, 2), [0, 1], job(2));
    cluster.produce(4, shards(2), [0], job(3));

    expectElements(cluster, [2, 3, 4]);
  });

  test("gets the array with its repair, although a failed full rerun has overtaken that", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [1, 0, 0]);
    cluster.produce(2, shards(), [0, 1, 0], job(1));
    cluster.produce(3, shards(0), [0], job(1));
    cluster.depend("any", 1, 3);

    expectElements(cluster, [3, 1, 1]);
  });

  test("gets the recomputed files of a changed repair that a full rerun has overtaken", () => {
    const cluster = new InputsCluster();
    const changed = { ...shards(0), command: ["fixed"] };
    cluster.produce(1, shards(), [1, 0, 0]);
    cluster.produce(2, shards(), [0, 1, 0], job(1));
    cluster.produce(3, changed, [0], job(1));
    cluster.depend("any", 1, 3);
    const spec = encodeSpec(specWith(changed));

    const again = { jobId: job(4), spec, rerunOf: job(3), rerunCause: "lost-files" } as const;
    cluster.run({ kind: "submit-jobs", jobs: [again] });
    cluster.runAttempt(elementId(job(4), 0), 0);

    expectElements(cluster, [4, 1, 1]);
  });

  test("gets the newest completed full rerun with a repair that a failed one has overtaken", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [1, 0, 0]);
    cluster.produce(2, shards(), [0, 0, 0], job(1));
    cluster.produce(3, shards(), [0, 1, 0], job(2));
    cluster.produce(4, shards(0), [0], job(1));
    cluster.depend("any", 1, 4);

    expectElements(cluster, [4, 2, 2]);
  });

  test("gets no element that a full rerun no longer has", () => {
    const cluster = withArray();
    cluster.depend("success", 1);
    const array = { count: 2, maxParallel: 0, items: [], only: [] };
    cluster.produce(2, { ...BUILD, array }, [0, 0], job(1));

    expectElements(cluster, [2, 2]);
  });

  test("gets the rerun of one element, which is kept for it", () => {
    const cluster = withArray();
    cluster.depend("success", 1);
    cluster.produce(2, shards(1), [0], elementId(job(1), 1));

    expectElements(cluster, [1, 2, 1]);
    expect(cluster.state.neededBy(cluster.job(2))).toBe(job(DEPENDENT));
  });

  test.each([
    [shards(), 3],
    [shards(1), 1],
  ])("gets only a full rerun of a removed rerun (%#)", (spec, expected) => {
    const cluster = withArray();
    cluster.produce(2, shards(), [0, 0, 0], job(1));
    cluster.produce(3, spec, expected === 3 ? [0, 0, 0] : [0], job(2));
    cluster.remove(job(2));
    cluster.depend("success", 1);

    expectElements(cluster, [expected, expected, expected]);
  });

  test.each([
    ["the array", "the rerun", job(1), job(2)],
    ["an element", "the rerun", elementId(job(1), 1), job(2)],
    ["an element", "its element", elementId(job(1), 1), elementId(job(2), 1)],
  ])("gets what follows a removed partial rerun of %s, through %s", (_, __, first, second) => {
    const cluster = withArray();
    cluster.produce(2, shards(1), [1], first);
    cluster.produce(3, shards(1), [0], second);
    cluster.remove(elementId(job(2), 1), job(2));
    cluster.depend("success", 1);

    const loaded = decodeState(encodeState(cluster.state));

    expectElements(cluster, [1, 3, 1]);
    expect(cluster.state.neededBy(cluster.job(3))).toBe(job(DEPENDENT));
    expect(loaded.ok && lineageOf(loaded.value, first).latest().job?.id).toBe(job(3));
  });

  test("gets the rerun of a failed element that has been removed", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 1, 0]);
    cluster.produce(2, shards(1), [0], elementId(job(1), 1));
    cluster.remove(elementId(job(1), 1));
    cluster.depend("any", 1);

    expectElements(cluster, [1, 2, 1]);
  });

  test("has each lost element computed again as its latest run was, and awaits that", () => {
    const cluster = withArray();
    cluster.depend("success", 1);
    const changed = { ...shards(1), artifacts: ["out/*"] };
    cluster.produce(2, changed, [0], job(1));
    cluster.loseData();
    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
    const waiting = cluster.job(DEPENDENT);
    const lost = new Set(inputObstacle(situation, waiting)?.recomputable);

    const work = lostWork(cluster.state, { waiting: [waiting], lost });
    cluster.produce(3, changed, [], job(2));

    expect(work.map(({ rerunOf, spec }) => [rerunOf, spec.artifacts, spec.array?.only])).toEqual([
      [job(1), ["*"], [0, 2]],
      [job(2), ["out/*"], [1]],
    ]);
    expect(inputObstacle(situation, waiting)?.reruns).toEqual([cluster.job(3)]);
  });
});

describe("a job that waits for a partial rerun of an array that still has a failure", () => {
  const [ARRAY, REPAIR] = [elementId(job(1), 0), job(2)];

  /** In a flow, where deleted runs still count. */
  function withRepair(): InputsCluster {
    const cluster = new InputsCluster();
    const jobs = [{ name: "build", spec: specWith(shards()) }];
    const flow = bindFlow({ flowId: job(1), name: "f", jobs });
    assert(flow.ok, "the flow is valid");
    cluster.run({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
    for (const [index, code] of [1, 0, 1].entries())
      cluster.runAttempt(elementId(ARRAY, index), code);
    cluster.produce(2, shards(2), [0], ARRAY);
    return cluster;
  }

  test("gets the elements of that rerun, which are computed again if they are lost", () => {
    const cluster = withRepair();
    cluster.depend("success", 2);
    const inputs = cluster.inputs();

    cluster.loseData();

    expect(inputs).toEqual(["build/2"]);
    expect(cluster.inputs()).toStartWith("unavailable");
    expect(cluster.recomputed()).toEqual([ARRAY]);
  });

  const SUCCESS = { job: REPAIR, when: "success" } as const;
  const ANY = { job: ARRAY, when: "any" } as const;
  const REMOVALS = [
    ["its element", [elementId(REPAIR, 2)]],
    ["the rerun", [elementId(REPAIR, 2), REPAIR]],
    [
      "all runs",
      [elementId(REPAIR, 2), REPAIR, ...[0, 1, 2].map((i) => elementId(ARRAY, i)), ARRAY],
    ],
  ] as const;

  test("names a rerun as the remedy for a removed repair", () => {
    const cluster = withRepair();
    cluster.remove(elementId(REPAIR, 2), REPAIR);

    cluster.submit(DEPENDENT, { after: [SUCCESS] });

    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<never>() };
    expect(inputObstacle(situation, cluster.job(DEPENDENT))?.failure).toContain(
      `nl rerun ${ARRAY}/INDEX`,
    );
  });

  test.each(REMOVALS)("does not start after the removal of %s", (_, removed) => {
    for (const after of [[SUCCESS], [ANY, SUCCESS]]) {
      const cluster = withRepair();
      cluster.remove(...removed);

      cluster.submit(DEPENDENT, { after });

      expect(cluster.inputs()).toContain("has been deleted, with its files");
    }
  });

  test.each([
    [
      "it names the array too",
      (one: InputsCluster) => one.submit(DEPENDENT, { after: [ANY, SUCCESS] }),
      ["build/0", "build/1", "build/2"],
    ],
    ["it is rerun", (one: InputsCluster) => dependAgain(one, [SUCCESS]), ["build/2"]],
  ])("does not start without the files of that rerun if %s", (_, depend, expected) => {
    const cluster = withRepair();
    depend(cluster);
    const inputs = cluster.inputs();

    cluster.loseData();

    expect(inputs).toEqual(expected);
    expect(cluster.inputs()).toStartWith("unavailable: cannot read the files of build/2");
    expect(cluster.recomputed()).toEqual([ARRAY]);
  });

  test("may start without the other elements only, if its node cannot fetch them", () => {
    const cluster = withRepair();
    cluster.submit(DEPENDENT, { after: [ANY, SUCCESS] });
    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
    const answer = manifestOf(situation, cluster.job(DEPENDENT), () => null);
    assert(answer.status === "ready", "all files are stored");

    const needed = blobsOf(withoutOptional(answer.manifest, () => true));

    expect([...needed.values()]).toEqual(["the files of build/2"]);
  });

  test.each([["nothing", []], ...REMOVALS])(
    "differs from the rerun of an alarm, which starts without files after the removal of %s",
    (_, removed) => {
      const cluster = withRepair();
      cluster.loseData();
      if (removed.length > 0) cluster.remove(...removed);

      dependAgain(cluster, [ANY]);

      expect(cluster.inputs()).toEqual([]);
    },
  );
});

test("the lost files of a changed rerun are computed again by that rerun, and awaited", () => {
  const cluster = new InputsCluster();
  cluster.produce(1, BUILD);
  cluster.depend("success", 1);
  const changed = { ...BUILD, artifacts: ["out/*"] };
  cluster.produce(2, changed, [0], job(1));
  cluster.loseData();
  const recomputed = cluster.recomputed();

  cluster.produce(3, changed, [], job(2));

  const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
  expect(recomputed).toEqual([job(2)]);
  expect(inputObstacle(situation, cluster.job(DEPENDENT))?.reruns).toEqual([cluster.job(3)]);
});

test("lost files are not computed again while a rerun with changes is about to replace them", () => {
  const cluster = new InputsCluster();
  cluster.produce(1, BUILD);
  cluster.depend("success", 1);
  cluster.loseData();
  cluster.produce(2, { ...BUILD, artifacts: ["out/*"] }, [], job(1));

  expect(cluster.recomputed()).toEqual([]);
  expect(cluster.inputs()).toStartWith("unavailable");
});

describe("a deleted element", () => {
  const ELEMENT = elementId(job(1), 2);

  test.each([
    [0, "build"],
    [1, "has been deleted"],
  ])("is not mistaken for its array, if its rerun exited with %i", (exitCode, expected) => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.produce(2, shards(2), [exitCode], ELEMENT);
    cluster.remove(ELEMENT);

    cluster.submit(DEPENDENT, { after: [{ job: ELEMENT, when: "any" }] });

    expect(cluster.inputs()).toContain(expected);
  });

  test("is replaced by the rerun of a rerun that has failed", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 1]);
    cluster.produce(2, shards(2), [1], ELEMENT);
    cluster.produce(3, shards(2), [0], job(2));
    cluster.remove(ELEMENT);

    cluster.submit(DEPENDENT, { after: [{ job: ELEMENT, when: "any" }] });

    expect(cluster.inputs()).toEqual(["build"]);
  });

  test("is not mistaken for its array by the rerun of a dependent job", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.produce(2, shards(2), [0], ELEMENT);
    cluster.remove(ELEMENT);

    dependAgain(cluster, [{ job: ELEMENT, when: "success" }]);

    expect(cluster.inputs()).toEqual(["build"]);
  });

  test("gets no rerun that would be outside its lineage", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.remove(ELEMENT);

    cluster.produce(2, shards(2), [], ELEMENT);

    expect(cluster.state.jobs.has(job(2))).toBe(false);
  });
});
