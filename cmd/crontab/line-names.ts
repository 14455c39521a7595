import { nameWithoutArguments } from "../schedules/crontab/schedule-name.ts";
import type { Adoption } from "./adoption.ts";
import type { EntryLine } from "./entry-lines.ts";

/** By the name of its schedule. */
export type NamedLines = ReadonlyMap<string, EntryLine>;

/**
 * Finds the present line of each applied one. Copies share a prefix, so an unchanged text comes
 * first, and then the order.
 *
 * Example: two lines with the prefix `a` are the schedules `a` and `a-2`. If the first is deleted,
 * `a` has no line, although the crontab still has its prefix.
 */
export function matchLines(lines: readonly EntryLine[], applied: Adoption["lines"]): NamedLines {
  const unmatched = Map.groupBy(lines, ({ prefix }) => prefix);
  const matched = new Map<string, EntryLine>();
  const match = (fits: (line: EntryLine, text: string) => boolean): void => {
    for (const [name, { prefix, text }] of Object.entries(applied)) {
      const candidates = unmatched.get(prefix) ?? [];
      const line = candidates.find((one) => fits(one, text));
      if (line === undefined || matched.has(name)) continue;
      candidates.splice(candidates.indexOf(line), 1);
      matched.set(name, line);
    }
  };
  match((line, text) => line.text === text);
  match(() => true);
  return matched;
}

/** Names every line that has a prefix. `foreign` are the schedules that are not the crontab's. */
export function nameLines(
  lines: readonly EntryLine[],
  applied: Adoption["lines"],
  foreign: ReadonlySet<string>,
): NamedLines {
  const named = new Map(matchLines(lines, applied));
  const matched = new Set(named.values());
  // A line that is commented out keeps its schedule.
  const reserved = new Set([...lines.map(({ prefix }) => prefix), ...Object.keys(applied)]);
  for (const line of lines) {
    const { prefix } = line;
    if (prefix === null || matched.has(line)) continue;
    const isTaken = (name: string): boolean =>
      named.has(name) || foreign.has(name) || (name !== prefix && reserved.has(name));
    let name = prefix;
    for (let number = 2; isTaken(name); number++) name = `${prefix.slice(0, 58)}-${number}`;
    named.set(name, line);
  }
  return named;
}

/** Names lines that have no prefix. One that has only lost it gets its schedule back, if that remains. */
export function newNames(
  lines: readonly EntryLine[],
  applied: Adoption["lines"],
  taken: Iterable<string>,
): NamedLines {
  const used = Object.fromEntries([...taken].map((name) => [name, true]));
  const take = (name: string | undefined): string | undefined => {
    if (name !== undefined) used[name] = true;
    return name;
  };
  const former = lines.map(({ text }) =>
    take(
      Object.keys(applied).find(
        (name) => applied[name]?.text === text && !Object.hasOwn(used, name),
      ),
    ),
  );
  return new Map(
    lines.map((line, at) => {
      const name = former[at] ?? nameWithoutArguments(line.command, used);
      take(name);
      return [name, line];
    }),
  );
}
