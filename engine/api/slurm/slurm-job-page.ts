import {
  type ListSlurmJobsRequest,
  type ListSlurmJobsResponse,
  type SlurmCursor,
  SlurmJob,
} from "../../../proto/gen/nl/v1/slurm.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { parseSlurmId, SLURM_PREFIX, slurmJobId } from "../../model/ids.ts";
import { enforcedLimit } from "../../model/jobs/here.ts";
import { demandOf } from "../../scheduler/capacity.ts";
import { idleNodes, type UnmetDemand } from "../../scheduler/unmet-demands.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { withoutFields } from "../../state/jobs/spec-wire-fields.ts";
import { expiredElement } from "../../state/store/displaced-elements.ts";
import type { ExpiredJob } from "../../state/store/expired-jobs.ts";

/** Jobs from `sbatch` as compact rows: their specs have a script and a whole environment each. */

type Selection = {
  readonly view: ClusterView;
  readonly unmet: UnmetDemand;
  readonly finishedSince: number;
  /** The array indexes that are selected, or null for all, by Slurm id. Empty = every job. */
  readonly tasksById: ReadonlyMap<number, ReadonlySet<number> | null>;
  /** The selected ids that no job has, and that may therefore be those of elements. */
  readonly elementIds: ReadonlySet<number>;
};

const PAGE_BYTES_MAX = 1024 * 1024;
const ROW_BYTES = 96;
/** Elements that are checked in one call. */
const SCAN_MAX = 200_000;

const EMPTY_ROW: SlurmJob = SlurmJob.create();

export function slurmJobPage(
  view: ClusterView,
  request: ListSlurmJobsRequest,
): Omit<ListSlurmJobsResponse, "caller"> {
  const jobs: SlurmJob[] = [];
  let bytes = 0;
  let scanned = 0;
  for (const { row, ...next } of rowsFrom(readSelection(view, request), request.cursor)) {
    if (bytes >= PAGE_BYTES_MAX || scanned >= SCAN_MAX) return { jobs, next };
    scanned += 1;
    if (row === null || (isFinished(row) && row.finishedAt < request.finishedSince)) continue;
    jobs.push(row);
    bytes += ROW_BYTES + row.name.length + row.directory.length + (row.unmet?.length ?? 0);
  }
  return { jobs, next: undefined };
}

function* rowsFrom(
  selection: Selection,
  cursor: SlurmCursor = { id: 0, position: 0 },
): Generator<SlurmCursor & { readonly row: SlurmJob | null }> {
  for (const id of candidateIds(selection).filter((one) => one >= cursor.id)) {
    const { count, rowAt } = jobRows(selection, id);
    for (let position = id === cursor.id ? cursor.position : 0; position < count; position++) {
      yield { id, position, row: rowAt(position) };
    }
  }
}

function readSelection(view: ClusterView, request: ListSlurmJobsRequest): Selection {
  const tasksById = new Map<number, ReadonlySet<number> | null>();
  for (const [id, selectors] of Map.groupBy(request.selectors, (selector) => selector.id)) {
    const isWhole = selectors.some(({ tasks }) => tasks.length === 0);
    tasksById.set(id, isWhole ? null : new Set(selectors.flatMap(({ tasks }) => tasks)));
  }
  const isUnknown = (id: number): boolean =>
    !view.jobs.has(slurmJobId(id)) && view.expired(slurmJobId(id)) === undefined;
  const elementIds = [...tasksById.keys()].filter((id) => !tasksById.get(id) && isUnknown(id));
  const { finishedSince } = request;
  const unmet = idleNodes(view).unmet;
  return { view, unmet, finishedSince, tasksById, elementIds: new Set(elementIds) };
}

