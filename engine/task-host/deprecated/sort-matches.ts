import { cleanLine } from "../../lib/text/clean-text.ts";
import {
  type FileReport,
  GROUP_NAMES_MAX,
  type GroupKind,
  MOVED_IN_MAX,
} from "../../model/files/file-report.ts";
import type { EarlierWork } from "../../platform/task-host.ts";
import {
  isDatedIn,
  isIn,
  isPartlyListed,
  type Leftover,
  type Listed,
  leftoverOf,
  pathHash,
  versionOf,
} from "./file-origin.ts";
import { type Entry, findMatches, type Search } from "./find-matches.ts";
import {
  addWatch,
  drainEvents,
  hasOverflowed,
  WATCHES_MAX,
  type WasWritten,
  type Watch,
  writesIn,
} from "./write-watch.ts";

/** The matches before the attempt, by the bytes of their paths. */
export type Listing = {
  readonly at: number;
  readonly versions: ReadonlyMap<string, Listed>;
  /** Nothing is known about the files below these directories. */
  readonly unsearched: ReadonlySet<string>;
  /** Of the directories that have matching files, and of each file behind a link. */
  readonly watches: ReadonlyMap<string, Watch | undefined>;
};

/** What decides whether a match is the job's work. */
export type Sorting = EarlierWork & {
  readonly before: Listing;
  readonly resumes?: boolean | undefined;
  /** The inotify instance that the listing has used, if there is one. */
  readonly watch: number | null;
  /** What the task host has read from it. */
  readonly events?: readonly string[];
};

export type Origin = "written" | Exclude<GroupKind, "link">;

const NAME_LENGTH_MAX = 48;

export const keyOf = ({ path }: { readonly path: Buffer }): string => path.toString("latin1");

/** With its final slash, so that it differs from the path of any file. */
const directoryOf = (key: string): string => key.slice(0, key.lastIndexOf("/") + 1);

export async function listMatches(
  search: Search & Pick<Sorting, "watch">,
  onEntry: () => void,
): Promise<Listing> {
  const [versions, unsearched] = [new Map<string, Listed>(), new Set<string>()];
  const watches = new Map<string, Watch | undefined>();
  const watchOnce = (key: string): void => {
    if (search.watch === null || watches.has(key)) return;
    const path = Buffer.concat([Buffer.from(`${search.here}/`), Buffer.from(key, "latin1")]);
    watches.set(key, watches.size < WATCHES_MAX ? addWatch(search.watch, path) : undefined);
  };
  for await (const found of findMatches(search, onEntry)) {
    if (found.kind === "unsearched") unsearched.add(keyOf(found));
    if (found.kind !== "match") continue;
    const [key, { kind, stats }] = [keyOf(found.entry), found.entry];
    versions.set(key, { version: versionOf(stats), changedAt: stats.ctimeMs });
    if (kind !== "directory") watchOnce(found.isBehindLink ? key : directoryOf(key));
  }
  return { at: Date.now(), versions, unsearched, watches };
}

/** Sorts the matches after an attempt by their origin, and builds that part of its report. */
export class SortedMatches {
  readonly #sorting: Sorting;
  readonly #wasWritten: WasWritten;
  readonly #endedAt = Date.now();
  readonly #groups = new Map<GroupKind, { readonly names: string[]; count: number }>();
  readonly #movedIn: number[] = [];
  /** Those of `#movedIn` that not even their change time shows. */
  readonly #timeless: number[] = [];
  readonly #hasOverflowed: boolean;
  #hasChangedOthers = false;
  #untraced: string | undefined;

  constructor(sorting: Sorting) {
    this.#sorting = sorting;
    const events = drainEvents(sorting.watch, new Set(sorting.events));
    this.#wasWritten = writesIn(events);
    this.#hasOverflowed = hasOverflowed(events);
  }

  /** The first match whose origin is unknown because the evidence ran out. It fails the attempt. */
  get untraced(): string | undefined {
    return this.#untraced;
  }

  get report(): Omit<FileReport, "patterns" | "detailNames"> {
    const isListed = this.#movedIn.length <= MOVED_IN_MAX;
    const trace = this.#hasChangedOthers ? (isListed ? "listed" : "") : "change-time";
    const listed = this.#sorting.before.versions.values();
    return {
      groups: [...this.#groups].map(([kind, { count, names }]) => ({
        kind,
        count,
        names: names.toSorted(),
      })),
      hadMatches: listed.some(({ version }) => version !== "directory"),
      trace: this.#timeless.length > MOVED_IN_MAX ? "incomplete" : trace,
      movedIn: isListed ? this.#movedIn : this.#timeless.slice(0, MOVED_IN_MAX),
    };
  }

  add(entry: Entry): Origin {
    const origin = this.#originOf(entry);
    if (entry.kind === "directory") return origin;
    if (origin === "written") this.#noteWritten(entry);
    else this.name(origin, entry.path);
    if (origin === "resumed" && isPartlyListed(entry, this.#sorting))
      this.#untraced ??= `${entry.path}`;
    return origin;
  }

  name(kind: GroupKind, path: Buffer): void {
    const group = this.#groups.getOrInsertComputed(kind, () => ({ names: [], count: 0 }));
    group.count += 1;
    if (group.count <= GROUP_NAMES_MAX) group.names.push(shortName(`${path}`));
  }

  #noteWritten(entry: Entry): void {
    const period = { from: this.#sorting.before.at, to: this.#endedAt };
    if (isDatedIn(period, entry)) return;
    const lists = isIn(period, entry.stats.ctimeMs)
      ? [this.#movedIn]
      : [this.#movedIn, this.#timeless];
    for (const list of lists) if (list.length <= MOVED_IN_MAX) list.push(pathHash(entry.path));
  }

  #originOf(entry: Entry): Origin {
    const { before } = this.#sorting;
    const key = keyOf(entry);
    const listed = before.versions.get(key);
    if (listed?.version !== versionOf(entry.stats)) return "written";
    const hasChanged = entry.kind !== "directory" && entry.stats.ctimeMs !== listed.changedAt;
    const wasWritten = hasChanged && this.#wasRewritten(key);
    if (wasWritten) return "written";
    this.#hasChangedOthers ||= hasChanged;
    const leftover = leftoverOf(entry, listed.changedAt, this.#sorting);
    if (leftover !== null) return originOfLeftover(leftover, this.#sorting.resumes);
    if (wasWritten === false) return "unchanged";
    if (this.#hasOverflowed) this.#untraced ??= `${entry.path}`;
    // Without a watch, `chmod -R` would otherwise pass on a whole archive.
    return "touched";
  }

  #wasRewritten(key: string): boolean | undefined {
    const { watches } = this.#sorting.before;
    if (watches.has(key)) return this.#wasWritten(watches.get(key), "");
    const directory = directoryOf(key);
    return this.#wasWritten(watches.get(directory), key.slice(directory.length));
  }
}

function originOfLeftover({ of, isCertain }: Leftover, resumes: boolean | undefined): Origin {
  if (resumes !== undefined) return resumes ? "resumed" : "omitted";
  if (of === "ignoredRuns") return "earlier";
  return of === "earlierAttempts" && isCertain ? "resumed" : "omitted";
}

/** A semicolon would begin another note. */
export function shortName(name: string): string {
  const text = cleanLine(name).replaceAll(";", "?");
  return text.length > NAME_LENGTH_MAX ? `…${text.slice(-NAME_LENGTH_MAX).toWellFormed()}` : text;
}
