import { moduleGraph } from "./import-graph.ts";
import type { Part } from "./parts.ts";
import type { RecordedTime } from "./recorded-times.ts";
import type { ReleaseRecord, Standing } from "./release-record.ts";
import { ROOT } from "./repository.ts";

/** What a part still costs until the release. */
export type Remaining = {
  readonly part: Part;
  readonly standing: Standing;
  /** 0 if it has passed. Null if no time is recorded. */
  readonly seconds: number | null;
  /** Of the whole part, which a new version repeats. */
  readonly wholeSeconds: number | null;
  /** The due files without a time. If there is one, the time of the whole part counts. */
  readonly unmeasured: readonly string[];
};

/** The files that ran side by side on the two cores of the recorded times. */
const RECORDED_LANES = 3;

const LONG_FORM = /runsTier\("release"\)/;

export function remainingOf(
  part: Part,
  record: ReleaseRecord,
  times: readonly RecordedTime[],
): Remaining {
  const standing = record.standing(part);
  const wholeSeconds = record.secondsOf(part);
  const whole = { part, standing, seconds: wholeSeconds, wholeSeconds, unmeasured: [] };
  if (standing.kind === "passed") return { ...whole, seconds: 0 };
  if (standing.kind !== "due") return whole;
  if (standing.part.kind !== "files" || !standing.part.isPartial) return whole;
  const paths = standing.part.paths();
  const unmeasured = paths.filter((path) => secondsOfFile(path, times) === null);
  if (unmeasured.length > 0) return { ...whole, unmeasured };
  return { ...whole, seconds: inLanes(paths.flatMap((path) => secondsOfFile(path, times) ?? [])) };
}

/** The first word is the name of the part, which the hosted workflow reads. */
export function partLine({ part, standing, seconds }: Remaining): string {
  const minutes =
    standing.kind === "passed" ? "" : `${seconds === null ? "?" : minutesOf([seconds])} min`;
  const columns = [part.name.padEnd(18), part.tier.padEnd(8), standing.kind.padEnd(7)];
  return `${columns.join(" ")} ${minutes.padStart(6)}  ${part.summary}; ${standing.summary}`;
}

/** The totals, after everything that they cannot count. */
export function totalLines(parts: readonly Remaining[]): readonly string[] {
  const total = (key: "seconds" | "wholeSeconds", text: string): string => {
    const unknown = parts.filter((one) => one[key] === null).map(({ part }) => part.name);
    const rest = unknown.length === 0 ? "" : `, and no time is recorded for ${unknown.join(", ")}`;
    return `${minutesOf(parts.flatMap((one) => one[key] ?? []))} recorded minutes ${text}${rest}`;
  };
  return [
    ...parts.filter(({ unmeasured }) => unmeasured.length > 0).map(unmeasuredLine),
    total("wholeSeconds", "for a new version"),
    total("seconds", "until the release"),
  ];
}

/** A shorter form says nothing about the time of a file that has a long one. */
function secondsOfFile(path: string, times: readonly RecordedTime[]): number | null {
  const hasLongForm = LONG_FORM.test(moduleGraph(ROOT).sources.get(path) ?? "");
  const tiers = hasLongForm ? ["release"] : ["release", "ci", "default"];
  const rows = times.filter(({ name }) => name === path);
  return (
    tiers.flatMap((tier) => rows.filter((row) => row.tier === tier))[0]?.elapsedSeconds ?? null
  );
}

/** As in a run, the longest file starts first, and each starts in the lane that is free first. */
function inLanes(seconds: readonly number[]): number {
  let lanes = Array.from({ length: RECORDED_LANES }, () => 0);
  for (const file of seconds.toSorted((a, b) => b - a)) {
    const [first = 0, ...others] = lanes.toSorted((a, b) => a - b);
    lanes = [first + file, ...others];
  }
  return Math.max(...lanes);
}

const minutesOf = (seconds: readonly number[]): number =>
  Math.ceil(seconds.reduce((sum, one) => sum + one, 0) / 60);

const unmeasuredLine = ({ part, unmeasured }: Remaining): string =>
  `All of ${part.name} is counted, because a due file has no recorded time; to record it, run: ` +
  `NL_TEST_TIER=release scripts/test measure ${unmeasured.join(" ")}`;
