import { noChanges } from "../../engine/model/blobs/blob-sync.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { EMPTY_REPORT, NO_FILES } from "../../engine/model/files/file-report.ts";
import type { AttemptId } from "../../engine/model/ids.ts";
import { hereNote } from "../../engine/model/legacy/names-in-note.ts";
import { blobId } from "../../engine/state/testing/stored-data.ts";
import { node } from "../../engine/state/testing/test-cluster.ts";
import { type Exit, LoadCluster, type Task } from "../lineage/loads/load-cluster.ts";

export const [REAL, SMALL, NONE] = [40_000, 20, 0];

/** The bytes that one task has stored, by pattern. */
export type Sizes = Readonly<Record<string, number>>;

/** For each step, its tasks. A step that is absent fails, which its schedule allows. */
export type Files = Readonly<Record<string, readonly Sizes[]>>;

export type Backup = {
  readonly hour: number;
  readonly files: Files;
  readonly isSuccess: boolean;
  readonly hasReport: boolean;
};

type Definition = {
  readonly keep?: number | string | undefined;
  /** The patterns of each step. */
  readonly steps: Readonly<Record<string, readonly string[]>>;
  readonly elements?: number;
};

const PACK_BYTES = 200;
const MIDNIGHT = Date.UTC(2030, 0, 7);

export const timeOf = (hour: number): number => MIDNIGHT + hour * 3_600_000;

export const packBytes = (sizes: Sizes): number =>
  Object.values(sizes).reduce((sum, bytes) => sum + bytes, PACK_BYTES);

/** An hourly schedule with the real API and retention, whose steps store what a test specifies. */
export class Backups {
  readonly runs: Backup[] = [];
  /** Without them, the node is that of release 1.4.0. */
  hasReports = true;
  readonly cluster = new LoadCluster({
    seed: 1,
    level: FEATURE_LEVEL,
    startAt: MIDNIGHT + 1_000,
    settings: {},
    run: (task) => this.#exit(task),
    listItems: () => [],
    onMessage: () => {},
  });
  #definition: Definition = { steps: {} };
  #finished: { readonly task: Task; readonly sizes: Sizes }[] = [];
  #isSealed = true;
  #blobs = 0;

  apply(change: Partial<Definition>) {
    this.#definition = { ...this.#definition, ...change };
    const { keep, steps, elements = 1 } = this.#definition;
    const step = { run: "dump", allow_failure: true, ...(elements > 1 && { array: elements }) };
    const dumps = Object.entries(steps).map(([name, artifacts]) => [name, { ...step, artifacts }]);
    const jobs = {
      ...Object.fromEntries(dumps),
      check: { run: "check", after: Object.keys(steps).map((job) => ({ job, when: "any" })) },
    };
    return this.cluster.apply("load", { cron: "0 * * * *", jobs, ...(keep && { keep }) });
  }

  run(files: Files, { isSuccess = true, isSealed = true } = {}): void {
    const { nl } = this.cluster;
    const hour = this.runs.length + 1;
    this.runs.push({ hour, files, isSuccess, hasReport: this.hasReports });
    [this.#finished, this.#isSealed] = [[], isSealed];
    nl.wait(timeOf(hour) + 1_000 - nl.now);
    this.settle();
  }

  /** Until retention has deleted what it may. */
  settle(): void {
    for (let left = 3; left > 0; left--) this.cluster.settle();
  }

  /** The hours whose runs still have jobs. */
  stored = (): number[] =>
    this.runs
      .map(({ hour }) => hour)
      .filter((hour) => !this.cluster.runAt("load", timeOf(hour))?.isExpired);

  #exit(task: Task): Exit {
    const { files = {}, isSuccess } = this.runs.at(-1) ?? {};
    if (task.name === "check") {
      if (this.#isSealed) this.seal();
      return { exitCode: Number(!isSuccess) };
    }
    const earlier = this.#finished.filter((one) => one.task.name === task.name);
    const sizes = files[task.name]?.[earlier.length];
    if (sizes === undefined) return { exitCode: 1 };
    this.#finished.push({ task, sizes });
    return this.#success(this.#definition.steps[task.name] ?? [], sizes);
  }

  /** Records the files of the last run in the store. */
  seal(): void {
    const sealed = this.#finished.map(({ task, sizes }) => {
      const blob = { id: blobId(++this.#blobs), sizeBytes: packBytes(sizes) };
      return {
        attemptId: task.attemptId as AttemptId,
        blobs: [{ ...blob, content: "files" } as const],
      };
    });
    this.cluster.nl.apply({ kind: "record-blobs", ...noChanges(node(1)), sealed });
  }

  #success(patterns: readonly string[], sizes: Sizes) {
    if (this.hasReports) {
      const counts = patterns
        .map((pattern) => sizes[pattern] ?? NONE)
        .map((storedBytes) => ({ ...NO_FILES, storedCount: Number(storedBytes > 0), storedBytes }));
      return { exitCode: 0, fileReport: { ...EMPTY_REPORT, patterns: counts } };
    }
    const missing = patterns.filter((pattern) => !sizes[pattern]);
    const kind = this.runs.length % 2 === 0 ? "unmatched" : "unwritten";
    return { exitCode: 0, detail: missing[0] ? hereNote(kind, missing, missing.length) : "" };
  }
}
