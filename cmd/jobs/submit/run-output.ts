import type { Client, OutputChunk } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { gapSentence, hasGap } from "../../output/output-gap.ts";
import { previousAttempt } from "../../output/previous-attempt.ts";
import type { OutputTarget } from "../../print/output-target.ts";
import { HeldOutput } from "./held-output.ts";

const STDERR_STREAM = 2;

type Options = {
  readonly client: Pick<Client, "getJob">;
  readonly jobId: string;
  readonly world: World;
  /** The job has retries, or the user requested a rerun after a loss. */
  readonly expectsRestart: boolean;
};

type Passed = { readonly target: OutputTarget; hasBytes: boolean };

/**
 * Forwards the job's output completely and exactly once. Redirected standard output is that of the
 * last attempt alone: it is held back if a restart is expected, and otherwise discarded at one.
 */
export class RunOutput {
  readonly #options: Options;
  readonly #stdout: Passed;
  readonly #stderr: Passed;
  readonly #held: HeldOutput | null;
  #attempt = 1;
  /** Why output is missing; reported by `end`. */
  #gap: string | null = null;
  #skippedBytes = 0;

  constructor(options: Options) {
    const { world, expectsRestart } = options;
    this.#held = expectsRestart && !world.outIsTerminal ? new HeldOutput() : null;
    this.#options = options;
    this.#stdout = { target: world.target("stdout"), hasBytes: false };
    this.#stderr = { target: world.target("stderr"), hasBytes: false };
  }

  async pass(chunk: OutputChunk): Promise<void> {
    // The final, empty chunk may name an attempt that never started.
    if (chunk.data.length === 0 && !hasGap(chunk)) return;
    await this.beginAttempt(chunk.attempt);
    if (hasGap(chunk)) {
      this.#skippedBytes += chunk.skippedBytes;
      this.#gap = gapSentence({ ...chunk, skippedBytes: this.#skippedBytes });
    }
    if (chunk.data.length === 0) return;
    const passed = chunk.stream === STDERR_STREAM ? this.#stderr : this.#stdout;
    if (passed === this.#stdout && this.#held !== null) return this.#held.add(chunk.data);
    passed.hasBytes = true;
    await passed.target.write(chunk.data);
  }

  /** Writes the standard output that was held back. Only that of the last attempt belongs on stdout. */
  async release(stream: "stdout" | "stderr"): Promise<void> {
    await this.#held?.moveTo((stream === "stdout" ? this.#stdout : this.#stderr).target);
  }

  /** Records that the rest of the output could not be read. */
  fail({ message }: NlError): void {
    this.#gap = `the output is incomplete: ${cleanLine(message)}`;
  }

  /** Throws if the output of the previous attempt cannot be discarded. */
  async beginAttempt(attempt: number): Promise<void> {
    if (attempt <= this.#attempt) return;
    this.#attempt = attempt;
    const { client, jobId, world, expectsRestart } = this.#options;
    const id = cleanLine(jobId);
    await this.release("stderr");
    if (!expectsRestart) {
      for (const passed of [this.#stdout, this.#stderr]) {
        if (passed.hasBytes && !passed.target.truncate()) throw tornOutput(id);
        passed.hasBytes = false;
      }
    }
    // The new attempt writes all output again.
    this.#gap = null;
    this.#skippedBytes = 0;
    if ((await previousAttempt(client, jobId, attempt)) === 0) return;
    world.err(`nl: ${id} was restarted: this is attempt ${attempt}\n`);
  }

  /** Throws if any output is missing. */
  end(): void {
    if (this.#gap === null) return;
    const hint = `to read the stored output: nl logs ${cleanLine(this.#options.jobId)}`;
    throw nlFailure("output_incomplete", this.#gap, hint);
  }
}

const tornOutput = (id: string): NlFailure =>
  nlFailure(
    "output_incomplete",
    `${id} was restarted, and output of the previous attempt that was written to a pipe ` +
      "or a shared file cannot be discarded",
    `the job continues: nl wait ${id}, then nl logs ${id}; ` +
      "with --on-lost rerun, nl holds the output back until the job has finished",
  );
