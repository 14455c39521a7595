import { describe, expect, test } from "bun:test";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { isUnpacked } from "../../model/blobs/manifest.ts";
import { FEATURE_LEVEL, STORE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import { type Dependency, STDOUT_RESULT } from "../../model/job-spec.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../state/blobs/object-store.ts";
import { bindFlow } from "../../state/flows/bind-flow.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, node, specWith } from "../../state/testing/test-cluster.ts";
import { itemsSource } from "../items-source.ts";
import { inputObstacle } from "./input-obstacle.ts";
import { manifestOf } from "./manifest-of.ts";
import { BUILD, DEPENDENT, InputsCluster, shards } from "./testing/inputs-cluster.ts";

const deleted = (id: JobId) =>
  expect.stringMatching(new RegExp(`^missing: job ${id} .*has been deleted`));

describe.each(["success", "any"] as const)("a completed dependency, when: %s,", (when) => {
  test("fails the job by name once it is removed, and is not computed again", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, BUILD);
    cluster.remove(job(1));
    cluster.depend(when, 1);

    expect(cluster.inputs()).toEqual(deleted(job(1)));
    expect(cluster.recomputed()).toEqual([]);
  });

  test("fails the job if one element is removed", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 0, 0]);
    cluster.remove(elementId(job(1), 1));
    cluster.depend(when, 1);

    expect(cluster.inputs()).toContain("(build/1) has been deleted");
  });

  test("is computed again if its files are lost", () => {
    const cluster = new InputsCluster();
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
    const cluster = new InputsCluster(level);
    cluster.produce(1, spec, [exitCode]);
    cluster.remove(job(1));
    cluster.upgrade();
    cluster.depend("any", 1);

    expect(cluster.inputs()).toEqual([]);
  });

  test("does not stop the job of another user, who never receives its files", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, BUILD);
    cluster.remove(job(1));
    const spec = encodeSpec(specWith({ after: [{ job: job(1), when: "success" }] }));
    const jobs = [{ jobId: job(DEPENDENT), spec }];
    cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });

    expect(cluster.inputs()).toEqual([]);
  });

  test("is replaced by its completed rerun, which can be computed again", () => {
    const cluster = new InputsCluster();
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
    "with a tombstone of level %i, prevents the recomputation of its reader",
    (level) => {
      const cluster = new InputsCluster(level);
      cluster.produce(1, BUILD);
      cluster.produce(2, { ...BUILD, after: [{ job: job(1), when: "success" }] });
      cluster.remove(job(1));
      cluster.upgrade();
      cluster.depend("success", 2);
      cluster.loseData();

      expect(cluster.recomputed()).toEqual([]);
      expect(cluster.inputs()).toContain(`its dependency ${job(1)} has been deleted`);
    },
  );

  test("keeps in a snapshot whether it had files", () => {
    const cluster = new InputsCluster(STORE_LEVEL);
    for (const number of [1, 2, 3]) cluster.produce(number, number === 3 ? {} : BUILD);
    cluster.remove(job(1));
    cluster.upgrade();
    cluster.remove(job(2), job(3));

    const loaded = decodeState(encodeState(cluster.state));

    const outputs = [1, 2, 3].map((one) => loaded.ok && loaded.value.expired(job(one))?.outputs);
    expect(outputs).toEqual(["unknown", "some", "none"]);
  });
});

describe("an array that partial reruns have completed", () => {
  function completedInParts(level = FEATURE_LEVEL): InputsCluster {
    const cluster = new InputsCluster(level);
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
  ])("fails the job if level %i has removed %s", (level, id) => {
    const cluster = completedInParts(level);
    cluster.remove(id);
    cluster.upgrade();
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
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [0, 1, 1]);
    cluster.produce(2, shards(1, 2), [0, 1], job(1));
    cluster.produce(3, shards(2), [0], job(2));
    cluster.remove(job(1), job(2));
    cluster.depend("any", 1, 3);

    expect(cluster.inputs()).toEqual(deleted(job(1)));
  });

  test("does not need a removed run whose every element was replaced", () => {
    const cluster = new InputsCluster();
    cluster.produce(1, shards(), [1, 1, 1]);
    cluster.produce(2, shards(0, 1, 2), [0, 0, 0], job(1));
    cluster.remove(job(1));
    cluster.depend("any", 1, 2);

    expect(cluster.inputs()).toHaveLength(3);
  });
});

describe("a job that depends on one element", () => {
  const element = elementId(job(1), 1);

  function withDependent(...after: JobId[]): InputsCluster {
    const cluster = new InputsCluster();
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

    expect(cluster.recomputed()).toEqual([job(1)]);
  });
});

