import { join } from "node:path";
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

export async function readGoldenLog(level: number): Promise<GoldenLog> {
  const text = Buffer.from(Bun.gunzipSync(await Bun.file(goldenLogPath(level)).bytes())).toString();
  return JSON.parse(text) as GoldenLog;
}

/** Whether each outcome was accepted. Why one was rejected is not stored, and may be reworded. */
export const describeOutcomes = ({ outcomes }: Change): string =>
  outcomes.map((outcome) => outcome.kind).join(" ");
