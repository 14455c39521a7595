import { describe, expect, test } from "bun:test";
import { OBJECT_STORE, packBlob } from "../../model/blobs/blob-id.ts";
import { blobsOf } from "../../model/blobs/manifest.ts";
import { FEATURE_LEVEL, STORE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { elementId } from "../../state/arrays/element-id.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../state/blobs/object-store.ts";
import type { ClusterState } from "../../state/create-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { NODE } from "../../state/nodes/node.ts";
import { restoreState } from "../../state/snapshot/restore-state.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { itemsSource } from "../items-source.ts";
import { inputObstacle } from "./input-obstacle.ts";
import { jobInputs } from "./job-inputs.ts";
import { lostWork } from "./lost-work.ts";
import { manifestOf } from "./manifest-of.ts";

const BUILD = { name: "build", artifacts: ["*"], result: "r.json" };
const DEPENDENT = 99;
const shards = (...only: number[]): Partial<JobSpec> => ({
  ...BUILD,
  array: { count: 3, maxParallel: 0, items: [], only },
});

class Cluster extends TestCluster {
  /** What the node reports with the end of each attempt. */
  detail = "";
  #blobs = 0;

  constructor(featureLevel = FEATURE_LEVEL, state?: ClusterState) {
    super({ nodes: 2, featureLevel, ...(state && { state }) });
  }

  restored(): Cluster {
    const bootstrap = {
      clusterId: "c2",
      clusterName: "test",
      at: this.now,
      members: [nodeInfo(1)],
    };
    return new Cluster(FEATURE_LEVEL, restoreState(this.state, bootstrap));
  }

  /** Runs a job, or each element of an array, on n1 and stores its files. */
  produce(number: number, change: Partial<JobSpec>, exitCodes = [0], rerunOf?: JobId): void {
    const spec = encodeSpec(specWith(change));
    const submitted = { jobId: job(number), spec, ...(rerunOf && { rerunOf }) };
    this.run({ kind: "submit-jobs", jobs: [submitted] });
    for (const [position, exitCode] of exitCodes.entries()) {
      const index = change.array?.only[position] ?? position;
      this.#finish(change.array ? elementId(job(number), index) : job(number), exitCode);
    }
  }

  remove(...jobIds: JobId[]): void {
    this.change({ kind: "collect-jobs", jobIds, rule: "request" });
  }

  /** No holder is left for any blob. */
  loseData(isTrimmed = false): void {
    for (const blob of [...this.state.records(BLOB).values()]) {
      this.state.table(BLOB).put({ ...blob, holders: [], isTrimmed });
    }
  }

  depend(when: Dependency["when"], ...numbers: number[]): void {
    this.submit(DEPENDENT, { after: numbers.map((number) => ({ job: job(number), when })) });
  }

  /** The files that the dependent starts with, or why it does not start. */
  inputs(suspects: readonly NodeId[] = []): readonly string[] | string {
    const situation = { view: this.state, now: this.now, suspects: new Set(suspects) };
    const answer = manifestOf(situation, this.job(DEPENDENT), () => expect.unreachable());
    if (answer.status !== "ready") return `${answer.status}: ${answer.detail}`;
    return [...blobsOf(answer.manifest).values()].map((name) => name.replace("the files of ", ""));
  }

  recomputed(): readonly JobId[] {
    const situation = { view: this.state, now: this.now, suspects: new Set<NodeId>() };
    const waiting = this.job(DEPENDENT);
    const lost = new Set(inputObstacle(situation, waiting)?.recomputable);
    return lostWork(this.state, { waiting: [waiting], lost }).map(({ rerunOf }) => rerunOf);
  }

  #finish(jobId: JobId, exitCode: number): void {
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    this.change({ kind: "assign-attempts", assignments: [assignment] });
    const attempt = this.state.attemptsOf(jobId)[0] ?? expect.unreachable();
    this.reportAttempt(attempt, { end: "exited", exitCode, detail: this.detail });
    const id = packBlob(String(++this.#blobs).padStart(64, "0"));
    const blobs = [{ id, content: "files", sizeBytes: 1 }] as const;
    const others = { uploads: [], added: [], dropped: [], trimmed: [] };
    const sealed = [{ attemptId: attempt.id, blobs }];
    this.run({ kind: "record-blobs", holder: node(1), sealed, ...others });
  }
}

const deleted = (id: JobId) =>
  expect.stringMatching(new RegExp(`^missing: job ${id} .*has been deleted`));

describe.each(["success", "any"] as const)("a completed dependency, when: %s,", (when) => {
  test("fails the job by name once it is removed, and is not computed again", () => {
    const cluster = new Cluster();
    cluster.produce(1, BUILD);
    cluster.remove(job(1));
    cluster.depend(when, 1);

    expect(cluster.inputs()).toEqual(deleted(job(1)));
    expect(cluster.recomputed()).toEqual([]);
  });

  test("fails the job if one element is removed", () => {
    const cluster = new Cluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.remove(elementId(job(1), 1));
    cluster.depend(when, 1);

    expect(cluster.inputs()).toContain("(build/1) has been deleted");
  });

  test("is computed again if its files are lost", () => {
    const cluster = new Cluster();
    cluster.produce(1, BUILD);
    cluster.depend(when, 1);
    cluster.loseData();

    expect(cluster.inputs()).toStartWith("unavailable");
    expect(cluster.recomputed()).toEqual([job(1)]);
  });
});

describe("a removed dependency", () => {
  test.each([
    ["had no files", FEATURE_LEVEL, {}, 0],
    ["failed", FEATURE_LEVEL, BUILD, 1],
    ["has an older record", STORE_LEVEL, BUILD, 0],
  ])("does not stop a job if it %s", (_case, level, spec, exitCode) => {
    const cluster = new Cluster(level);
    cluster.produce(1, spec, [exitCode]);
    cluster.remove(job(1));
    cluster.depend("any", 1);

    expect(cluster.inputs()).toEqual([]);
  });

  test("does not stop the job of another user, who never receives its files", () => {
    const cluster = new Cluster();
    cluster.produce(1, BUILD);
    cluster.remove(job(1));
    const spec = encodeSpec(specWith({ after: [{ job: job(1), when: "success" }] }));
    const jobs = [{ jobId: job(DEPENDENT), spec }];
    cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });

    expect(cluster.inputs()).toEqual([]);
  });

  test("is replaced by its completed rerun, which can be computed again", () => {
    const cluster = new Cluster();
    cluster.produce(1, BUILD);
    cluster.produce(2, BUILD, [0], job(1));
    cluster.remove(job(1));
    const array = { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: job(1) };
    cluster.submit(DEPENDENT, { after: [{ job: job(1), when: "success" }], array });

    expect(cluster.inputs()).toEqual(["build"]);
    expect(itemsSource(cluster.state, cluster.job(DEPENDENT))).toMatchObject({
      value: { attemptId: `${job(2)}.1` },
    });
    cluster.loseData();
    expect(cluster.recomputed()).toEqual([job(2)]);
  });

  test.each([STORE_LEVEL, FEATURE_LEVEL])(
    "at level %i prevents the recomputation of its reader",
    (level) => {
      const cluster = new Cluster(level);
      cluster.produce(1, BUILD);
      cluster.produce(2, { ...BUILD, after: [{ job: job(1), when: "success" }] });
      cluster.remove(job(1));
      cluster.depend("success", 2);
      cluster.loseData();

      expect(cluster.recomputed()).toEqual([]);
      expect(cluster.inputs()).toContain(`its dependency ${job(1)} has been deleted`);
    },
  );

  test("keeps in a snapshot whether it had files", () => {
    const cluster = new Cluster(STORE_LEVEL);
    for (const number of [1, 2, 3]) cluster.produce(number, number === 3 ? {} : BUILD);
    cluster.remove(job(1));
    for (const number of [1, 2]) {
      cluster.state.table(NODE).put({ ...cluster.node(number), featureLevel: FEATURE_LEVEL });
    }
    cluster.run({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    cluster.remove(job(2), job(3));

    const loaded = decodeState(encodeState(cluster.state));

    const outputs = [1, 2, 3].map((one) => loaded.ok && loaded.value.expired(job(one))?.outputs);
    expect(outputs).toEqual(["unknown", "some", "none"]);
  });
});

describe("an array that partial reruns have completed", () => {
  function completedInParts(level = FEATURE_LEVEL): Cluster {
    const cluster = new Cluster(level);
    cluster.produce(1, shards(), [0, 1, 1]);
    cluster.produce(2, shards(1, 2), [0, 1], job(1));
    cluster.produce(3, shards(2), [0], job(2));
    return cluster;
  }

  test("passes the elements of every run, and requires them", () => {
    const cluster = completedInParts();
    cluster.depend("any", 1, 2, 3);

    expect(cluster.inputs()).toEqual(["build/0", "build/1", "build/2"]);
    expect(cluster.inputs([node(1)])).toStartWith("unavailable");
  });

  test.each([
    [FEATURE_LEVEL, job(1)],
    [FEATURE_LEVEL, job(2)],
    [FEATURE_LEVEL, elementId(job(1), 0)],
    [STORE_LEVEL, job(1)],
  ])("at level %i fails the job if %s is removed", (level, id) => {
    const cluster = completedInParts(level);
    cluster.remove(id);
    cluster.depend("any", 1, 2, 3);

    expect(cluster.inputs()).toEqual(deleted(id));
  });

  test("keeps a completed element if a later rerun of it fails", () => {
    const cluster = completedInParts();
    cluster.produce(4, shards(0), [1], job(1));
    cluster.remove(elementId(job(3), 2));
    cluster.depend("any", 1, 2, 3, 4);

    expect(cluster.inputs()).toContain("(build/2) has been deleted");
  });

  test("fails the job if its first run is removed, also after a later rerun has failed", () => {
    const cluster = completedInParts();
    cluster.produce(4, shards(2), [1], job(3));
    cluster.remove(job(1));
    cluster.depend("any", 1, 2, 3, 4);

    expect(cluster.inputs()).toEqual(deleted(job(1)));
  });

  test("fails the job if only its last partial rerun is left", () => {
    const cluster = new Cluster();
    cluster.produce(1, shards(), [0, 1, 1]);
    cluster.produce(2, shards(1, 2), [0, 1], job(1));
    cluster.produce(3, shards(2), [0], job(2));
    cluster.remove(job(1), job(2));
    cluster.depend("any", 1, 3);

    expect(cluster.inputs()).toEqual(deleted(job(1)));
  });

  test("does not need a removed run whose every element was replaced", () => {
    const cluster = new Cluster();
    cluster.produce(1, shards(), [1, 1, 1]);
    cluster.produce(2, shards(0, 1, 2), [0, 0, 0], job(1));
    cluster.remove(job(1));
    cluster.depend("any", 1, 2);

    expect(cluster.inputs()).toHaveLength(3);
  });
});

describe("a job that depends on one element", () => {
  const element = elementId(job(1), 1);

  function withDependent(...after: JobId[]): Cluster {
    const cluster = new Cluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    if (after.length > 1) cluster.produce(2, shards(1), [0], element);
    cluster.submit(DEPENDENT, { after: after.map((id) => ({ job: id, when: "any" })) });
    return cluster;
  }

  test("finds its files in the same directory after the element is rerun", () => {
    const cluster = withDependent(element);
    cluster.produce(2, shards(1), [0], element);

    expect(cluster.inputs()).toEqual(["build"]);
    expect(withDependent(element, job(2)).inputs()).toEqual(["build"]);
  });

  test("has the element computed again if its files are lost", () => {
    const cluster = withDependent(element);
    cluster.loseData();

    expect(cluster.recomputed()).toEqual([element]);
  });
});

describe.each([
  ["job", BUILD, [1], ["build"]],
  ["array", shards(), [0, 1, 0], ["build/0", "build/1", "build/2"]],
])("the files of a failed %s", (_kind, spec, exitCodes, files) => {
  function alarm(): Cluster {
    const cluster = new Cluster();
    cluster.produce(1, spec, exitCodes);
    cluster.depend("failure", 1);
    return cluster;
  }

  test("are passed while they can be read, and left out while their node is silent", () => {
    expect(alarm().inputs()).toEqual(files);
    expect(alarm().inputs([node(1)])).toEqual([]);
  });

  test.each([false, true])("are left out when no copy is left (trimmed: %p)", (isTrimmed) => {
    const cluster = alarm();
    cluster.loseData(isTrimmed);

    expect(cluster.inputs()).toEqual([]);
    expect(cluster.recomputed()).toEqual([]);
  });
});

describe("after a restore", () => {
  test("a job waits for a dependency that runs again, and causes no second run", () => {
    const saved = new Cluster();
    saved.produce(1, BUILD);
    saved.depend("any", 1);

    const cluster = saved.restored();

    expect(cluster.inputs()).toStartWith("unavailable");
    expect(cluster.recomputed()).toEqual([]);
  });

  test("lost files that the restore did not repeat are computed again", () => {
    const saved = new Cluster();
    saved.produce(1, shards(), [0, 0, 0]);
    saved.depend("success", 1);

    expect(saved.restored().recomputed()).toEqual([job(1)]);
  });

  test("a job whose own dependency was deleted is not repeated", () => {
    const saved = new Cluster(STORE_LEVEL);
    saved.produce(1, BUILD);
    saved.produce(2, { ...BUILD, after: [{ job: job(1), when: "success" }] });
    saved.remove(job(1));
    saved.depend("success", 2);

    expect(saved.restored().job(2).state).toBe("completed");
  });
});

describe.each([
  "artifacts: 2 skipped: over 1 GiB or 10000 files, or a name that is not UTF-8",
  "artifacts: 2 left out, over 1 GiB or 10000 files",
  "artifacts: cannot save them: Error: ENOSPC",
  "artifacts: they cannot be kept: Error: ENOSPC",
])("a dependency that ended with '%s'", (note) => {
  function produced(exitCode: number): Cluster {
    const cluster = new Cluster();
    cluster.detail = `artifacts: no files match x; ${note}`;
    cluster.produce(1, BUILD, [exitCode]);
    cluster.depend("any", 1);
    return cluster;
  }

  test("fails the job if it completed, and is not computed again", () => {
    const cluster = produced(0);

    expect(cluster.inputs()).toStartWith(`missing: the files of build are incomplete (${note});`);
    expect(cluster.recomputed()).toEqual([]);
  });

  test("passes what was kept if it failed", () => {
    expect(produced(1).inputs()).toEqual(["build"]);
  });
});

test("a pattern that matched no files does not stop a dependent job", () => {
  const cluster = new Cluster();
  cluster.detail = "artifacts: no files match *.gz";
  cluster.produce(1, BUILD);
  cluster.depend("success", 1);

  expect(cluster.inputs()).toEqual(["build"]);
});

test("two arrays with the same name each pass all of their elements", () => {
  const cluster = new Cluster();
  cluster.produce(1, shards(), [0, 0, 0]);
  cluster.produce(2, shards(), [0, 0, 0]);
  cluster.produce(3, shards(1), [0], job(1));
  cluster.depend("success", 1, 2);

  const elements = ["build/0", "build/1", "build/2"];
  expect(cluster.inputs()).toEqual([...elements, ...elements]);
});

test("files that object storage does not find are computed again without waiting for a node", () => {
  const cluster = new Cluster();
  cluster.produce(1, BUILD);
  cluster.depend("success", 1);
  const [blob = expect.unreachable()] = cluster.state.records(BLOB).values();
  cluster.state.table(BLOB).put({ ...blob, holders: [OBJECT_STORE] });
  const missing = { location: "s3://jobs/nl", missingCount: 1, missingIds: blob.id };
  cluster.run({ kind: "set-object-store", state: { ...UNUSED_OBJECT_STORE, ...missing } });

  const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
  const obstacle = inputObstacle(situation, cluster.job(DEPENDENT));

  expect(obstacle).toMatchObject({ kind: "away", isNotFound: true });
  expect(cluster.recomputed()).toEqual([job(1)]);
});

describe("a rerun of a rerun", () => {
  const usedRuns = (cluster: Cluster): readonly JobId[] =>
    jobInputs(cluster.state, cluster.job(DEPENDENT)).flatMap(({ runs }) =>
      runs.map(({ id }) => id),
    );

  function withChain(middleExitCode: number, cluster = new Cluster()): Cluster {
    cluster.produce(1, BUILD);
    cluster.depend("success", 1);
    cluster.produce(2, BUILD, [middleExitCode], job(1));
    cluster.produce(3, BUILD, [0], job(2));
    return cluster;
  }

  test.each([0, 1])("replaces both for a waiting job, if the first exited with %i", (exitCode) => {
    expect(usedRuns(withChain(exitCode))).toEqual([job(3)]);
  });

  test("is kept for the waiting job, except at an earlier feature level", () => {
    const clusters = [withChain(0), withChain(0, new Cluster(STORE_LEVEL))];

    expect(clusters.map((one) => one.state.neededBy(one.job(3)))).toEqual([job(DEPENDENT), null]);
  });

  test("is computed again once if its files are lost, and that is awaited", () => {
    const cluster = withChain(0);
    cluster.loseData();

    expect(cluster.recomputed()).toEqual([job(1)]);
    cluster.produce(4, BUILD, [], job(1));
    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
    expect(inputObstacle(situation, cluster.job(DEPENDENT))?.reruns).toEqual([cluster.job(4)]);
  });

  test("does not mix the elements of an array with those that complete a failed rerun", () => {
    const cluster = new Cluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.depend("success", 1);
    cluster.produce(2, shards(), [0, 1, 0], job(1));
    cluster.produce(3, shards(1), [0], job(2));

    expect(usedRuns(cluster)).toEqual([job(1)]);
  });
});

test("the lost files of a changed rerun are computed again by that rerun, and awaited", () => {
  const cluster = new Cluster();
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
