import { lacksItems } from "../../model/job-fields/items-from.ts";
import {
  ARRAY_COUNT_MAX,
  DEPENDENCIES_MAX,
  type JobSpec,
  type Notify,
} from "../../model/job-spec.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import {
  isMailAddress,
  MAILTO,
  parseReceiver,
  TO_NONE,
} from "../../model/notifications/receiver.ts";
import { isWithin } from "./field-rules.ts";
import { checkPlaceholders } from "./placeholder-rules.ts";
import { isSecretName } from "./sandbox-rules.ts";
import { notOneOf, type SpecError, specError } from "./spec-error.ts";

/** Validation of notifications, dependencies, arrays and concurrency keys. */

const KEY_LENGTH_MAX = 128;
export const NOTIFY_MAX = 8;
export const EXCERPT_LINES_MAX = 50;
const ADDRESS_LENGTH_MAX = 2_048;
/** An id, or the name of another job of the same flow. */
const JOB = /^[A-Za-z0-9_][A-Za-z0-9_. -]{0,127}$/;

type Rule = (spec: JobSpec) => SpecError | null;

export const RELATION_RULES: readonly Rule[] = [
  checkNotify,
  checkItemsFrom,
  checkAfter,
  checkItemsSource,
  checkArray,
  checkPlaceholders,
  checkConcurrency,
];

export function checkNotify({ notify }: Pick<JobSpec, "notify">): SpecError | null {
  if (notify.length > NOTIFY_MAX) {
    return specError(
      "notify",
      `has more than ${NOTIFY_MAX} entries`,
      "use one webhook that forwards to the others",
    );
  }
  if (notify.some(({ to }) => to === TO_NONE)) return checkNone(notify);
  return notify.map(checkTarget).find((error) => error !== null) ?? null;
}

function checkNone(notify: readonly Notify[]): SpecError | null {
  if (Bun.deepEquals(notify, [{ to: TO_NONE, when: "failure", secret: "" }])) return null;
  return specError("notify", "cannot combine none with a receiver or an option", "notify: none");
}

const checkTarget = (target: Notify): SpecError | null =>
  checkReceiver(target) ?? checkOptions(target);

function checkReceiver({ to, secret, format }: Notify): SpecError | null {
  const receiver = to.length > ADDRESS_LENGTH_MAX ? null : parseReceiver(to);
  if (receiver === null) return notAReceiver(to);
  if (receiver.kind === "secret" && !isSecretName(receiver.name)) {
    return specError("notify", "must have the name of a secret after secret:", "nl secret ls");
  }
  if (receiver.kind === "mail" && (secret !== "" || format !== undefined)) {
    const field = secret === "" ? "notify.format" : "notify.secret";
    return specError(field, "does not apply to email", "remove it");
  }
  return null;
}

function notAReceiver(to: string): SpecError {
  if (to.startsWith(MAILTO)) {
    const example = "notify: [mailto:ann@example.com, mailto:bob@example.com]";
    return specError("notify", "must have one email address after mailto:", example);
  }
  const message = 'must be an http or https URL, secret:NAME, mailto:ADDRESS, "command" or "none"';
  const example = isMailAddress(to) ? MAILTO + to : "https://hooks.example.com/x";
  return specError("notify", message, `notify: ${example}`);
}

function checkOptions(target: Notify): SpecError | null {
  const { secret, format } = target;
  if (secret !== "" && !isSecretName(secret)) {
    return specError("notify.secret", "is not a valid secret name", "nl secret ls");
  }
  if (format !== undefined && !NOTIFICATION_FORMATS.some((known) => known === format)) {
    return notOneOf("notify.format", NOTIFICATION_FORMATS, format);
  }
  if (target.stderr !== undefined && target.output !== undefined) {
    return specError("notify.stderr", "cannot be used with output, which includes it", "remove it");
  }
  const field = target.output === undefined ? "stderr" : "output";
  if ((target[field] ?? 0) <= EXCERPT_LINES_MAX) return null;
  return specError(`notify.${field}`, `must be at most ${EXCERPT_LINES_MAX} lines`, `${field}: 20`);
}

