import type { OutputChunk } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { type NlError, nlError } from "../../../engine/model/error-code.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { gapSentence, hasGap } from "../../output/output-gap.ts";
import type { OutputTarget } from "../../print/output-target.ts";

const STDERR_STREAM = 2;

type Passed = { readonly target: OutputTarget; hasBytes: boolean };

/**
 * The output of the job that this process runs, passed on whole and once. When the job is started
 * again, what came of the attempt before is taken back where that is possible.
 */
export class RunOutput {
  readonly #jobId: string;
  readonly #world: World;
  /** Who asks for other attempts knows that their output comes, too. */
  readonly #mayRepeat: boolean;
  readonly #stdout: Passed;
  readonly #stderr: Passed;
  #attempt = 1;
  /** Why something is missing; the first reason is told. */
  #gap: string | null = null;
  #skippedBytes = 0;

  constructor(options: {
    readonly jobId: string;
    readonly world: World;
    readonly mayRepeat: boolean;
  }) {
    const { jobId, world, mayRepeat } = options;
    this.#jobId = jobId;
    this.#world = world;
    this.#mayRepeat = mayRepeat;
    this.#stdout = { target: world.target("stdout"), hasBytes: false };
    this.#stderr = { target: world.target("stderr"), hasBytes: false };
  }

  async pass(chunk: OutputChunk): Promise<void> {
    // The last word may name an attempt that never came.
    if (chunk.data.length === 0 && !hasGap(chunk)) return;
    this.beginAttempt(chunk.attempt);
    if (hasGap(chunk)) {
      this.#skippedBytes += chunk.skippedBytes;
      this.#gap = gapSentence({ ...chunk, skippedBytes: this.#skippedBytes });
    }
    if (chunk.data.length === 0) return;
    const passed = chunk.stream === STDERR_STREAM ? this.#stderr : this.#stdout;
    passed.hasBytes = true;
    await passed.target.write(chunk.data);
  }

  /** The rest could not be read. */
  fail({ message }: NlError): void {
    this.#gap = `the output did not arrive whole: ${cleanLine(message)}`;
  }

  /** Throws where what an attempt before has written cannot be taken back. */
  beginAttempt(attempt: number): void {
    if (attempt <= this.#attempt) return;
    this.#attempt = attempt;
    const id = cleanLine(this.#jobId);
    if (!this.#mayRepeat) {
      for (const passed of [this.#stdout, this.#stderr]) {
        if (passed.hasBytes && !passed.target.cutBack()) throw tornOutput(id);
        passed.hasBytes = false;
      }
    }
    // This one writes all of it again.
    this.#gap = null;
    this.#skippedBytes = 0;
    this.#world.err(`nl: ${id} was started again: this is attempt ${attempt}\n`);
  }

  /** Throws unless all of it was passed on. */
  end(): void {
    if (this.#gap === null) return;
    const hint = `what is kept: nl logs ${cleanLine(this.#jobId)}`;
    throw new NlFailure(nlError("output_incomplete", this.#gap, hint));
  }
}

const tornOutput = (id: string): NlFailure =>
  new NlFailure(
    nlError(
      "output_incomplete",
      `${id} was started again after some of its output had gone into a pipe, which takes nothing back`,
      `it goes on: nl wait ${id}, then nl logs ${id}; with --retries or --on-lost the output of every attempt is passed on`,
    ),
  );
