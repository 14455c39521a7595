import { readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * A section of a file in this directory. It starts with `## TITLE`, or with `## TITLE [DIFFERENCE]`
 * if nl differs from Slurm. Its lines `#< TEXT` are then printed only by Slurm, and `#> TEXT` only by nl.
 */
export type ComparedScript = {
  readonly title: string;
  readonly code: string;
  /** The name of an entry under "Differences" in the manual, or empty. */
  readonly difference: string;
  readonly onlySlurm: readonly string[];
  readonly onlyNl: readonly string[];
};

const read = (name: string): string => readFileSync(join(import.meta.dir, name), "utf8");

export const COMPARED_SCRIPTS: readonly ComparedScript[] = ["requests.sh", "steps.sh", "jobs.sh"]
  .flatMap((name) => read(name).split(/^## /m).slice(1))
  .map((section) => {
    const [, title = "", difference = "", code = ""] =
      /^([^\n[]+?)(?: \[([^\]]+)\])?\n(.*)$/s.exec(section) ?? [];
    return {
      title,
      code: `${read("helpers.sh")}\n${code}`,
      difference,
      onlySlurm: code.match(/(?<=^#< ).*/gm) ?? [],
      onlyNl: code.match(/(?<=^#> ).*/gm) ?? [],
    };
  });

/** Differences that a script cannot show in a few seconds, or on one node. */
const UNCOMPARED_DIFFERENCES: readonly string[] = ["Arrays", "No heterogeneous steps", "Signals"];

export const DIFFERENCES: ReadonlySet<string> = new Set([
  ...COMPARED_SCRIPTS.flatMap(({ difference }) => difference || []),
  ...UNCOMPARED_DIFFERENCES,
]);
