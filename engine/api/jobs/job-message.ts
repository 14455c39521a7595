import type {
  ArrayProgress,
  Attempt as AttemptMessage,
  Job as JobMessage,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { keptPatterns } from "../../model/files/outputs.ts";
import { CONFIDENTIAL_FIELDS, type ConfidentialKey } from "../../model/job-fields/field-list.ts";
import { REDACTED, redactDetail } from "../../model/jobs/redacted.ts";
import { withoutRestriction } from "../../model/jobs/restricted.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import { parseEnforcement } from "../../model/node/limit-enforcement.ts";
import { parseReceiver, TO_NONE } from "../../model/notifications/receiver.ts";
import { elementSpec } from "../../records/element-spec.ts";
import { startProgress } from "../../scheduler/why-waiting.ts";
import { arraySize } from "../../state/arrays/arrays.ts";
import type { Attempt, ClusterView, Job, JobRun, SpecRecord } from "../../state/cluster-state.ts";
import { RECALLED_DETAIL } from "../../state/jobs/attempts/report-attempts.ts";
import { itemOf } from "../../state/jobs/element-id.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { SpecCache } from "../../state/jobs/spec-cache.ts";
import { dataLocations } from "../blobs/data-locations.ts";
import { reservedUnits } from "../resources/pool-messages.ts";
import { usedBy } from "../usage/used-by.ts";

/** In a summary a command is cut after about this many characters. */
const SUMMARY_COMMAND_LENGTH = 256;
/** Labels are included up to this total length. */
const SUMMARY_LABELS_LENGTH = 128;

const UNSET = SpecMessage.create();
const NOT_IN_SUMMARY = Object.fromEntries(
  CONFIDENTIAL_FIELDS.map(({ key }) => [key, UNSET[key as ConfidentialKey]]),
);

/** Equal specs share one record, so most rows of a list cost no decoding. */
const decoded = new SpecCache<SpecMessage>();
const summaries = new SpecCache<SpecMessage>();

function specMessage(spec: SpecRecord): SpecMessage {
  const known = decoded.get(spec);
  if (known !== undefined) return known;
  const message = decodeForUsers(spec);
  decoded.add(spec, message);
  return message;
}

function decodeForUsers({ bytes, hasCallerEnv }: SpecRecord): SpecMessage {
  const message = withoutRestriction(SpecMessage.decode(bytes));
  return hasCallerEnv ? { ...message, callerEnv: REDACTED } : message;
}

/** A job with its whole spec and its attempts. */
export function jobMessage(job: Job, view: ClusterView, waitingFor = ""): JobMessage {
  return {
    ...row(view, job, specMessage(job.spec)),
    attempts: view.attemptsOf(job.id).map((attempt) => attemptMessage(attempt, view, job)),
    used: usedBy(job, view),
    data: dataLocations(job, view),
    waitingFor,
  };
}

/** Keeps only the names of environment variables and the paths of files, and quotes no output. */
export function withoutSecrets(message: JobMessage): JobMessage {
  const { spec, attempts } = message;
  return {
    ...withoutQuotes(message),
    spec: spec && specWithoutSecrets(spec),
    // A short input could be guessed from its checksum.
    attempts: attempts.map(({ receivedInput: _, ...attempt }) => withoutQuotes(attempt)),
  };
}

/** A command often has a password, and items are data. */
export function withoutCommand({ arrayItem: _, ...message }: JobMessage): JobMessage {
  return { ...message, spec: message.spec && specWithoutCommand(message.spec) };
}

export function withoutItemValues({ arrayItem: _, ...message }: JobMessage): JobMessage {
  const { spec } = message;
  return { ...message, spec: spec && { ...spec, array: specWithoutCommand(spec).array } };
}

export function specWithoutCommand(spec: SpecMessage): SpecMessage {
  const hidden = (words: readonly string[]): string[] => (words.length === 0 ? [] : [REDACTED]);
  const array = spec.array && {
    ...spec.array,
    items: spec.array.items.map(() => REDACTED),
    // A short list could be guessed from its hash.
    ...(spec.array.itemsHash && { itemsHash: REDACTED }),
  };
  return { ...spec, command: hidden(spec.command), entrypoint: hidden(spec.entrypoint), array };
}

const QUOTED_ITEM = /the item "(?:[^"\\]|\\.)*"?/;

/** A detail may quote the job's output, files and item. */
export function withoutQuotes<Message extends { detail: string }>(message: Message): Message {
  const detail = withoutFileNames(redactDetail(message.detail)).replace(QUOTED_ITEM, "an item");
  return detail === message.detail ? message : { ...message, detail };
}

export function specWithoutSecrets(spec: SpecMessage): SpecMessage {
  const hidden: Record<string, unknown> = { ...spec };
  for (const { key } of CONFIDENTIAL_FIELDS) hidden[key] = hideValue(spec[key as ConfidentialKey]);
  return {
    ...(hidden as unknown as SpecMessage),
    // Other users may see the paths of files, and the kinds of receivers.
    files: spec.files.map((file) => ({ ...file, content: REDACTED })),
    notify: spec.notify.map((one) => ({ ...one, to: hideAddress(one.to) })),
  };
}

/** Shows only that a text is set, the length of a list, and the keys of a mapping. */
function hideValue(value: string | object | undefined): unknown {
  if (typeof value !== "object") return value && REDACTED;
  if (Array.isArray(value)) return value.map(() => REDACTED);
  return Object.fromEntries(Object.keys(value).map((name) => [name, REDACTED]));
}

/** Only the origin stays: the rest of a webhook address is often a password. */
export function hideAddress(to: string): string {
  const receiver = parseReceiver(to);
  if (to === TO_NONE || receiver?.kind === "command" || receiver?.kind === "secret") return to;
  return receiver?.kind === "webhook" ? `${receiver.url.origin}/${REDACTED}` : REDACTED;
}

