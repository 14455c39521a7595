import type { Job } from "../../../engine/client/client.ts";
import { jobDisplayName } from "../../../engine/ui/view/job-rows.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { PsArgs } from "../ps.ts";

type Order = (one: Job, other: Job) => number;

const by =
  (value: (job: Job) => string): Order =>
  (one, other) =>
    value(one).localeCompare(value(other));

const runMillis = (job: Job, now: number): number =>
  job.startedAt === 0 ? 0 : (job.finishedAt || now) - job.startedAt;

const ORDERS: Readonly<Record<string, (now: number) => Order>> = {
  id: () => by(({ id }) => id),
  name: () => by(jobDisplayName),
  state: () => by(({ state }) => state),
  node: () => by(({ nodeId }) => nodeId),
  age: () => (one, other) => other.submittedAt - one.submittedAt,
  took: (now) => (one, other) => runMillis(one, now) - runMillis(other, now),
};

/** The order that `--sort` specifies; null keeps the cluster's order, newest first. */
export function readSortOrder(args: PsArgs, now: number): Order | null {
  const text = args.sort;
  if (text === undefined) return null;
  const isTurned = text.startsWith("-");
  const key = isTurned ? text.slice(1) : text;
  const order = Object.hasOwn(ORDERS, key) ? ORDERS[key]?.(now) : undefined;
  if (order === undefined) {
    const keys = Object.keys(ORDERS).join(", ");
    throw new UsageError(
      `cannot sort by "${key}"`,
      `one of: ${keys}; prefix with - to reverse the order`,
    );
  }
  return isTurned ? (one, other) => order(other, one) : order;
}