function checkAfter({ after }: JobSpec): SpecError | null {
  if (after.length > DEPENDENCIES_MAX) {
    const message = `names ${after.length} jobs, and the limit is ${DEPENDENCIES_MAX}`;
    return specError("after", message, "add an intermediate job that waits for some of them");
  }
  const wrong = after.find(({ job }) => !JOB.test(job));
  if (wrong !== undefined) {
    return specError(
      "after",
      `has an invalid job id or name: ${JSON.stringify(wrong.job)}`,
      /^\w{1,40}\/\d{1,9}$/.test(wrong.job)
        ? `use the element's own id, from nl inspect ${wrong.job}`
        : "after: [build]",
    );
  }
  const names = after.map(({ job }) => job);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  return twice === undefined ? null : specError("after", `names ${twice} twice`, "name it once");
}

function checkItemsFrom({ array }: JobSpec): SpecError | null {
  if (array?.itemsFrom === undefined) return null;
  if (!JOB.test(array.itemsFrom)) {
    return specError("array.items_from", "must name a job", "items_from: list");
  }
  return array.items.length === array.count
    ? null
    : specError("array.count", "cannot be used with items_from", "remove one of them");
}

function checkItemsSource({ array }: JobSpec): SpecError | null {
  if (array === null) return null;
  const { count, items, itemsFrom, itemsHash, allNodes } = array;
  if (allNodes && ((itemsFrom ?? itemsHash) !== undefined || items.length !== count)) {
    const message = "cannot be used with a count or with items: the nodes are the items";
    return specError("array.all_nodes", message, "remove one of them");
  }
  if (itemsHash === undefined) return null;
  if (itemsFrom !== undefined || items.length > 0) {
    return specError("array.items_hash", "cannot be used with other items", "remove one of them");
  }
  return /^[0-9a-f]{64}$/.test(itemsHash)
    ? null
    : specError("array.items_hash", "must be the SHA-256 of an upload, in hex", "nl help arrays");
}

function checkArray({ array, interactive }: JobSpec): SpecError | null {
  if (array === null) return null;
  const { count, items, only, maxParallel, maxFailures = 1 } = array;
  if (interactive) return specError("array", "cannot be used with streamed input", "leave out -i");
  if (!lacksItems(array) && !isWithin(count, 1, ARRAY_COUNT_MAX)) {
    return specError("array.count", `must be from 1 to ${ARRAY_COUNT_MAX}`, "array: 200");
  }
  if (items.length > 0 && items.length !== count) {
    const message = `has ${items.length} items for ${count} elements`;
    return specError("array.items", message, "leave out count");
  }
  if (maxParallel > ARRAY_COUNT_MAX || maxParallel < 0) {
    return specError("array.max_parallel", `must be from 0 to ${ARRAY_COUNT_MAX}`, "0 is no limit");
  }
  if (!isWithin(maxFailures, 1, ARRAY_COUNT_MAX)) {
    const message = `must be from 1 to ${ARRAY_COUNT_MAX}`;
    return specError("array.max_failures", message, "leave it out for no limit");
  }
  const isWrong = only.some(
    (index, i) => !isWithin(index, 0, count - 1) || index <= (only[i - 1] ?? -1),
  );
  return isWrong
    ? specError(
        "array.only",
        `must have indexes below ${count}, in ascending order`,
        "only: [3, 7]",
      )
    : null;
}

function checkConcurrency({ concurrency }: JobSpec): SpecError | null {
  if (concurrency === null) return null;
  const { key } = concurrency;
  return key.trim() !== "" && key.length <= KEY_LENGTH_MAX
    ? null
    : specError(
        "concurrency.key",
        `must have from 1 to ${KEY_LENGTH_MAX} characters`,
        "concurrency: deploy",
      );
}
