import { cleanLine } from "../../lib/text/clean-text.ts";
import { formatDuration } from "../../lib/time/format-duration.ts";

type Pause = { readonly startedAt: number; readonly principal: string; readonly message: string };

/** "paused by alice 5m ago: database migration". */
export function pauseText({ startedAt, principal, message }: Pause, now: number): string {
  const since = formatDuration(Math.max(0, now - startedAt));
  const user = principal.replace(/^user\//, "");
  return cleanLine(`paused by ${user} ${since} ago${message && `: ${message}`}`);
}
