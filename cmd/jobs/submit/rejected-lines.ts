import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { formatCount } from "../../../engine/ui/view/format.ts";
import type { World } from "../../cli/world.ts";

/** Reasons that are remembered; who has more of them is told at once, line by line. */
const REASONS_MAX = 1_000;
const LINES_NAMED = 3;

type Refused = { readonly reason: string; readonly first: number[]; count: number };

/** Why lines were refused: what is wrong with 500 of them in the same way is said once, as of the first. */
export class RejectedLines {
  readonly #world: World;
  readonly #lines = new Map<string, Refused>();

  constructor(world: World) {
    this.#world = world;
  }

  add(line: number, reason: string): void {
    // Numbers differ where the fault is the same.
    const kind = reason.replace(/\d+/g, "");
    const known = this.#lines.get(kind);
    if (known !== undefined) {
      known.count += 1;
      if (known.first.length < LINES_NAMED) known.first.push(line);
    } else if (this.#lines.size < REASONS_MAX)
      this.#lines.set(kind, { reason, first: [line], count: 1 });
    else this.#world.err(`line ${line}: ${cleanLine(reason)}\n`);
  }

  tell(): void {
    for (const { reason, first, count } of this.#lines.values()) {
      const more = count - first.length;
      const others = more === 0 ? "" : ` and ${formatCount(more)} more`;
      const lines = `line${count === 1 ? "" : "s"} ${first.join(", ")}${others}`;
      this.#world.err(`${lines}: ${cleanLine(reason)}\n`);
    }
    this.#lines.clear();
  }
}
