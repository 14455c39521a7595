import { type JobId, mintJobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { BlobRecord } from "../../../engine/state/blobs/blob.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import type { Fleet } from "../machines/fleet.ts";
import { FleetClient } from "../machines/fleet-client.ts";
import { dataSpec } from "../store/store-workload.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** She has no worker. */
export const BYSTANDER = "user/ann";
export const OWNERS = ["user/bea", "user/eve"] as const;
export const USERS = [BYSTANDER, ...OWNERS];
export const HOST = "desk";
export const HERE = { here: "/home", machine: HOST, artifacts: [], outputs: "optional" } as const;

/** The jobs that users have submitted. Each leaves a small file. */
export class Work {
  readonly #fleet: Fleet;
  readonly #client: FleetClient;
  readonly #random: SimRandom;
  readonly #owners = new Map<JobId, string>();

  constructor(fleet: Fleet, random: SimRandom) {
    this.#fleet = fleet;
    this.#client = new FleetClient(fleet);
    this.#random = random;
  }

  ownerOf(jobId: JobId): string | undefined {
    return this.#owners.get(jobId);
  }

  submit(user: string, change: Partial<JobSpec> = {}): JobId {
    const jobId = mintJobId((n) => this.#random.below(n));
    const base = dataSpec(this.#random, { filesBytes: [1_000], outputBytes: [0], upload: null });
    const spec = encodeSpec({ ...base, onLost: "rerun", isOnLostExplicit: true, ...change });
    this.#owners.set(jobId, user);
    new FleetClient(this.#fleet, user).write({ kind: "submit-jobs", jobs: [{ jobId, spec }] });
    return jobId;
  }

  stateOf(jobId: JobId): string | undefined {
    return this.#client.view().jobs.get(jobId)?.state;
  }

  awaitState(jobId: JobId, wanted: string): void {
    this.#client.await("jobs make progress", () => {
      const state = this.stateOf(jobId);
      return state === wanted ? "" : `${jobId} of ${this.ownerOf(jobId)} is ${state}`;
    });
  }

  filesOf(jobId: JobId): BlobRecord | undefined {
    const view = this.#client.view();
    const attempt = view.attemptsOf(jobId).at(-1);
    return attempt && view.blobs.of(attempt.id, "files");
  }

  /** Waits until the servers alone have as many copies as they would without personal workers. */
  awaitCopies(jobId: JobId): void {
    const { servers, store } = this.#fleet;
    this.awaitState(jobId, "completed");
    this.#client.await("the servers keep their copies", () => {
      const blob = this.filesOf(jobId);
      const copies = servers.filter(({ nodeId }) => blob && store.has(nodeId, blob.id));
      const isKept = copies.length >= Math.min(2, servers.length);
      return isKept ? "" : `the files of ${jobId} are on ${blob?.holders}`;
    });
  }
}
