import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { asTyped } from "../../cli/program-name.ts";
import type { World } from "../../cli/world.ts";
import { ProgressLine } from "../../print/progress-line.ts";
import { Steps } from "../../print/steps.ts";

/** Prints each finished step of each host, and on a terminal a line with the current steps. */
export class HostProgress {
  readonly #world: World;
  readonly #steps: Steps;
  readonly #line: ProgressLine;
  readonly #current = new Map<string, string>();
  #pauses = 0;

  constructor(world: World, steps = new Steps(world)) {
    this.#world = world;
    this.#steps = steps;
    this.#line = new ProgressLine(world);
  }

  show(host: string, step: string): void {
    this.#current.set(host, `${host}: ${step}`);
    if (this.#pauses === 0) this.#line.draw(null, [...this.#current.values()].join(" · "));
  }

  done(host: string, text: string): void {
    this.#line.clear();
    this.#steps.line(`  ✓ ${host}: ${cleanLine(text)}`);
  }

  warn(host: string, text: string): void {
    this.#line.clear();
    this.#steps.warn(`${host}: ${asTyped(cleanLine(text), this.#world.env)}`);
  }

  end(host: string): void {
    this.#current.delete(host);
    this.#line.clear();
  }

  /** Redrawing the line would erase a prompt of ssh. */
  async whilePaused<T>(work: () => Promise<T>): Promise<T> {
    this.#line.clear();
    this.#pauses += 1;
    try {
      return await work();
    } finally {
      this.#pauses -= 1;
    }
  }
}