/** A job without its attempts. */
export function jobListMessage(job: Job, view: ClusterView): JobMessage {
  const spec = specMessage(job.spec);
  return row(view, job, isElement(job) ? elementSpec(spec) : spec);
}

/**
 * A job for a table row: without attempts or confidential fields, and with labels and command
 * truncated. An array includes its size.
 */
export const jobSummaryMessage = (job: Job, view: ClusterView): JobMessage => ({
  ...row(view, job, summary(job.spec)),
  submittedOrder: view.orderOf(job.id),
  waitingFor: startProgress(view, job) ?? "",
});

/** A recall is routine, and would hide why the job waits. Its attempt still reports it. */
const displayedDetail = ({ detail = "" }: Partial<JobRun>): string =>
  detail === RECALLED_DETAIL ? "" : detail;

function row(view: ClusterView, job: Job, spec: SpecMessage): JobMessage {
  const run: Partial<JobRun> = job.run ?? {};
  const { links } = job;
  const item = isElement(job) ? itemOf(job, specMessage(job.spec).array) : undefined;
  return {
    id: job.id,
    spec,
    state: job.state,
    reason: job.reason,
    exitCode: run.exitCode ?? undefined,
    signal: run.signal ?? "",
    nodeId: run.nodeId ?? "",
    principal: job.principal,
    submittedAt: job.submittedAt,
    startedAt: run.startedAt ?? 0,
    finishedAt: run.finishedAt ?? 0,
    submittedIndex: job.submittedIndex,
    updatedIndex: job.updatedIndex,
    attempts: [],
    waitingFor: "",
    detail: displayedDetail(run),
    submittedOrder: 0,
    flow: links?.flow ?? "",
    rerunOf: links?.rerunOf ?? "",
    array: links?.array ?? "",
    arrayIndex: links?.index ?? 0,
    arrayItem: item,
    elements: progressOf(job, spec),
    schedule: job.scheduled?.schedule,
    scheduledAt: job.scheduled?.at,
    scheduleTimezone: view.upward.zoneOfJob(view, job),
    runCause: job.runCause,
    approval: job.approval,
    cancelledBy: job.cancelledBy,
  };
}

function progressOf({ links }: Job, { array }: SpecMessage): ArrayProgress | undefined {
  if (links === null || links.elements === null || array === undefined) return undefined;
  return { total: arraySize(array), ...links.elements };
}

function summary(spec: SpecRecord): SpecMessage {
  const known = summaries.get(spec);
  if (known !== undefined) return known;
  const whole = decodeForUsers(spec);
  // A row shows whether the job has an upload, or the environment of its submitter.
  const marks = { upload: whole.upload && REDACTED, callerEnv: whole.callerEnv };
  const labels = firstOf(whole.labels);
  const array = whole.array && {
    ...whole.array,
    count: arraySize(whole.array),
    items: [],
    only: [],
  };
  const message = {
    ...whole,
    ...NOT_IN_SUMMARY,
    ...marks,
    labels,
    command: cut(whole.command),
    array,
  };
  summaries.add(spec, message);
  return message;
}

/** Keeps as many labels as a table could show. */
function firstOf(labels: SpecMessage["labels"]): SpecMessage["labels"] {
  let remaining = SUMMARY_LABELS_LENGTH;
  const fitting = Object.entries(labels).filter(([name, value]) => {
    remaining -= name.length + value.length;
    return remaining >= 0;
  });
  return Object.fromEntries(fitting);
}

function cut(command: readonly string[]): string[] {
  const words: string[] = [];
  let remaining = SUMMARY_COMMAND_LENGTH;
  for (const word of command) {
    if (word.length > remaining) {
      words.push(`${word.slice(0, remaining)}…`);
      break;
    }
    words.push(word);
    remaining -= word.length + 1;
    if (remaining <= 0) break;
  }
  return words;
}

function attemptMessage(attempt: Attempt, view: ClusterView, job: Job): AttemptMessage {
  return {
    id: attempt.id,
    number: attempt.number,
    nodeId: attempt.nodeId,
    fence: attempt.fence,
    state: attempt.state,
    cause: attempt.cause,
    reserved: reservedUnits(view, attempt.id),
    end: attempt.end ?? "",
    exitCode: attempt.exitCode ?? undefined,
    signal: attempt.signal,
    detail: attempt.detail,
    assignedAt: attempt.assignedAt,
    startedAt: attempt.startedAt ?? 0,
    finishedAt: attempt.finishedAt ?? 0,
    stdoutBytes: attempt.stdoutBytes,
    stderrBytes: attempt.stderrBytes,
    outputAtLeast: attempt.outputAtLeast,
    driver: attempt.driver,
    imageDigest: attempt.imageDigest,
    receivedInput: attempt.receivedInput,
    peakMemoryBytes: attempt.peakMemoryBytes,
    cpuTimeMillis: attempt.cpuTimeMillis ?? undefined,
    throttledMillis: attempt.throttledMillis ?? undefined,
    memoryBytes: attempt.memoryBytes ?? undefined,
    files: attemptFiles(attempt, specMessage(job.spec)),
    limits: attempt.limits === undefined ? undefined : parseEnforcement(attempt.limits),
  };
}

/** Without names, which `redactJob` adds. */
function attemptFiles({ fileReport }: Attempt, spec: SpecMessage): AttemptMessage["files"] {
  if (!fileReport?.patterns.length) return undefined;
  return {
    patterns: [...keptPatterns(spec), spec.result].slice(0, fileReport.patterns.length),
    counts: [...fileReport.patterns],
    notWritten: fileReport.groups.map((group) => ({ ...group, names: [] })),
  };
}