/** The jobs that may have selected rows, in ascending order. */
function candidateIds(selection: Selection): readonly number[] {
  const { view, finishedSince, tasksById, elementIds } = selection;
  const isAll = tasksById.size === 0;
  const stored =
    isAll || elementIds.size > 0 ? view.findByPrefix(SLURM_PREFIX, Number.POSITIVE_INFINITY) : [];
  const found = stored
    .filter((job) => !isJobFinished(job) || (job.run?.finishedAt ?? 0) >= finishedSince)
    .flatMap(({ id, spec }) => (isAll || spec.relates ? (parseSlurmId(id) ?? []) : []));
  return [...new Set([...tasksById.keys(), ...found])].sort((a, b) => a - b);
}

/** `rowAt` returns null for a row that is not selected, or of which nothing is known. */
function jobRows(
  { view, unmet, tasksById, elementIds }: Selection,
  id: number,
): { readonly count: number; readonly rowAt: (position: number) => SlurmJob | null } {
  const tasks = tasksById.size === 0 ? null : tasksById.get(id);
  const job = view.jobs.get(slurmJobId(id));
  if (job === undefined) {
    const expired = view.expired(slurmJobId(id));
    return {
      count: 1,
      rowAt: () => (expired && !tasks ? deletedRow(EMPTY_ROW, expired, id) : null),
    };
  }
  const spec = SpecMessage.decode(withoutFields(job.spec.bytes, "command", "env"));
  const lacking = isJobFinished(job) ? "" : unmet(demandOf(job));
  const common = { ...commonFields(job, spec), unmet: lacking || undefined };
  const { array } = spec;
  if (array === undefined) {
    return { count: 1, rowAt: () => (tasks === null ? storedRow(common, job, id) : null) };
  }
  const rowAt = (position: number): SlurmJob | null => {
    const ownId = id + 1 + position;
    const task = Number(array.items[position] ?? position) >>> 0;
    if (!(tasks === null || tasks?.has(task) || elementIds.has(ownId))) return null;
    const row = { ...common, id: ownId, arrayId: id, task, maxParallel: array.maxParallel };
    if (position >= (job.links?.elements?.created ?? 0)) return uncreatedRow(row, job);
    const element = view.element(job.id, position);
    if (element !== undefined) return storedRow(row, element, ownId);
    const expired = expiredElement(view, job, position);
    return expired === undefined ? null : deletedRow(row, expired, ownId);
  };
  return { count: array.count, rowAt };
}

function commonFields({ principal, submittedAt }: Job, spec: SpecMessage): SlurmJob {
  const { name, cpuMillis, memoryBytes, here: directory } = spec;
  const limit = enforcedLimit(spec, "timeoutMillis", spec.timeoutMillis);
  const timeoutMillis = Number.isFinite(limit) ? limit : 0;
  const resources = { cpuMillis, memoryBytes, timeoutMillis };
  return { ...EMPTY_ROW, ...resources, name, principal, submittedAt, directory };
}

const storedRow = (
  row: SlurmJob,
  { id: jobId, state, reason, run }: Job,
  id: number,
): SlurmJob => ({
  ...row,
  id,
  jobId,
  state,
  reason,
  exitCode: run?.exitCode ?? 0,
  signal: run?.signal ?? "",
  nodeId: run?.nodeId ?? "",
  startedAt: run?.startedAt ?? 0,
  finishedAt: run?.finishedAt ?? 0,
});

function deletedRow(row: SlurmJob, expired: ExpiredJob, id: number): SlurmJob {
  const { id: jobId, state, reason, signal, principal } = expired;
  return { ...row, id, jobId, state, reason, signal, principal, exitCode: expired.exitCode ?? 0 };
}

/** Such an element waits as its array does, and is cancelled if the array stops before it. */
function uncreatedRow(row: SlurmJob, { state, reason, run }: Job): SlurmJob {
  const finishedAt = run?.cancelRequestedAt ?? run?.finishedAt ?? null;
  if (finishedAt !== null) return { ...row, state: "cancelled", finishedAt };
  return { ...row, state: "pending", reason: state === "pending" ? reason : "" };
}

const isFinished = ({ state }: SlurmJob): boolean =>
  state === "completed" || state === "failed" || state === "cancelled";
