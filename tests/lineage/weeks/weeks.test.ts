import { expect, test } from "bun:test";
import { LIMITS } from "../../../engine/model/limits.ts";
import { CPU_BOUND_MILLIS } from "../../support/cpu-bound.ts";
import { OTHER_TABLES } from "../other-tables.ts";
import { runSequence } from "./sequence.ts";

const USUAL_SEQUENCES = 120;
const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(process.env["NL_LINEAGE_SEQUENCES"] ?? USUAL_SEQUENCES);

test(
  "time, unrelated work and edits never change what happened, and every table is filled",
  async () => {
    const neverFull = new Set(
      Object.keys(LIMITS).filter((name) => !name.endsWith("Millis") && !(name in OTHER_TABLES)),
    );

    for (let count = 1; count <= SEQUENCES; count++) {
      for (const name of await runSequence(FIRST_SEED + count - 1)) neverFull.delete(name);
      if (count % 1_000 === 0 || count === SEQUENCES) console.log(`${count} sequences passed`);
    }

    // A sequence that is replayed alone need not fill them.
    if (SEQUENCES >= USUAL_SEQUENCES) expect([...neverFull]).toEqual([]);
  },
  CPU_BOUND_MILLIS * Math.ceil(SEQUENCES / 1_000),
);
