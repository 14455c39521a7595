import type { Job, WaitElementsResponse } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { finishedCount } from "../../engine/model/jobs/element-pace.ts";
import type { Args } from "../cli/args.ts";
import type { World } from "../cli/world.ts";
import { withHint } from "../jobs/submit/report-waiting.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { progressText } from "./array-report.ts";

const REASONS_MAX = 8;

type Options = {
  readonly args?: Args;
  readonly world: World;
  /** The array has just been submitted, so every finished element counts towards the rate. */
  readonly cancels: boolean;
};

/**
 * The progress line. Without a terminal, it only prints each reason for a wait once. A remedy is
 * printed once in either case, because the line is cut at the terminal's width.
 */
export class ArrayProgress {
  readonly #options: Options;
  readonly #line: ProgressLine;
  readonly #explained = new Set<string>();
  #start: { readonly at: number; readonly finished: number } | null;

  constructor(options: Options) {
    this.#options = options;
    this.#line = new ProgressLine(options.world);
    this.#start = options.cancels ? { at: performance.now(), finished: 0 } : null;
  }

  async show(array: Job, response: WaitElementsResponse): Promise<void> {
    const [at, finished] = [performance.now(), finishedCount(array)];
    this.#start ??= { at, finished };
    const perSecond = ((finished - this.#start.finished) * 1_000) / (at - this.#start.at || 1);
    const why = cleanLine(response.waitingFor);
    if (why !== "") await this.#explain(`nl: ${array.id}: ${why}`, response);
    const text = [progressText(array, perSecond), why].filter(Boolean).join(": ");
    this.#line.show(why === "" ? finished / (array.elements?.total || 1) : null, text);
  }

  clear(): void {
    this.#line.clear();
  }

  async #explain(words: string, response: WaitElementsResponse): Promise<void> {
    const remedy = cleanLine(response.remedy);
    const { world } = this.#options;
    // A position in the queue changes, but is the same reason.
    const reason = remedy || words.replace(/: \S+ in the queue$|\d+/g, "");
    const isReported = this.#explained.has(reason) || (remedy === "" && world.errIsTerminal);
    if (isReported || this.#explained.size === REASONS_MAX) return;
    this.#explained.add(reason);
    this.clear();
    const waiting = { words, remedy, nodeChange: response.nodeChange };
    world.err(remedy === "" ? `${words}\n` : await withHint(waiting, this.#options));
  }
}
