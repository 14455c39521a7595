import type { UnixMillis } from "../../model/ids.ts";
import { FORECAST_MAX, nextStarts } from "../../scheduler/order/next-starts.ts";
import type { ClusterView, QueuedJob } from "../../state/cluster-state.ts";
import {
  type Anchor,
  isBefore,
  ordinalOf,
  type QueuePosition,
} from "../../state/store/pending-queue.ts";

type QueuePage = { readonly jobs: readonly QueuedJob[]; readonly nextCursor: string };

/** What earlier pages have listed. */
type Cursor = {
  /** The ordinals of the jobs from the forecast, which can change between pages. */
  readonly early: Set<number>;
  /** The last of the other jobs, whose relative order never changes. */
  last: QueuePosition | undefined;
};

const POSITION = String.raw`\d{1,16}\.\d{1,16}`;
const CURSOR = new RegExp(
  `^(?:(${POSITION})(?:_(${POSITION}))?)?((?:~[0-9a-z]{1,9}){0,${FORECAST_MAX}})$`,
);
const RADIX = 36;

/**
 * Lists the forecast, and then the other pending jobs in queue order. A job that stays pending is on
 * exactly one page. Returns null if the text is not a cursor.
 */
export function queuePage(view: ClusterView, text: string, limit: number): QueuePage | null {
  const cursor = parseCursor(text);
  if (cursor === null) return null;
  const { early, last } = cursor;
  const isNew = (job: QueuedJob): boolean => !early.has(ordinalOf(job.queueKey));
  const forecast = last === undefined ? nextStarts(view).filter(isNew) : [];
  const jobs = forecast.slice(0, Math.min(limit, FORECAST_MAX - early.size));
  for (const { queueKey } of jobs) early.add(ordinalOf(queueKey));
  for (const job of view.pending()) {
    if ((last !== undefined && !isBefore(last, job)) || !isNew(job)) continue;
    if (jobs.length === limit) return { jobs, nextCursor: cursorText(cursor) };
    jobs.push(job);
    cursor.last = job;
  }
  return { jobs, nextCursor: "" };
}

function parseCursor(text: string): Cursor | null {
  const [, own, anchor, ordinals] = CURSOR.exec(text) ?? [];
  if (ordinals === undefined) return null;
  const last = parsePosition(own);
  const early = ordinals
    .split("~")
    .slice(1)
    .map((one) => Number.parseInt(one, RADIX));
  return { early: new Set(early), last: last && { ...last, anchor: parsePosition(anchor) } };
}

function parsePosition(text: string | undefined): Anchor | undefined {
  if (text === undefined) return undefined;
  const [submittedAt, queueKey] = text.split(".");
  return { submittedAt: Number(submittedAt) as UnixMillis, queueKey: Number(queueKey) };
}

function cursorText({ early, last }: Cursor): string {
  const positions = [last, last?.anchor].flatMap((one) =>
    one ? `${one.submittedAt}.${one.queueKey}` : [],
  );
  return [positions.join("_"), ...early.values().map((one) => one.toString(RADIX))].join("~");
}
