import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../engine/lib/assert.ts";

const KINDS = ["commands", "roles", "routes", "pages", "grpc", "behaviour"] as const;

/** The subjects of one kind in `breaks.tsv`, sorted. */
export function intendedBreaks(kind: (typeof KINDS)[number]): string[] {
  const lines = readFileSync(join(import.meta.dir, "breaks.tsv"), "utf8").split("\n");
  return lines
    .filter((line) => line !== "")
    .flatMap((line) => {
      const [given, subject = "", reason = ""] = line.split("\t");
      const isValid = KINDS.some((known) => known === given) && reason !== "";
      assert(isValid, `breaks.tsv: a line needs a kind, a subject and a reason: ${line}`);
      return given === kind ? [subject] : [];
    })
    .sort();
}
