import { copyFileSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Result } from "../../engine/lib/result.ts";
import type { Part } from "./parts.ts";
import { type History, PENDING_PATH, RECORD_PATH, ReleaseRecord } from "./release-record.ts";

/** The results of this clone. They begin as the committed ones, which have the time of each part. */
export function openPending(root: string, history: History): Result<ReleaseRecord, string> {
  const [pending, committed] = [join(root, PENDING_PATH), join(root, RECORD_PATH)];
  mkdirSync(dirname(pending), { recursive: true });
  if (!existsSync(pending) && existsSync(committed)) copyFileSync(committed, pending);
  return ReleaseRecord.open(pending, history);
}

/** Copies the results to the committed file if every part has passed. Returns whether it has. */
export function publishResults(
  root: string,
  record: ReleaseRecord,
  parts: readonly Part[],
): boolean {
  if (parts.some((part) => record.standing(part).kind !== "passed")) return false;
  copyFileSync(join(root, PENDING_PATH), join(root, RECORD_PATH));
  return true;
}
