import { mapping } from "./flows/each-job.ts";

/** `isLint`: only `nl validate --lint` prints it, because correct definitions often have its form. */
type Row = { readonly summary: string; readonly isLint?: true };

/**
 * The warnings about a definition. Schedules store these names in `accept`, so none is renamed.
 * ADR-0132 states which warnings may be on by default.
 */
export const WARNINGS = {
  "approval-result": { summary: "An approval has `result`, but no command" },
  "common-exit-code": { summary: "`empty_on_exit` is a code of ordinary errors" },
  "docker-timeout": { summary: "`timeout` stops only Docker's client" },
  "empty-despite-work": { summary: "A run can be empty although a step has worked" },
  "empty-notify": { summary: "`notify: []` leaves the default receivers on" },
  "empty-retry": { summary: "A poll's retry can find its input consumed" },
  "held-cursor": { summary: "A skipped step can hold the cursor" },
  "ignored-file": { summary: "The upload lacks an ignored virtual environment" },
  "ignored-overlap": { summary: "A webhook ignores `overlap`" },
  "missing-path": { summary: "A directory or program is missing or unusable" },
  "no-failover": { summary: "A listed machine cannot take over" },
  "no-node": { summary: "No node can run a step" },
  "not-failed-alone": { summary: "`not_failed` is a step's only condition" },
  "parameter-syntax": { summary: "A use of a parameter does not get its value" },
  "partial-input": { summary: "One empty poll skips the work of another" },
  "quiet-need": { summary: "One need with empty runs skips the schedule" },
  "skipped-range": { summary: "`NL_PREVIOUS_AT` can pass a skipped step" },
  "stale-artifact": { summary: "The upload already contains an artifact" },
  "unenforced-memory": { summary: "A node cannot enforce `memory`" },
  "unexpanded-text": { summary: "`$NAME` or `~` stays text" },
  "unknown-need": { summary: "A need is not in the validated files" },
  "detached-command": { summary: "`setsid` hides an exit code", isLint: true },
  "ignored-data": { summary: "The upload lacks ignored data", isLint: true },
  "machine-copy": { summary: "Listed machines can have different files", isLint: true },
  "partial-period": { summary: "A weekly or monthly run needs only one day", isLint: true },
  "poll-after-poll": { summary: "A run can succeed without a later poll", isLint: true },
  "undated-upload": { summary: "`make` sees no file times in an upload", isLint: true },
} as const satisfies Readonly<Record<string, Row>>;

export type WarningName = keyof typeof WARNINGS;

export type Warning = { readonly name: WarningName; readonly sentence: string };

/** `accept` is the field of a schedule, as it is stored or as a file writes it. */
export type WarningFilter = { readonly accept?: unknown; readonly isLint?: boolean };

/** The warnings that pass the filter, each ending with its name. */
export function warningTexts(
  warnings: readonly Warning[],
  { accept, isLint = false }: WarningFilter,
): readonly string[] {
  const accepted = new Set(warnings.length === 0 ? [] : acceptedNames(accept));
  return warnings
    .filter(({ name }) => !accepted.has(name) && (isLint || !("isLint" in WARNINGS[name])))
    .map(({ name, sentence }) => `${sentence} [${name}]`);
}

/** A list, or a text with commas. The names are not validated. */
export const acceptedNames = (accept: unknown): readonly string[] =>
  [accept ?? []]
    .flat()
    .flatMap((one) => (typeof one === "string" ? one.split(",") : []))
    .map((name) => name.trim());

/** The `accept` that governs a path in an apply file, or in the document of one schedule. */
export function acceptAt(document: unknown, [part, name = ""]: readonly string[]): unknown {
  const schedule = part === "schedules" ? mapping(mapping(document)[part])[name] : document;
  return mapping(schedule)["accept"];
}
