import { err, ok, type Result } from "../../engine/lib/result.ts";
import { runTests, type TestRequest, type TestRun } from "./run-tests.ts";
import type { TreeCopy } from "./tree-copy.ts";

export type Verdict =
  | { readonly kind: "killed"; readonly testFile: string }
  | { readonly kind: "timed-out" | "passed" }
  /** The run proves nothing, so the mutant counts as a survivor. */
  | { readonly kind: "unknown"; readonly cause: string };

type Trial = Omit<TestRequest, "limitMillis"> & {
  /** What the files took without the mutant. */
  readonly expectedMillis: number;
};

/** A mutant that makes the tests this many times slower counts as an endless loop. */
const SLOWDOWN = 4;
/** Only a test that hangs reaches this limit. */
const UNMUTATED_MILLIS = 3_600_000;
const OUTPUT_LINES_MAX = 40;

/** Runs tests in a copy. An error means that they fail without a mutant, and has their output. */
export class TestRunner {
  readonly #copy: TreeCopy;
  readonly #startMillis: number;
  readonly #alone = new Map<string, Promise<Result<TestRun, string>>>();

  /** `startMillis` is added to each time limit, for loading the modules. */
  constructor(copy: TreeCopy, startMillis: number) {
    this.#copy = copy;
    this.#startMillis = startMillis;
  }

  async runUnmutated(
    testFiles: readonly string[],
    modules: TestRequest["modules"] = new Map(),
  ): Promise<Result<TestRun, string>> {
    const run = await runTests(this.#copy, { testFiles, modules, limitMillis: UNMUTATED_MILLIS });
    if (run.end === "passed") return ok(run);
    const lines = run.output.trimEnd().split("\n").slice(-OUTPUT_LINES_MAX);
    const testFile = run.traces.at(-1)?.testFile ?? testFiles[0];
    const advice = "fix it, or choose other tests with --tests";
    return err(`${testFile} fails without a mutant; ${advice}\n\n${lines.join("\n")}`);
  }

  async tryMutant(trial: Trial): Promise<Result<Verdict, string>> {
    const limitMillis = SLOWDOWN * trial.expectedMillis + this.#startMillis;
    const run = await runTests(this.#copy, { ...trial, limitMillis });
    if (run.end !== "timed-out" || limitMillis > UNMUTATED_MILLIS) return await this.#verdict(run);
    // The machine may have become busier since the files were timed.
    const control = await this.runUnmutated(trial.testFiles);
    if (!control.ok) return control;
    // A mutant that was not yet executed is not the cause of the delay.
    const expectedMillis = hasExecutedMutant(run) ? control.value.millis : limitMillis;
    const wasTooShort = SLOWDOWN * expectedMillis > limitMillis;
    return await (wasTooShort ? this.tryMutant({ ...trial, expectedMillis }) : this.#verdict(run));
  }

  /** A mutant can leave state behind, such as a file, with which a test fails for every later one. */
  async confirmKills(): Promise<Result<null, string>> {
    if (this.#alone.size === 0) return ok(null);
    const run = await this.runUnmutated([...this.#alone.keys()]);
    return run.ok ? ok(null) : err(`after the mutants have run, ${run.error}`);
  }

  async #verdict(run: TestRun): Promise<Result<Verdict, string>> {
    const { end } = run;
    const testFile = run.traces.at(-1)?.testFile ?? "bun test";
    if (end === "passed") return ok({ kind: "passed" });
    if (end === "crashed") return ok({ kind: "unknown", cause: `Bun crashed in ${testFile}` });
    if (!hasExecutedMutant(run))
      return ok({ kind: "unknown", cause: `${testFile} ${end} before it executed the mutant` });
    if (end === "timed-out") return ok({ kind: "timed-out" });
    const control = await this.#runAlone(testFile);
    return control.ok ? ok({ kind: "killed", testFile }) : control;
  }

  /** A file that passes only after other files would seem to detect every mutant. */
  #runAlone(testFile: string): Promise<Result<TestRun, string>> {
    const run = this.#alone.get(testFile) ?? this.runUnmutated([testFile]);
    this.#alone.set(testFile, run);
    return run;
  }
}

const hasExecutedMutant = ({ traces }: TestRun): boolean =>
  traces.some(({ values }) => values.length > 0);
