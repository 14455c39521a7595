import type { Job } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { isUnnamed, scriptOf } from "../../model/jobs/default-name.ts";
import { formatClock, type Mark } from "./format.ts";

type Count = (count: number) => string;

const GLYPHS: Readonly<Record<string, Mark>> = {
  pending: { glyph: "○", tone: "muted" },
  assigned: { glyph: "◌", tone: "muted" },
  running: { glyph: "●", tone: "live" },
  completed: { glyph: "✓", tone: "ok" },
  failed: { glyph: "✗", tone: "error" },
  cancelled: { glyph: "⊘", tone: "warn" },
  skipped: { glyph: "–", tone: "muted" },
};

const names = new WeakMap<Job, string>();

/**
 * The job's name, or its command if unnamed, plus the index and item of an array element. Cached,
 * because the filter reads it on every key press.
 */
export function jobDisplayName(job: Job): string {
  const known = names.get(job);
  if (known !== undefined) return known;
  const named = job.spec?.name ?? "";
  const own = named === "" ? (job.spec?.command ?? []).join(" ") : named;
  const item = job.arrayItem ? ` ${shortItem(job.arrayItem)}` : "";
  const name = cleanLine(job.array === "" ? own : `${own}/${job.arrayIndex}${item}`);
  names.set(job, name);
  return name;
}

/** What the screens call a job. An unnamed one shows its command, because many are called `sh`. */
export function jobTitle(job: Job): string {
  return titles.get(job) ?? rememberTitle(job);
}

const titles = new WeakMap<Job, string>();

function rememberTitle(job: Job): string {
  const { spec, flow, schedule, origin, array, elements } = job;
  const isAlone = !flow && !schedule && !origin && !array && !elements;
  const title = isAlone && spec && isUnnamed(spec) ? commandText(job) : jobDisplayName(job);
  titles.set(job, title);
  return title;
}

/** The command on one line: a script as written, or else the arguments quoted for a shell. */
export function commandText({ spec }: Job): string {
  const command = spec?.command ?? [];
  const text = scriptOf(command) ?? command.map(shellWord).join(" ");
  const lines = text.split("\n").map((line) => line.trim());
  return cleanLine(lines.filter((line) => line !== "").join(" ↵ "));
}

/** The job's image, or its driver if it runs without one. */
export function runtimeText({ spec, attempts }: Job): string {
  if (spec?.image) return cleanLine(spec.image);
  const driver = attempts.at(-1)?.driver || spec?.driver || "auto";
  return driver === "docker" ? "default image" : `driver ${cleanLine(driver)}`;
}

const ITEM_LENGTH_MAX = 60;

/** The end of a long item is kept, because paths and URLs differ there. */
export const shortItem = (item: string): string =>
  item.length <= ITEM_LENGTH_MAX ? item : `…${item.slice(1 - ITEM_LENGTH_MAX).toWellFormed()}`;

export const stateTone = ({
  state,
  reason,
}: Pick<Job, "state"> & Partial<Pick<Job, "reason">>): Mark =>
  GLYPHS[reason === "skipped" ? reason : state] ?? { glyph: "?", tone: "plain" };

/** A job that failed because of a dependency has no output, and only repeats that failure. */
export const hasFailed = ({ state, reason }: Job): boolean =>
  state === "failed" && reason !== "dependency";

/** Failure reasons for which the exit code is informative. For the others, nl stopped the task. */
const REASONS_WITH_EXIT_CODE: readonly string[] = ["exit-code", "signal", "killed"];

/** The exit code if it explains the failure, otherwise null (as for a timeout). */
export const failureExitCode = ({ state, reason, exitCode }: Job): number | null =>
  state === "failed" && REASONS_WITH_EXIT_CODE.includes(reason) ? (exitCode ?? null) : null;

/** "failed exit 137", "failed timeout", "running cancelling", "pending backoff", "running 37/200 done". */
export function stateText(job: Job): string {
  if (job.reason === "skipped") return job.reason;
  if (job.reason === "blocked" && awaitsApproval(job)) return "needs approval";
  if (job.elements !== undefined) {
    return progressText(job, shortCount).replace(/^(running \w+\/\w+)/, "$1 done");
  }
  const code = failureExitCode(job);
  if (code !== null) return `failed exit ${code}`;
  const isPlain = job.reason === "" || job.reason === "queued" || job.reason === job.state;
  return isPlain ? job.state : `${job.state} ${job.reason}`;
}

/** The state of an array. Its progress counts the elements that ran to their end. */
export function progressText({ state, reason, elements }: Job, format: Count = String): string {
  const { total = 0, completed = 0, failed = 0 } = elements ?? {};
  if (state === "failed") return `failed ${format(failed)} of ${format(total)}`;
  const word = reason === "cancelling" ? reason : state;
  const failures = failed === 0 ? "" : `, ${format(failed)} failed`;
  return `${word} ${format(completed + failed)}/${format(total)}${failures}`;
}

/** `stateText` for a narrow column: `running 37/200 ✗3`. */
export const shortStateText = (job: Job): string =>
  stateText(job).replace(/(?: done)?, (\w+) failed$/, " ✗$1");

/** Abbreviates a count for a narrow column. */
const shortCount = (count: number): string =>
  count < 10_000 ? String(count) : `${Math.floor(count / 1_000)}k`;

/** The job's run time; `-` if it has not run. An array runs from its submission. */
export function jobTimeText(job: Job, now: number): string {
  if (job.startedAt === 0 && !job.elements?.created) return "-";
  const from = job.startedAt > 0 ? job.startedAt : job.submittedAt;
  const until = job.finishedAt > 0 ? job.finishedAt : now;
  return formatClock(Math.max(0, until - from));
}

/** The question while it is open, then the user who approved it. A rejection is in the job's detail. */
export function approvalText(job: Job): string {
  if (awaitsApproval(job)) return cleanLine(job.spec?.approve.trim() ?? "");
  const { decision = "", decidedBy = "" } = job.approval ?? {};
  return decision === "approved"
    ? cleanLine(`approved by ${decidedBy.replace(/^user\//, "")}`)
    : "";
}
