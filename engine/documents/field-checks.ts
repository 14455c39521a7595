import { describesCrontabLine } from "../model/jobs/spec-kinds.ts";
import { acceptAt, type CheckName, errorsAmong, type FieldCheck } from "./checks.ts";
import type { Fields } from "./document-error.ts";
import { mapping, STEP_PARTS } from "./flows/each-job.ts";
import { resultChecks } from "./flows/result-checks.ts";
import { commonExitCode, notFailedAlone } from "./flows/step-checks.ts";
import { withStepDefaults } from "./flows/step-defaults.ts";
import { isReturnedJob, isScheduleRecord } from "./returned-records.ts";
import { parameterChecks } from "./templates/parameter-checks.ts";
import { unexpandedText } from "./unexpanded-text.ts";

const ERRORS_MAX = 20;

/**
 * The errors in the fields of any kind of file, valid or not. They need the file as it was written:
 * a spec also has the caller's variables and the values of parameters, which may be any text.
 */
export function fieldErrors(document: unknown, accept: unknown = []): readonly FieldCheck[] {
  if (isReturnedJob(document) || isScheduleRecord(document)) return [];
  const whole = mapping(document);
  const named = ["templates", "schedules"].flatMap((part) =>
    Object.entries(mapping(whole[part])).flatMap(([name, one]) =>
      under([part, name], definitionChecks(mapping(one))),
    ),
  );
  return [...definitionChecks(whole), ...named, ...parameterChecks(document)]
    .flatMap((check) => errorsAmong([check], [accept, acceptAt(document, check.path)]))
    .slice(0, ERRORS_MAX);
}

const under = (parent: readonly string[], checks: readonly FieldCheck[]): readonly FieldCheck[] =>
  checks.map((check) => ({ ...check, path: [...parent, ...check.path] }));

/** Of a job, or of a flow with its steps. */
function definitionChecks(outer: Fields): readonly FieldCheck[] {
  const declared = [outer["parameters"]].flat().map((one) => String(mapping(one)["name"]));
  const parameters = new Set(declared);
  const defaults = mapping(outer["defaults"]);
  const steps = STEP_PARTS.flatMap((part) =>
    Object.entries(mapping(outer[part])).flatMap(([name, step]) => {
      const whole = withStepDefaults(defaults, mapping(step));
      return under(
        [part, name],
        [...jobChecks(mapping(step), whole, parameters), ...stepChecks(whole, name, outer)],
      );
    }),
  );
  return [
    ...jobChecks(outer, outer, parameters),
    ...stepChecks(outer, "the job", {}),
    ...("defaults" in outer ? under(["defaults"], jobChecks(defaults, defaults, parameters)) : []),
    ...steps,
    ...(STEP_PARTS.some((part) => part in outer) ? resultChecks(outer) : []),
  ];
}

/** `own` has the fields to check, and `whole` also those of `defaults`. */
function jobChecks(own: Fields, whole: Fields, parameters: ReadonlySet<string>): FieldCheck[] {
  const { notify, empty_on_exit: code } = own;
  // An adopted line keeps cron's rules, in which a variable is plain text.
  if (describesCrontabLine(own)) return [];
  const checks = unexpandedText({ entrypoint: whole["entrypoint"], ...own }, parameters);
  const isEmpty = notify === null || (Array.isArray(notify) && notify.length === 0);
  return [
    ...checks,
    ...at("notify", "empty-notify", isEmpty && EMPTY_NOTIFY),
    ...at("empty_on_exit", "common-exit-code", commonExitCode(code)),
  ];
}

const EMPTY_NOTIFY = "an empty list does not turn off default receivers; for that, write none";
const NO_RESULT = "an approval without a command has no result, so the step would fail";

function stepChecks(step: Fields, name: string, flow: Fields): readonly FieldCheck[] {
  if (!("jobs" in flow || step["approve"])) return [];
  const hasProgram = ["run", "command", "type"].some((field) => field in step);
  const listsItems = (job: string): boolean =>
    "items_from" in mapping(mapping(mapping(flow["jobs"])[job])["array"]);
  const after = [step["after"] ?? [], mapping(step["array"])["items_from"] ?? []]
    .flat()
    .map(mapping)
    .map(({ job, when }) => ({ job: String(job), when }));
  const isGateWithResult = Boolean(step["approve"] && step["result"]) && !hasProgram;
  return [
    ...at("result", "approval-result", isGateWithResult && NO_RESULT),
    ...at("after", "not-failed-alone", "jobs" in flow && notFailedAlone(name, after, listsItems)),
  ];
}

const at = (field: string, name: CheckName, sentence: string | false): readonly FieldCheck[] =>
  sentence ? [{ name, sentence, path: [field] }] : [];
