import { assert } from "../../lib/assert.ts";
import { type BlobId, type Holder, packBlob } from "../../model/blobs/blob-id.ts";
import { noChanges, type SealedBlob } from "../../model/blobs/blob-sync.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { BLOB, type BlobRecord } from "../blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../blobs/object-store.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { job, node, specWith, TestCluster } from "./test-cluster.ts";

export const MIB = 1024 * 1024;

type Stored = {
  readonly user?: string;
  readonly content?: SealedBlob["content"];
  readonly spec?: Partial<JobSpec>;
  readonly copies?: readonly Holder[];
};

/** The one blob of the job with this number. */
export const blobId = (number: number): BlobId => packBlob(String(number).padStart(64, "0"));

/** Three servers, with helpers for finished jobs whose data is on n1. */
export class StoredData extends TestCluster {
  constructor(featureLevel = FEATURE_LEVEL) {
    super({ nodes: 3, featureLevel });
  }

  submitAs(user: string, number: number, change: Partial<JobSpec> = {}): void {
    const jobs = [{ jobId: job(number), spec: encodeSpec(specWith(change)) }];
    this.change({ kind: "submit-jobs", jobs }, { principal: `user/${user}` });
  }

  /** Submits a job that waits for these jobs, and so needs their files. */
  consume(user: string, number: number, producers: readonly number[]): void {
    const after = producers.map((one) => ({ job: job(one), when: "success" }) as const);
    this.submitAs(user, number, { after });
  }

  store(number: number, sizeBytes: number, stored: Stored = {}): void {
    const { user = "alice", content = "files", copies = [] } = stored;
    const id = blobId(number);
    this.submitAs(user, number, { artifacts: ["*"], ...stored.spec });
    this.assign(number);
    this.finish(number, 0);
    const sealed = [{ attemptId: this.newest(number).id, blobs: [{ id, sizeBytes, content }] }];
    this.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
    for (const holder of copies)
      this.run({ kind: "record-blobs", ...noChanges(holder), added: [id] });
  }

  setObjectStore(error = ""): void {
    const state = { ...UNUSED_OBJECT_STORE, location: "s3://jobs/nl", error };
    this.run({ kind: "set-object-store", state });
  }

  blob(number: number): BlobRecord {
    const found = this.state.records(BLOB).get(blobId(number));
    assert(found !== undefined, "a test reads a blob that is recorded");
    return found;
  }
}
