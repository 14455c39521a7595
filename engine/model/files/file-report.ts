/**
 * What an attempt did with the matches of its artifact patterns (ADR-0133). From feature level 12 on,
 * it is the only record that has the names of files.
 */
export type FileReport = {
  /**
   * In the order of the job's `artifacts`. A result file that is not among them follows. Empty if the
   * attempt collected nothing.
   */
  readonly patterns: readonly PatternFiles[];
  readonly groups: readonly FileGroup[];
  /** Private: the names that the attempt's detail omits, in its order. */
  readonly detailNames: readonly string[];
  /** Whether its `here` directory had a matching file before the attempt. */
  readonly hadMatches: boolean;
  /**
   * How a later attempt recognizes the files that this one wrote. `change-time`: it changed no others.
   * `listed`: their modification or birth time is in the attempt, or they are in `movedIn`. Empty:
   * only some can be recognized. `incomplete`: no time shows them, and `movedIn` has only the first.
   */
  readonly trace: string;
  /** Private: hashes of the paths of written files that have older times, as after `mv`. */
  readonly movedIn: readonly number[];
};

/**
 * A match is written, a leftover or unchanged. If nl should keep it, it is also stored or skipped.
 * Directories do not count, and a file counts for each pattern that it matches.
 */
export type PatternFiles = Readonly<Record<`${Tally}${"Count" | "Bytes"}` | "linkCount", number>>;

export type Tally = "stored" | "written" | "leftover" | "unchanged" | "skipped";

/** Matches in a `here` directory that the attempt did not write. */
export type FileGroup = {
  /** A `GroupKind`, unless a newer node has sent it. */
  readonly kind: string;
  readonly count: number;
  /** Private: the first few. */
  readonly names: readonly string[];
};

export type GroupKind =
  /** Leftovers that were stored. */
  | "resumed"
  /** Leftovers that were left out. */
  | "omitted"
  /** Left out, because they belong to an earlier failed run in a directory that accumulates files. */
  | "earlier"
  /** Left out, because only their change time is new, and no watch has seen whether they were written. */
  | "touched"
  | "unchanged"
  /** Links that were not followed. */
  | "link";

export const NO_FILES: PatternFiles = {
  storedCount: 0,
  storedBytes: 0,
  writtenCount: 0,
  writtenBytes: 0,
  leftoverCount: 0,
  leftoverBytes: 0,
  unchangedCount: 0,
  unchangedBytes: 0,
  skippedCount: 0,
  skippedBytes: 0,
  linkCount: 0,
};

export const EMPTY_REPORT: FileReport = {
  patterns: [],
  groups: [],
  detailNames: [],
  hadMatches: false,
  trace: "",
  movedIn: [],
};

export const GROUP_NAMES_MAX = 4;
export const MOVED_IN_MAX = 128;
/** The 64 of `artifacts`, and the result. */
const PATTERNS_MAX = 65;
const LISTS_MAX = 16;
const NAMES_LENGTH_MAX = 300;
const NAME_LENGTH_MAX = 64;

export function listedNames({ names, count }: Omit<FileGroup, "kind">): string {
  return `${names.join(", ")}${count > names.length ? ` and ${count - names.length} more` : ""}`;
}

/** Limits a report's size in the log, also if a personal worker has sent it. */
export const boundedReport = (report: FileReport): FileReport => ({
  ...report,
  patterns: report.patterns.slice(0, PATTERNS_MAX),
  groups: report.groups.slice(0, LISTS_MAX).map(({ kind, count, names }) => ({
    kind: cut(kind, NAME_LENGTH_MAX),
    count,
    names: names.slice(0, GROUP_NAMES_MAX).map((name) => cut(name, NAME_LENGTH_MAX)),
  })),
  detailNames: report.detailNames.slice(0, LISTS_MAX).map((names) => cut(names, NAMES_LENGTH_MAX)),
  trace: cut(report.trace, NAME_LENGTH_MAX),
  movedIn: report.movedIn.slice(0, MOVED_IN_MAX),
});

const cut = (text: string, lengthMax: number): string => text.slice(0, lengthMax).toWellFormed();

/** An upper bound of a report's size in a message. */
export const fileReportBytes = (report: FileReport | undefined): number =>
  report === undefined ? 0 : Buffer.byteLength(JSON.stringify(report));

/** Protobuf has mutable lists. */
export const fileReportToWire = (report: FileReport) => ({
  ...report,
  patterns: [...report.patterns],
  groups: report.groups.map((group) => ({ ...group, names: [...group.names] })),
  detailNames: [...report.detailNames],
  movedIn: [...report.movedIn],
});
