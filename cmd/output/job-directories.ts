import type { Job } from "../../engine/client/client.ts";

/** One visible component of a path, short enough for every file system. */
const USABLE_NAME = /^[^./\p{C}][^/\p{C}]{0,59}$/u;

/**
 * A different directory for each job: its name, or its id if the name is missing, unusable or not
 * unique. An element's directory is `INDEX` below that of its array.
 */
export function jobDirectories(jobs: readonly Job[]): ReadonlyMap<string, string> {
  const ids = new Set(jobs.map(({ id, array }) => array || id));
  // Some file systems ignore case and the form of accents.
  const named = Map.groupBy(jobs, ({ spec }) => (spec?.name ?? "").normalize().toLowerCase());
  const entries = [...named].flatMap(([name, group]) => {
    const usesName = isUnique(group) && USABLE_NAME.test(name) && !ids.has(name);
    return group.map((job) => [job.id, directoryOf(job, usesName)] as const);
  });
  return new Map(entries);
}

/** The elements of an array and of its partial reruns share a name, but no index. */
function isUnique(namesakes: readonly Job[]): boolean {
  const indexes = new Set(namesakes.flatMap(({ array, arrayIndex }) => (array ? arrayIndex : [])));
  return namesakes.length === 1 || indexes.size === namesakes.length;
}

function directoryOf({ id, array, arrayIndex, spec }: Job, usesName: boolean): string {
  const parent = usesName ? (spec?.name ?? "") : array || id;
  return array ? `${parent}/${arrayIndex}` : parent;
}
