import { ok, type Result } from "../../engine/lib/result.ts";
import type { Sources } from "../testing/import-graph.ts";
import type { Mutant } from "./find-mutants.ts";
import { withMutant, withProbes } from "./rewrite.ts";
import type { FileTrace } from "./run-tests.ts";
import type { TestRunner, Verdict } from "./test-runner.ts";

/** Without a verdict, no test has executed the condition, or none with a value that matters. */
export type Finding = Verdict | { readonly kind: "not-covered" | "one-sided" };

export type SearchOptions = {
  readonly runner: TestRunner;
  readonly sources: Sources;
  readonly mutants: readonly Mutant[];
  /** For each mutated module, the test files that may run, with their distance from it. */
  readonly tests: ReadonlyMap<string, ReadonlyMap<string, number>>;
  readonly recordedSeconds: ReadonlyMap<string, number>;
  readonly jobs: number;
  readonly onProgress: (text: string) => void;
};

/** The number of test files that each round adds for a module. The last round adds the rest. */
const ROUND_SIZES = [4, 16, 64, Infinity];
/** The test files of a mutant run in groups, so that an endless loop meets a short limit. */
const GROUP_SIZES = [1, 4, 16, Infinity];
/** The cost of starting a file, and the estimate for one without a recorded time. */
const FILE_SECONDS = 0.5;

export const isDetected = ({ kind }: Finding): boolean => kind === "killed" || kind === "timed-out";

/**
 * Looks for a test that detects each mutant. Hundreds of test files import a typical module, and
 * the nearest detect most mutants, so the search proceeds in rounds. A round runs the next files
 * with probes instead of mutants. Then each remaining mutant runs the files in which its subject
 * had a value that the mutant changes.
 */
export class MutantSearch {
  readonly #options: SearchOptions;
  readonly #findings: Map<Mutant, Finding>;
  readonly #traced = new Set<string>();
  /** By module and test file. A file that has detected one mutant is likely to detect the next. */
  readonly #kills = new Map<string, number>();

  constructor(options: SearchOptions) {
    this.#options = options;
    this.#findings = new Map(options.mutants.map((mutant) => [mutant, { kind: "not-covered" }]));
  }

  get testFileCount(): number {
    return this.#traced.size;
  }

  async run(): Promise<Result<ReadonlyMap<Mutant, Finding>, string>> {
    for (const [index, size] of ROUND_SIZES.entries()) {
      const round = await this.#runRound(`round ${index + 1} of ${ROUND_SIZES.length}`, size);
      if (!round.ok) return round;
    }
    const confirmed = await this.#options.runner.confirmKills();
    return confirmed.ok ? ok(this.#findings) : confirmed;
  }

  async #runRound(name: string, size: number): Promise<Result<null, string>> {
    const { runner, sources, jobs, onProgress } = this.#options;
    const remaining = this.#remaining();
    const paths = [...new Set(remaining.map(({ path }) => path))];
    const testFiles = [...new Set(paths.flatMap((path) => this.#nextTests(path).slice(0, size)))];
    if (testFiles.length === 0) return ok(null);
    onProgress(`${name}: ${testFiles.length} test files without mutants`);
    const probed = new Map(
      paths.map((path) => [path, withProbes(path, sources.get(path) ?? "", remaining)]),
    );
    const unmutated = await runner.runUnmutated(testFiles, probed);
    if (!unmutated.ok) return unmutated;
    for (const testFile of testFiles) this.#traced.add(testFile);

    const queue = [...remaining.entries()];
    const work = async (): Promise<Result<null, string>> => {
      for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
        const [probe, mutant] = next;
        const left = this.#remaining().length;
        onProgress(`${name}: mutant ${probe + 1} of ${remaining.length}, ${left} not yet detected`);
        const traces = this.#couldDetect(mutant, probe, unmutated.value.traces);
        const tried = await this.#tryGroups(mutant, traces);
        if (tried.ok) continue;
        queue.length = 0;
        return tried;
      }
      return ok(null);
    };
    const results = await Promise.all(Array.from({ length: jobs }, work));
    return results.find((result) => !result.ok) ?? ok(null);
  }

  #remaining(): readonly Mutant[] {
    return [...this.#findings].flatMap(([mutant, finding]) => (isDetected(finding) ? [] : mutant));
  }

  #nextTests(path: string): readonly string[] {
    const { tests, recordedSeconds } = this.#options;
    const rank = (test: string): number =>
      this.#rank(path, test, recordedSeconds.get(test) ?? FILE_SECONDS);
    const left = [...(tests.get(path)?.keys() ?? [])].filter((test) => !this.#traced.has(test));
    return left.sort((a, b) => rank(a) - rank(b));
  }

  /** The lowest runs first. Each import further away weighs as much as twice the time. */
  #rank(path: string, testFile: string, seconds: number): number {
    const distance = this.#options.tests.get(path)?.get(testFile) ?? 0;
    const kills = this.#kills.get(`${path} ${testFile}`) ?? 0;
    return ((seconds + FILE_SECONDS) * 2 ** distance) / (1 + kills);
  }

  #couldDetect(mutant: Mutant, probe: number, traces: readonly FileTrace[]): FileTrace[] {
    const valuesIn = ({ values }: FileTrace) => values.filter((value) => value.probe === probe);
    const covering = traces.filter((trace) => valuesIn(trace).length > 0);
    if (covering.length > 0 && this.#findings.get(mutant)?.kind === "not-covered")
      this.#findings.set(mutant, { kind: "one-sided" });
    const rank = ({ testFile, millis }: FileTrace): number =>
      this.#rank(mutant.path, testFile, millis / 1000);
    return covering
      .filter((trace) => valuesIn(trace).some(({ outcome }) => !mutant.harmless.includes(outcome)))
      .sort((a, b) => rank(a) - rank(b));
  }

  async #tryGroups(mutant: Mutant, traces: FileTrace[]): Promise<Result<null, string>> {
    const { runner, sources } = this.#options;
    const modules = new Map([[mutant.path, withMutant(sources.get(mutant.path) ?? "", mutant)]]);
    for (const size of GROUP_SIZES) {
      const group = traces.splice(0, size);
      if (group.length === 0) break;
      const verdict = await runner.tryMutant({
        modules,
        testFiles: group.map(({ testFile }) => testFile),
        expectedMillis: group.reduce((total, { millis }) => total + millis, 0),
      });
      if (!verdict.ok) return verdict;
      this.#record(mutant, verdict.value);
      if (isDetected(verdict.value)) break;
    }
    return ok(null);
  }

  #record(mutant: Mutant, verdict: Verdict): void {
    // Files that pass later do not explain the earlier run.
    if (verdict.kind === "passed" && this.#findings.get(mutant)?.kind === "unknown") return;
    this.#findings.set(mutant, verdict);
    if (verdict.kind !== "killed") return;
    const key = `${mutant.path} ${verdict.testFile}`;
    this.#kills.set(key, (this.#kills.get(key) ?? 0) + 1);
  }
}
