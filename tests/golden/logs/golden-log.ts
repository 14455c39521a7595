import { join } from "node:path";
import type { LIMITS } from "../../../engine/model/limits.ts";
import type { Change } from "../../../engine/state/apply.ts";

/** Log entries as a released version encoded them, and what that version made of them. */
export type GoldenLog = {
  /** The commit that recorded it. */
  readonly commit: string;
  /** The snapshots before the first and after the last entry, in base64. */
  readonly before: string;
  readonly after: string;
  readonly entries: readonly GoldenEntry[];
};

export type GoldenEntry = {
  /** The encoded command, in base64. */
  readonly data: string;
  /** See `describeOutcomes`. */
  readonly outcomes: string;
  /** The state hash after the entry. */
  readonly hash: string;
};

export const goldenLogPath = (level: number): string =>
  join(import.meta.dir, `level-${level}.json.gz`);

export const readGoldenLog = (level: number): Promise<GoldenLog> => readJson(goldenLogPath(level));

/**
 * Short logs, each of which reaches a rule of an earlier level that no level's log does. Some
 * were recorded with lower limits, because they need a record to be evicted.
 */
export const readBranchLogs = (): Promise<
  readonly (GoldenLog & { limits?: Partial<typeof LIMITS> })[]
> => readJson(join(import.meta.dir, "legacy-branches.json.gz"));

async function readJson<T>(path: string): Promise<T> {
  return JSON.parse(Buffer.from(Bun.gunzipSync(await Bun.file(path).bytes())).toString()) as T;
}

/** Whether each outcome was accepted. Why one was rejected is not stored, and may be reworded. */
export const describeOutcomes = ({ outcomes }: Pick<Change, "outcomes">): string =>
  outcomes.map((outcome) => outcome.kind).join(" ");
