import { concernsBlobs } from "../../../engine/api/blobs/concerns-blobs.ts";
import { BlobKeeper } from "../../../engine/blobs/blob-keeper.ts";
import { HostWithJobData } from "../../../engine/blobs/host-with-job-data.ts";
import { BLOB_DEFAULTS } from "../../../engine/blobs/settings.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import type { StoreSpace } from "../../../engine/model/blobs/blob-sync.ts";
import type { BlobSource } from "../../../engine/model/blobs/manifest.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { AttemptId } from "../../../engine/model/ids.ts";
import type { BlobControl, BlobStore, ScrubLog } from "../../../engine/platform/blob-store.ts";
import type { TaskHost } from "../../../engine/platform/task-host.ts";
import type { Replica } from "../../../engine/replica/replica.ts";
import { NO_SUSPECTS } from "../../../engine/scheduler/inputs/blob-holders.ts";
import { manifestOf } from "../../../engine/scheduler/inputs/manifest-of.ts";
import { isFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { rpcAddressOf } from "../bootstrap.ts";
import type { StartBucket } from "../bucket/sim-object-store.ts";
import type { SimCluster } from "../cluster.ts";
import type { LeaderCall } from "../node/sim-control-link.ts";
import type { SimNode, SimNodeOptions } from "../node/sim-node.ts";
import { tenth } from "../node/tenth.ts";

export type StorePorts = Pick<BlobControl, "sync"> & {
  readonly startBucket: StartBucket;
  readonly store: BlobStore;
  readonly space: () => StoreSpace;
  /** Null: as in production, a pass takes longer than a run, so none is made. */
  readonly scrubLog: ScrubLog | null;
};

export type SimNodeData = { readonly keeper: BlobKeeper; readonly taskHost: TaskHost };

type Agent = Pick<SimNodeOptions, "nodeId" | "clock" | "timers" | "logger" | "taskHost">;

type Role = Pick<BlobControl, "getInputs"> & {
  readonly takesCopies: boolean;
  readonly servers: () => readonly BlobSource[];
};

const FREQUENT_CHECKS = { scrubMillis: 4_000, scrubPollMillis: 1_000, auditMillis: 5_000 };

/** Starts the data store of a server. */
export function startNodeData(agent: Agent, ports: StorePorts, replica: Replica): SimNodeData {
  const data = start(agent, ports, {
    getInputs: (attemptId, done) => agent.timers.after(1, () => done(inputsOf(replica, attemptId))),
    takesCopies: true,
    servers: () => [],
  });
  replica.listen({
    onFacts: (facts) => {
      if (facts.some(concernsBlobs)) data.keeper.syncSoon();
    },
  });
  return data;
}

/** Starts the data store of a worker node. */
export function startWorkerData(
  agent: Agent,
  ports: StorePorts,
  { cluster, call }: { readonly cluster: SimCluster<SimNode>; readonly call: LeaderCall },
): SimNodeData {
  return start(agent, ports, {
    getInputs: (attemptId, done) =>
      call(done, ({ replica }, answer) => answer(inputsOf(replica, attemptId))),
    takesCopies: false,
    servers: () =>
      cluster.observer.members.map(({ nodeId }) => ({ nodeId, address: rpcAddressOf(nodeId) })),
  });
}

/** Wired as in `engine/node/node-data.ts`. */
function start(
  { nodeId, clock, timers, logger, taskHost }: Agent,
  { store, sync, space, scrubLog }: StorePorts,
  { getInputs, takesCopies, servers }: Role,
): SimNodeData {
  const control = { sync, getInputs };
  const settings = { ...tenth(BLOB_DEFAULTS), ...(scrubLog && FREQUENT_CHECKS) };
  const shared = { store, control, clock, timers, logger, settings };
  const role = { holder: nodeId, takesCopies, relays: servers, ...(scrubLog && { scrubLog }) };
  const keeper = new BlobKeeper({ ...shared, ...role, space, isDiskLow: () => false });
  keeper.start();
  const options = { ...shared, keeper, servers, isRead: () => false };
  return { keeper, taskHost: new HostWithJobData(taskHost, options) };
}

function inputsOf(replica: Replica, attemptId: AttemptId) {
  const { view } = replica;
  const attempt = view.attempt(attemptId);
  const job = attempt && !isFinished(attempt) && view.jobs.get(attempt.jobId);
  if (!job) return err(nlError("forbidden", "the attempt has finished", ""));
  const situation = { view, now: replica.time(), suspects: NO_SUSPECTS };
  return ok(manifestOf(situation, job, () => ({ status: "unavailable", detail: "no record" })));
}
