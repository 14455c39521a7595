import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../../engine/model/ids.ts";
import type { Logger } from "../../../engine/platform/logger.ts";
import { bootstrapBytes, bootstrapMeta } from "../bootstrap.ts";
import { healthyNodesRunJobs } from "../broken/healthy-nodes-run-jobs.ts";
import { sameAsRelease } from "../checkers/jobs/same-as-release.ts";
import { jobCheckers, raftCheckers } from "../checkers.ts";
import { Observer } from "../observer.ts";
import type { Trace } from "../run.ts";
import { latestMillisOf } from "../world/network.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { VirtualTime } from "../world/virtual-time.ts";
import type { NodeProfile } from "./node-profile.ts";
import { ELECTION_TICKS } from "./sim-node.ts";

type Run = { readonly seed: number; readonly time: VirtualTime; readonly trace: Trace };

/** An observer with the checkers of Raft and of jobs. */
export function createNodeObserver(profile: NodeProfile, { seed, time, trace }: Run): Observer {
  const { nodeCount, disk, tickMillis, heartbeatTicks, featureLevel } = profile;
  const bootstrap = bootstrapMeta(nodeCount, featureLevel);
  const observer = new Observer({ seed, time, nodeCount, disk, bootstrap, trace });
  const now = (): number => time.now;
  const clock = (): UnixMillis => (EPOCH_MILLIS + time.now) as UnixMillis;
  const latestMillis = latestMillisOf(profile.network);
  const ticks = { electionTicks: ELECTION_TICKS, heartbeatTicks, tickMillis };
  const timing = { now, ...ticks, latestMillis };
  observer.use([
    ...raftCheckers(observer.members, bootstrap.conf, timing),
    // The checker of schedules follows a single one. Layers with several check their own.
    ...jobCheckers(clock, observer.coverage, featureLevel).filter(
      ({ onSchedule }) => !((profile.schedules || profile.isAboutMachines) && onSchedule),
    ),
    ...(featureLevel <= OLDEST_LEVEL
      ? [sameAsRelease(bootstrapBytes(nodeCount, featureLevel))]
      : []),
    ...(profile.hasBrokenNode ? [healthyNodesRunJobs(clock, observer.coverage)] : []),
  ]);
  return observer;
}

export const traceLogger = (observer: Observer, nodeId: NodeId): Logger => ({
  log: (level, message, fields) => {
    if (level === "debug") return;
    observer.traceLine(() => `${nodeId} ${level}: ${message} ${JSON.stringify(fields ?? {})}`);
  },
});
