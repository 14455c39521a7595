import { UsageError } from "../cli/usage-error.ts";
import { splitList } from "./slurm-options.ts";

const HOSTS_MAX = 65_536;

/** The names in one of Slurm's lists of hosts. Throws if it is malformed. */
export const expandHosts = (list: string): readonly string[] =>
  list.split(/\s+/).flatMap(splitList).flatMap(expandRanges);

/** `a[08-09,3]` is a08, a09 and a3. */
function expandRanges(pattern: string): readonly string[] {
  if (!/[[\]]/.test(pattern)) return [pattern];
  const [, prefix, ranges = "", rest = ""] = /^([^[\]]*)\[(.*?)\](.*)$/.exec(pattern) ?? [];
  const suffixes = expandRanges(rest);
  let total = 0;
  return ranges.split(",").flatMap((range) => {
    const [, first = "", last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(range) ?? [];
    const length = Number(last) - Number(first) + 1;
    total += length * suffixes.length;
    if (first === "" || length < 1 || total > HOSTS_MAX) {
      throw new UsageError(
        `${pattern} is not a list of at most ${HOSTS_MAX} hosts`,
        "write it like n[1-4,7]",
      );
    }
    const numbers = Array.from({ length }, (_, at) =>
      `${Number(first) + at}`.padStart(first.length, "0"),
    );
    return numbers.flatMap((number) => suffixes.map((suffix) => `${prefix}${number}${suffix}`));
  });
}
