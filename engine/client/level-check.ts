import { ClusterService, type ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { NodesService } from "../../proto/gen/nl/v1/nodes.ts";
import type { Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";

type ReadLevel = () => Promise<Result<Pick<ClusterStatus, "featureLevel">, NlError>>;

/** What it takes to inspect, pause and stop a cluster before its upgrade. */
const AT_ANY_LEVEL: ReadonlySet<string> = new Set(
  [
    ClusterService.getStatus,
    ClusterService.listMembers,
    ClusterService.pauseCluster,
    ClusterService.resumeCluster,
    NodesService.listNodes,
    NodesService.getLiveUsage,
  ].map(({ path }) => path),
);

/** The feature level that a call needs, unless its request has newer fields. */
export const levelOfCall = (path: string): number => (AT_ANY_LEVEL.has(path) ? 0 : OLDEST_LEVEL);

/**
 * A server ignores the fields that it does not know, and would store less or return more than the
 * request says. So a call waits until the cluster is known to have its level, which never falls.
 */
export class LevelCheck {
  readonly #read: ReadLevel;
  #known = 0;
  #reading: ReturnType<ReadLevel> | null = null;

  constructor(read: ReadLevel) {
    this.#read = read;
  }

  has(level: number): boolean {
    return level <= this.#known;
  }

  /** Null if the cluster has the level. Concurrent calls share one request, and keep their order. */
  async require(level: number): Promise<NlError | null> {
    if (this.has(level)) return null;
    this.#reading ??= this.#read().finally(() => {
      this.#reading = null;
    });
    const status = await this.#reading;
    if (!status.ok) return status.error;
    this.#known = status.value.featureLevel;
    return this.has(level) ? null : tooOld(level, this.#known);
  }
}

const tooOld = (needed: number, level: number): NlError =>
  level < OLDEST_LEVEL
    ? nlError(
        "refused",
        `the cluster is at feature level ${level}, but this nl needs level ${OLDEST_LEVEL} (version 1.6.0) or later`,
        "use the cluster's own version of nl, or upgrade the cluster: nl help upgrades",
      )
    : nlError(
        "refused",
        `the request uses fields that require feature level ${needed}, but the cluster is at level ${level}`,
        "upgrade every node, or remove the newer fields: nl help upgrades",
      );
