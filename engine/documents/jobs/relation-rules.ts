import { ARRAY_COUNT_MAX, DEPENDENCIES_MAX, type JobSpec } from "../../model/job-spec.ts";
import { TO_COMMAND } from "../../model/notification-settings.ts";
import { isWithin } from "./field-rules.ts";
import { isSecretName } from "./sandbox-rules.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** What a spec may say about other jobs. */

const KEY_LENGTH_MAX = 128;
const NOTIFY_MAX = 8;
const ADDRESS_LENGTH_MAX = 2_048;
/** An id, or the name of another job of the same flow. */
const JOB = /^[A-Za-z0-9_][A-Za-z0-9_. -]{0,127}$/;

type Rule = (spec: JobSpec) => SpecError | null;

export const RELATION_RULES: readonly Rule[] = [
  checkNotify,
  checkAfter,
  checkArray,
  checkConcurrency,
];

function checkNotify({ notify }: JobSpec): SpecError | null {
  if (notify.length > NOTIFY_MAX) {
    return specError("notify", `names more than ${NOTIFY_MAX}`, "let one of them tell the others");
  }
  for (const { to, secret } of notify) {
    const isAddress = URL.canParse(to) && /^https?:$/.test(new URL(to).protocol);
    if (to.length > ADDRESS_LENGTH_MAX || !(to === TO_COMMAND || isAddress)) {
      const words = 'must be an http or https address, or "command"';
      return specError("notify", words, "notify: https://hooks.example.com/x");
    }
    if (secret !== "" && !isSecretName(secret)) {
      return specError("notify.secret", "is no name of a secret", "nl secret ls");
    }
  }
  return null;
}

function checkAfter({ after }: JobSpec): SpecError | null {
  if (after.length > DEPENDENCIES_MAX) {
    const words = `names ${after.length} jobs, and the limit is ${DEPENDENCIES_MAX}`;
    return specError("after", words, "let one job in between wait for some of them");
  }
  const wrong = after.find(({ job }) => !JOB.test(job));
  if (wrong !== undefined) {
    return specError("after", `names no job: ${JSON.stringify(wrong.job)}`, "after: [build]");
  }
  const names = after.map(({ job }) => job);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  return twice === undefined ? null : specError("after", `names ${twice} twice`, "name it once");
}

function checkArray({ array, interactive }: JobSpec): SpecError | null {
  if (array === null) return null;
  const { count, items, only, maxParallel } = array;
  if (interactive) return specError("array", "has no standard input to share", "leave out -i");
  if (!isWithin(count, 1, ARRAY_COUNT_MAX)) {
    return specError("array.count", `must be from 1 to ${ARRAY_COUNT_MAX}`, "array: 200");
  }
  if (items.length > 0 && items.length !== count) {
    const words = `has ${items.length} items for ${count} elements`;
    return specError("array.items", words, "leave out count");
  }
  if (maxParallel > ARRAY_COUNT_MAX || maxParallel < 0) {
    return specError("array.max_parallel", `must be from 0 to ${ARRAY_COUNT_MAX}`, "0 is no limit");
  }
  const isWrong = only.some(
    (index, i) => !isWithin(index, 0, count - 1) || index <= (only[i - 1] ?? -1),
  );
  return isWrong
    ? specError("array.only", `must have indexes below ${count}, in their order`, "only: [3, 7]")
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
