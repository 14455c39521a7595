import { formatDuration } from "../lib/time/format-duration.ts";
import { TEMPORARY_LOST_AFTER_MILLIS_MAX, type Tenure } from "../state/jobs/node-tenure.ts";
import type { Capacity } from "./capacity.ts";

/** A temporary worker that may leave before the job is done with it. */
export type TenureObstacle = {
  readonly kind: "temporary";
  readonly tenure: Tenure;
  readonly timeLeftMillis: number;
};

const LOST_AFTER_MAX = `${TEMPORARY_LOST_AFTER_MILLIS_MAX / 60_000}m`;

/** A default timeout does not count, or a worker for one hour would get no job. */
export function tenureObstacle(capacity: Capacity, tenure: Tenure | null): TenureObstacle | null {
  const { node, timeLeftMillis, defaultTimeoutMillis } = capacity;
  if (tenure === null || !node.isTemporary) return null;
  if (tenure.kind === "timeout" && tenure.millis === defaultTimeoutMillis) return null;
  if ("millis" in tenure && tenure.millis <= timeLeftMillis) return null;
  return { kind: "temporary", tenure, timeLeftMillis };
}

/** Completes a sentence that starts with the node's name. */
export function tenureReason({ tenure, timeLeftMillis }: TenureObstacle): string {
  if (!("millis" in tenure)) return `is temporary, and the job has ${permanentField(tenure)}`;
  const [remaining, timeout] = [timeLeftMillis, tenure.millis].map((one) => formatDuration(one));
  return `is temporary and has ${remaining} left, less than the job's timeout of ${timeout}`;
}

/** For a job that only its tenure keeps off some node. */
export function tenureCause({ tenure }: TenureObstacle): { words: string; remedy: string } {
  if ("millis" in tenure) {
    const words = `waits for a node that stays for its timeout of ${formatDuration(tenure.millis)}`;
    return { words, remedy: "submit it with a shorter --timeout, or without one" };
  }
  const flag = tenure.kind === "on-lost" ? "--on-lost rerun" : `--lost-after ${LOST_AFTER_MAX}`;
  const words = `waits for a node that is not temporary, because it has ${permanentField(tenure)}`;
  return { words, remedy: `submit it with ${flag}, or add a node: nl cluster add HOST` };
}

const permanentField = ({ kind }: Tenure): string =>
  kind === "on-lost" ? "on_lost: wait" : `a lost_after over ${LOST_AFTER_MAX}`;
