import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { formatCount } from "../../../engine/ui/view/format.ts";
import type { World } from "../../cli/world.ts";

/** The maximum number of distinct reasons to group; further ones are printed line by line. */
const REASONS_MAX = 1_000;
const LINES_NAMED = 3;

type Rejection = { readonly reason: string; readonly first: number[]; count: number };

/** Groups rejected lines by reason, and prints each reason once, as worded for its first line. */
export class RejectedLines {
  readonly #world: World;
  readonly #lines = new Map<string, Rejection>();

  constructor(world: World) {
    this.#world = world;
  }

  add(line: number, reason: string): void {
    // The same error may contain different numbers.
    const kind = reason.replace(/\d+/g, "");
    const known = this.#lines.get(kind);
    if (known !== undefined) {
      known.count += 1;
      if (known.first.length < LINES_NAMED) known.first.push(line);
    } else if (this.#lines.size < REASONS_MAX)
      this.#lines.set(kind, { reason, first: [line], count: 1 });
    else this.#world.err(`line ${line}: ${cleanLine(reason)}\n`);
  }

  print(): void {
    for (const { reason, first, count } of this.#lines.values()) {
      const more = count - first.length;
      const others = more === 0 ? "" : ` and ${formatCount(more)} more`;
      const lines = `line${count === 1 ? "" : "s"} ${first.join(", ")}${others}`;
      this.#world.err(`${lines}: ${cleanLine(reason)}\n`);
    }
    this.#lines.clear();
  }
}
