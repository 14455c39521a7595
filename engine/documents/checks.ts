import { type NlError, nlError } from "../model/error-code.ts";
import { mapping, STEP_PARTS } from "./flows/each-job.ts";

/**
 * - `error`: two intents look alike, and one of them gives a wrong result with exit code 0.
 * - `failure`: the same, but only a run shows it. The leader fails the step.
 * - `lint`: a guess about a program. Only `nl validate --lint` prints it.
 * - `warning`: a fact about the cluster, which the next node can change.
 */
export type CheckKind = "error" | "failure" | "lint" | "warning";

type Row = { readonly kind: CheckKind; readonly summary: string };

/** The checks of a definition (ADR-0188). Schedules store these names in `accept`, so none is renamed. */
export const CHECKS = {
  "approval-result": { kind: "error", summary: "An approval has `result`, but no command" },
  "common-exit-code": { kind: "error", summary: "`empty_on_exit` is 1, 2, 126 or 127" },
  "empty-despite-work": { kind: "error", summary: "A run can be empty although a step has worked" },
  "empty-notify": { kind: "error", summary: "`notify: []` leaves the default receivers on" },
  "empty-sandbox": {
    kind: "error",
    summary: "A schedule's only job has an empty sandbox, and keeps nothing",
  },
  "held-cursor": { kind: "error", summary: "A skipped step can hold the cursor" },
  "ignored-file": { kind: "error", summary: "The upload lacks an ignored virtual environment" },
  "missing-path": { kind: "error", summary: "`here` or `upload` does not exist on this machine" },
  "missing-result": { kind: "error", summary: "A step names a result that it does not receive" },
  "not-failed-alone": { kind: "error", summary: "`not_failed` is a step's only condition" },
  "parameter-syntax": { kind: "error", summary: "A use of a parameter does not get its value" },
  "partial-input": { kind: "error", summary: "One empty poll skips the work of another" },
  "partial-period": {
    kind: "error",
    summary: "A need without `carry` runs more often than its dependent",
  },
  "poll-after-poll": { kind: "error", summary: "A run can succeed without a later poll" },
  "quiet-need": { kind: "error", summary: "One need with empty runs skips the schedule" },
  "skipped-range": { kind: "error", summary: "`NL_PREVIOUS_AT` can pass a skipped step" },
  "stale-artifact": { kind: "error", summary: "The upload already contains an artifact" },
  "unexpanded-text": { kind: "error", summary: "`$NAME`, `~` or a placeholder stays text" },
  "empty-retry": { kind: "failure", summary: "A poll has nothing to do after a failed attempt" },
  "null-cursor": { kind: "failure", summary: 'The result of a `carry` step is `null` or `""`' },
  "detached-command": { kind: "lint", summary: "`setsid` hides an exit code" },
  "ignored-data": { kind: "lint", summary: "The upload lacks ignored data" },
  "machine-copy": { kind: "lint", summary: "Listed machines can have different files" },
  "undated-upload": { kind: "lint", summary: "`make` sees no file times in an upload" },
  "unknown-need": { kind: "lint", summary: "A need is not in the validated files" },
  "no-failover": { kind: "warning", summary: "A listed machine cannot take over" },
  "no-node": { kind: "warning", summary: "No node can run a step" },
  "unenforced-memory": { kind: "warning", summary: "A node cannot enforce `memory`" },
} as const satisfies Readonly<Record<string, Row>>;

export type CheckName = keyof typeof CHECKS;

export type FailedCheck = {
  readonly name: CheckName;
  readonly sentence: string;
  /** This case is only a guess, although the check is an error otherwise. */
  readonly isLint?: true;
};

/** `path` is that of the field, in its job or in its document. */
export type FieldCheck = FailedCheck & { readonly path: readonly string[] };

/** `accept` is the field of a definition, as it is stored or as a file writes it. */
type Filter = { readonly accept?: unknown; readonly isLint?: boolean };

const kindOf = ({ name, isLint }: FailedCheck): CheckKind => (isLint ? "lint" : CHECKS[name].kind);

/** The warnings that pass the filter, each ending with its name. */
export const warningTexts = (
  checks: readonly FailedCheck[],
  { accept, isLint = false }: Filter,
): readonly string[] =>
  unaccepted(checks, accept)
    .filter((one) => kindOf(one) === "warning" || (isLint && kindOf(one) === "lint"))
    .map(checkText);

/** The checks that reject a definition with this `accept`. */
export const errorsAmong = <Check extends FailedCheck>(
  checks: readonly Check[],
  accept: unknown,
): readonly Check[] => unaccepted(checks, accept).filter((one) => kindOf(one) === "error");

function unaccepted<Check extends FailedCheck>(checks: readonly Check[], accept: unknown) {
  const accepted = new Set(checks.length === 0 ? [] : acceptedNames(accept));
  return checks.filter(({ name }) => !accepted.has(name));
}

export const checkText = ({ name, sentence }: FailedCheck): string => `${sentence} [${name}]`;

/** The rejection of a definition. `location` names its file or field, if the caller does not. */
export const checkError = (check: FailedCheck, location = ""): NlError =>
  nlError(
    "invalid_spec",
    [location, checkText(check)].filter(Boolean).join(": "),
    `if this is intended, add accept: [${check.name}] to its file or, without a file, --accept ${check.name}`,
  );

/** Lists, or texts with commas. The names are not validated. */
export const acceptedNames = (accept: unknown): readonly string[] =>
  [accept]
    .flat(3)
    .flatMap((one) => (typeof one === "string" ? one.split(",") : []))
    .map((name) => name.trim());

/** The names that a path in any document accepts: those of its job, flow and `defaults`. */
export function acceptAt(document: unknown, path: readonly string[]): readonly string[] {
  const [part = "", name = "", ...rest] = path;
  const fields = mapping(document);
  const own = acceptedNames([fields["accept"], mapping(fields["defaults"])["accept"]]);
  if (!["schedules", "templates", ...STEP_PARTS].includes(part)) return own;
  return [...own, ...acceptAt(mapping(fields[part])[name], rest)];
}
