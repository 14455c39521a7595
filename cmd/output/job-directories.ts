import type { Job } from "../../engine/client/client.ts";

/** One visible component of a path, short enough for every file system. */
const USABLE_NAME = /^[^./\p{C}][^/\p{C}]{0,59}$/u;

/**
 * A different directory for each job: its name, or the id of its first run if the name is missing,
 * unusable or not unique. So a rerun has the directory of the job that it replaces. An element's directory is `INDEX` below that of its array.
 */
export function jobDirectories(jobs: readonly Job[]): ReadonlyMap<string, string> {
  const idOf = directoryIds(jobs);
  const ids = new Set(jobs.map(idOf));
  // Some file systems ignore case and the form of accents.
  const named = Map.groupBy(jobs, ({ spec }) => (spec?.name ?? "").normalize().toLowerCase());
  const entries = [...named].flatMap(([name, group]) => {
    const usesName = isUnique(group) && USABLE_NAME.test(name) && !ids.has(name);
    return group.map((job) => {
      const parent = usesName ? (job.spec?.name ?? "") : idOf(job);
      return [job.id, job.array ? `${parent}/${job.arrayIndex}` : parent] as const;
    });
  });
  return new Map(entries);
}

/** The elements of an array and of its partial reruns share a name, but no index. */
function isUnique(namesakes: readonly Job[]): boolean {
  const indexes = new Set(namesakes.flatMap(({ array, arrayIndex }) => (array ? arrayIndex : [])));
  return namesakes.length === 1 || indexes.size === namesakes.length;
}

/** Two runs of one job keep their own ids, as after a flow was rerun in full. */
function directoryIds(jobs: readonly Job[]): (job: Job) => string {
  const ownId = ({ id, array }: Job): string => array || id;
  const firstId = (job: Job): string => job.standing?.firstJobId ?? ownId(job);
  const runs = Map.groupBy(jobs, firstId);
  const shared = new Set([...runs].flatMap(([id, group]) => (isUnique(group) ? [] : id)));
  return (job) => (shared.has(firstId(job)) ? ownId(job) : firstId(job));
}
