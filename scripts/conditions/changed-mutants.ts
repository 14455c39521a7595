import { parseSync, type Span } from "oxc-parser";
import { ok, type Result } from "../../engine/lib/result.ts";
import { findMutants, type Mutant } from "./find-mutants.ts";
import { matchLines, pairVersions } from "./pair-versions.ts";

/** A top-level statement that has conditions: usually a function or a class. */
export type Declaration = {
  readonly path: string;
  /** Without indentation and `export`, which a move often changes. */
  readonly lines: readonly string[];
  readonly conditions: readonly Condition[];
};

/** An outermost condition. `first` and `last` are indexes of its declaration's lines. */
type Condition = {
  readonly first: number;
  readonly last: number;
  readonly mutants: readonly Mutant[];
};

/** The declarations of a module, or its first syntax error. */
export function findDeclarations(
  path: string,
  source: string,
): Result<readonly Declaration[], string> {
  const mutants = findMutants(path, source);
  if (!mutants.ok) return mutants;
  const declarations = parseSync(path, source).program.body.map((statement) => {
    const inner = statement.type === "ExportNamedDeclaration" ? statement.declaration : null;
    const span = inner ?? statement;
    const lineAt = (offset: number): number =>
      source.slice(span.start, offset).split("\n").length - 1;
    const lines = source.slice(span.start, span.end).split("\n");
    // A wrapped condition begins below the `!(` or `.every(` that gives it its meaning.
    const firstLineAt = (offset: number): number =>
      lineAt(offset) - Number(lines[lineAt(offset) - 1]?.endsWith("(") ?? false);
    const own = mutants.value.filter(({ edit }) => contains(span, edit));
    const conditions = [...Map.groupBy(own, (mutant) => outermost(mutant, own))].map(
      ([{ start, end }, group]) => ({
        first: firstLineAt(start),
        last: lineAt(end),
        mutants: group,
      }),
    );
    return { path, lines: lines.map((line) => line.trim()), conditions };
  });
  return ok(declarations.filter(({ conditions }) => conditions.length > 0));
}

/**
 * The mutants of each condition with a line that was added, edited or deleted. Each declaration is
 * compared with its earlier version, whichever file had it, so moving one changes nothing.
 */
export function changedMutants(
  before: readonly Declaration[],
  now: readonly Declaration[],
): readonly Mutant[] {
  const versions = pairVersions(before, now);
  return now
    .flatMap((declaration) => changedConditions(versions.get(declaration), declaration))
    .flatMap(({ mutants }) => mutants);
}

const contains = (outer: Span, inner: Span): boolean =>
  outer.start <= inner.start && inner.end <= outer.end;

/** The mutants of one condition all get the same object. */
function outermost(mutant: Mutant, all: readonly Mutant[]): Span {
  return all.reduce<Span>((span, { edit }) => (contains(edit, span) ? edit : span), mutant.edit);
}

function changedConditions(old: Declaration | undefined, now: Declaration): readonly Condition[] {
  if (old === undefined) return now.conditions;
  const oldIndexes = matchLines(old.lines, now.lines);
  // Both ends must match, because deleting the first clause leaves the other lines as they were.
  const isSame = (was: Condition, { first, last }: Condition): boolean =>
    was.last - was.first === last - first &&
    oldIndexes.slice(first, last + 1).every((index, offset) => index === was.first + offset);
  return now.conditions.filter((one) => !old.conditions.some((was) => isSame(was, one)));
}
