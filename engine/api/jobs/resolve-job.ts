import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isJobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { indexesOf } from "../../state/jobs/element-id.ts";
import { unknownJob } from "../../state/jobs/rejection.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { expiredElement } from "../../state/store/displaced-elements.ts";
import { jobIdOf, UUID } from "../compat/job-uuid.ts";
import { expiredJob } from "../pipeline/errors.ts";

/** Base32 without i, l, o, u. Anything else, including invalid UTF-8, is not an id. */
const PREFIX = /^[0-9a-hjkmnp-tv-z]{4,12}$/;
const ELEMENT = /^([0-9a-hjkmnp-tv-z]{4,12})\/(\d{1,6})$/;
const CANDIDATES_MAX = 5;

/** Finds the job with this id or nomad-lite UUID, or the only one with this id prefix. */
export function resolveJob(view: ClusterView, text: string): Result<Job, NlError> {
  const [, array, index] = ELEMENT.exec(text) ?? [];
  if (array !== undefined) return resolveElement(view, array, Number(index));
  if (!PREFIX.test(text)) return resolveUuid(view, text);
  if (isJobId(text)) {
    const job = view.jobs.get(text);
    if (job !== undefined) return ok(job);
    const expired = view.expired(text);
    return err(expired === undefined ? notAJob(view, text) : expiredJob(expired));
  }
  const found = view.findByPrefix(text, CANDIDATES_MAX + 1);
  const [job] = found;
  if (job === undefined) return err(unknownJob(text));
  return found.length === 1 ? ok(job) : err(ambiguous(text, found));
}

function resolveUuid(view: ClusterView, text: string): Result<Job, NlError> {
  const id = UUID.test(text) ? jobIdOf(text) : err(notAnId(text));
  return id.ok ? resolveJob(view, id.value) : id;
}

const notAJob = (view: ClusterView, id: string): NlError =>
  flowById(view, id) === undefined
    ? unknownJob(id)
    : nlError("not_found", `${id} is a flow, not a job`, `use --flow ${id}`);

/** `ID/7`: the element with this index. */
function resolveElement(view: ClusterView, text: string, index: number): Result<Job, NlError> {
  const array = resolveJob(view, text);
  if (!array.ok) return array;
  const job = view.element(array.value.id, index);
  if (job !== undefined) return ok(job);
  const expired = expiredElement(view, array.value, index);
  return err(expired === undefined ? noElement(array.value, index) : expiredJob(expired));
}

function noElement({ id, links, spec, state }: Job, index: number): NlError {
  if (links === null || links.elements === null) {
    return nlError("not_found", `job ${id} is not an array`, `nl inspect ${id}`);
  }
  const { array } = specOf(spec);
  const isToCome = !isJobFinished({ state }) && array !== null && indexesOf(array).includes(index);
  const words = isToCome
    ? `element ${index} of job ${id} is waiting for earlier elements`
    : `job ${id} has no element ${index}`;
  return nlError("not_found", words, `nl ps --all --array ${id}`);
}

export const notAnId = (text: string): NlError =>
  nlError(
    "invalid_argument",
    `invalid job id "${text.slice(0, 20)}": an id is 12 characters of 0-9 and a-z without i, ` +
      "l, o and u",
    "use the full id, or at least its first four characters",
  );

function ambiguous(text: string, found: readonly Job[]): NlError {
  const ids = found.slice(0, CANDIDATES_MAX).map((job) => job.id);
  const more = found.length > CANDIDATES_MAX ? ", …" : "";
  return nlError(
    "ambiguous_id",
    `more than one job id starts with ${text}: ${ids.join(", ")}${more}`,
    "use a longer prefix",
  );
}
