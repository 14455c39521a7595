import { concernsBlobs } from "../../../engine/api/blobs/follow-blobs.ts";
import { BlobKeeper } from "../../../engine/blobs/blob-keeper.ts";
import { HostWithJobData } from "../../../engine/blobs/host-with-job-data.ts";
import { BLOB_DEFAULTS } from "../../../engine/blobs/settings.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { BlobControl, BlobStore } from "../../../engine/platform/blob-store.ts";
import type { TaskHost } from "../../../engine/platform/task-host.ts";
import type { Replica } from "../../../engine/replica/replica.ts";
import { NO_SUSPECTS } from "../../../engine/scheduler/inputs/blob-holders.ts";
import { manifestOf } from "../../../engine/scheduler/inputs/manifest-of.ts";
import { isFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import type { SimNodeOptions } from "../node/sim-node.ts";
import { tenth } from "../node/tenth.ts";

export type StorePorts = Pick<BlobControl, "sync"> & { readonly store: BlobStore };

export type SimNodeData = { readonly keeper: BlobKeeper; readonly taskHost: TaskHost };

/** Starts the data store of a server, wired as in `engine/node/node-data.ts`. */
export function startNodeData(
  { nodeId, clock, timers, logger, taskHost }: SimNodeOptions,
  { store, sync }: StorePorts,
  replica: Replica,
): SimNodeData {
  const getInputs: BlobControl["getInputs"] = (attemptId, done) =>
    timers.after(1, () => {
      const { view } = replica;
      const attempt = view.attempt(attemptId);
      const job = attempt && !isFinished(attempt) && view.jobs.get(attempt.jobId);
      if (!job) return done(err(nlError("forbidden", "the attempt has finished", "")));
      const situation = { view, now: replica.time(), suspects: NO_SUSPECTS };
      done(ok(manifestOf(situation, job, () => ({ status: "unavailable", detail: "no record" }))));
    });
  const control = { sync, getInputs };
  const shared = { store, control, clock, timers, logger, settings: tenth(BLOB_DEFAULTS) };
  const role = { holder: nodeId, takesCopies: true, relays: () => [] };
  const keeper = new BlobKeeper({ ...shared, ...role, isDiskLow: () => false });
  replica.listen({
    onFacts: (facts) => {
      if (facts.some(concernsBlobs)) keeper.syncSoon();
    },
  });
  keeper.start();
  const options = { ...shared, keeper, servers: () => [], isRead: () => false };
  return { keeper, taskHost: new HostWithJobData(taskHost, options) };
}