describe.each([
  ["job", BUILD, [1], ["build"]],
  ["array", shards(), [0, 1, 0], ["build/0", "build/1", "build/2"]],
])("the files of a failed %s", (_kind, spec, exitCodes, files) => {
  function alarm(): InputsCluster {
    const cluster = new InputsCluster();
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
    const saved = new InputsCluster();
    saved.produce(1, BUILD);
    saved.depend("any", 1);

    const cluster = saved.restored();

    expect(cluster.inputs()).toStartWith("unavailable");
    expect(cluster.recomputed()).toEqual([]);
  });

  test("lost files that the restore did not repeat are computed again", () => {
    const saved = new InputsCluster();
    saved.produce(1, shards(), [0, 0, 0]);
    saved.depend("success", 1);

    expect(saved.restored().recomputed()).toEqual([job(1)]);
  });

  test("a job whose own dependency was deleted is not repeated", () => {
    const saved = new InputsCluster(STORE_LEVEL);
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
  function produced(exitCode: number): InputsCluster {
    const cluster = new InputsCluster();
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
  const cluster = new InputsCluster();
  cluster.detail = "artifacts: no files match *.gz";
  cluster.produce(1, BUILD);
  cluster.depend("success", 1);

  expect(cluster.inputs()).toEqual(["build"]);
});

test("two arrays with the same name each pass all of their elements", () => {
  const cluster = new InputsCluster();
  cluster.produce(1, shards(), [0, 0, 0]);
  cluster.produce(2, shards(), [0, 0, 0]);
  cluster.produce(3, shards(1), [0], job(1));
  cluster.depend("success", 1, 2);

  const elements = ["build/0", "build/1", "build/2"];
  expect(cluster.inputs()).toEqual([...elements, ...elements]);
});

test("files that object storage does not find are computed again without waiting for a node", () => {
  const cluster = new InputsCluster();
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

describe("a step after an indirect ancestor", () => {
  const PRINTS = { result: STDOUT_RESULT, outputs: "optional" } as const;
  const NAMES = 'echo "$NL_RESULT_COUNT"';

  /** Runs count and check, and returns the results that report receives, or why it does not start. */
  function received(
    script: string,
    { exitCode = 0, change = (_cluster: InputsCluster): void => undefined } = {},
  ) {
    const cluster = new InputsCluster();
    const after = (id: string, when: Dependency["when"]) => ({ after: [{ job: id, when }] });
    const jobs = [
      { name: "count", ...PRINTS },
      { name: "check", ...after("count", "any") },
      { name: "report", command: ["sh", "-ec", script], ...after("check", "success") },
    ].map((fields) => ({ name: fields.name, spec: specWith(fields) }));
    const bound = bindFlow({ flowId: job(1), name: "total", jobs });
    const flow = bound.ok ? bound.value : expect.unreachable();
    cluster.run({ kind: "submit-flow", flow, mayUseAll: false });
    const [count, check, report] = flow.jobs.map(({ jobId }) => jobId) as [JobId, JobId, JobId];
    cluster.runAttempt(count, exitCode);
    cluster.runAttempt(check, 0);
    change(cluster);
    const situation = { view: cluster.state, now: cluster.now, suspects: new Set<NodeId>() };
    const step = cluster.state.jobs.get(report) ?? expect.unreachable();
    const answer = manifestOf(situation, step, () => expect.unreachable());
    if (answer.status !== "ready") return `${answer.status}: ${answer.detail}`;
    expect(answer.manifest.inputs.filter(isUnpacked)).toEqual([]);
    return answer.manifest.inputs.map(({ directory }) => directory);
  }

  const enlarge = ({ state }: InputsCluster): void => {
    for (const blob of [...state.records(BLOB).values()])
      state.table(BLOB).put({ ...blob, sizeBytes: 2 ** 30 });
  };

  test.each([NAMES, "./report"])("%s receives its result, and none of its files", (script) => {
    expect(received(script)).toEqual(["count"]);
  });

  test.each([
    ["has not completed", { exitCode: 1 }],
    ["no longer stored", { change: (cluster: InputsCluster) => cluster.loseData() }],
  ])("fails only if it names a result that %s", (why, how) => {
    expect(received(NAMES, how)).toMatch(new RegExp(`^missing: .*${why}`));
    expect(received("./report", how)).toEqual([]);
  });

  test("may give a default for an ancestor that has not completed", () => {
    expect(received(`echo \${NL_RESULT_COUNT:-0}`, { exitCode: 1 })).toEqual([]);
  });

  test("fetches large files only for a result that it names", () => {
    expect(received(NAMES, { change: enlarge })).toEqual(["count"]);
    expect(received("./report", { change: enlarge })).toEqual([]);
  });
});
