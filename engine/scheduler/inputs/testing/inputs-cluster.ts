import { assert } from "../../../lib/assert.ts";
import { packBlob } from "../../../model/blobs/blob-id.ts";
import { blobsOf } from "../../../model/blobs/manifest.ts";
import { FEATURE_LEVEL } from "../../../model/feature-level.ts";
import type { JobId, NodeId } from "../../../model/ids.ts";
import type { Dependency, JobSpec } from "../../../model/job-spec.ts";
import { BLOB } from "../../../state/blobs/blob.ts";
import type { ClusterState } from "../../../state/create-state.ts";
import { elementId } from "../../../state/jobs/element-id.ts";
import { encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { restoreState } from "../../../state/snapshot/restore-state.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../../../state/testing/test-cluster.ts";
import { inputObstacle } from "../input-obstacle.ts";
import { lostWork } from "../lost-work.ts";
import { manifestOf } from "../manifest-of.ts";

export const BUILD = { name: "build", artifacts: ["*"], result: "r.json" };
export const DEPENDENT = 99;
export const shards = (...only: number[]): Partial<JobSpec> => ({
  ...BUILD,
  array: { count: 3, maxParallel: 0, items: [], only },
});

export class InputsCluster extends TestCluster {
  /** What the node reports with the end of each attempt. */
  detail = "";
  #blobs = 0;

  constructor(featureLevel = FEATURE_LEVEL, state?: ClusterState) {
    super({ nodes: 2, featureLevel, ...(state && { state }) });
  }

  restored(): InputsCluster {
    const bootstrap = {
      clusterId: "c2",
      clusterName: "test",
      at: this.now,
      members: [nodeInfo(1)],
    };
    return new InputsCluster(FEATURE_LEVEL, restoreState(this.state, bootstrap));
  }

  /** Runs a job, or each element of an array, on n1 and stores its files. */
  produce(number: number, change: Partial<JobSpec>, exitCodes = [0], rerunOf?: JobId): void {
    const spec = encodeSpec(specWith(change));
    const submitted = { jobId: job(number), spec, ...(rerunOf && { rerunOf }) };
    this.run({ kind: "submit-jobs", jobs: [submitted] });
    for (const [position, exitCode] of exitCodes.entries()) {
      const index = change.array?.only[position] ?? position;
      this.runAttempt(change.array ? elementId(job(number), index) : job(number), exitCode);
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
    const answer = manifestOf(situation, this.job(DEPENDENT), () => {
      throw new Error("all files have a record");
    });
    if (answer.status !== "ready") return `${answer.status}: ${answer.detail}`;
    return [...blobsOf(answer.manifest).values()].map((name) => name.replace("the files of ", ""));
  }

  recomputed(): readonly JobId[] {
    const situation = { view: this.state, now: this.now, suspects: new Set<NodeId>() };
    const waiting = this.job(DEPENDENT);
    const lost = new Set(inputObstacle(situation, waiting)?.recomputable);
    return lostWork(this.state, { waiting: [waiting], lost }).map(({ rerunOf }) => rerunOf);
  }

  runAttempt(jobId: JobId, exitCode: number): void {
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    this.change({ kind: "assign-attempts", assignments: [assignment] });
    const attempt = this.state.attemptsOf(jobId)[0];
    assert(attempt !== undefined, "the job was assigned");
    this.reportAttempt(attempt, { end: "exited", exitCode, detail: this.detail });
    const id = packBlob(String(++this.#blobs).padStart(64, "0"));
    const blobs = [{ id, content: "files", sizeBytes: 1 }] as const;
    const others = { uploads: [], added: [], dropped: [], trimmed: [] };
    const sealed = [{ attemptId: attempt.id, blobs }];
    this.run({ kind: "record-blobs", holder: node(1), sealed, ...others });
  }
}
