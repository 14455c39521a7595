import { shellWord } from "../../../lib/text/shell-word.ts";
import { hasOtherDefinition } from "../../../model/notes/run-changes.ts";
import type { FlowDetail, FlowRecord } from "../../../records/flow-record.ts";
import type { ScheduleRecord } from "../../../records/schedule-record.ts";
import { runChangeFacts, startFlow } from "../actions.ts";
import { previewBackfill } from "../schedule-actions.ts";
import { useRequest } from "../use-request.ts";
import { formField, ParameterForm, type Values } from "./parameter-form.tsx";

type Option = readonly [flag: string, value: string | boolean | undefined];

const commandLine = (start: string, options: readonly Option[]): string =>
  [
    start,
    ...options.flatMap(([flag, value]) => {
      if (!value) return [];
      return value === true ? `--${flag}` : `--${flag} ${shellWord(value)}`;
    }),
  ].join(" ");

const SCOPE = formField("Scope", { choices: ["the step and those after it", "only the step"] });

/** The step as the value of `--from-step` or of `--only`. A form omits unchanged values. */
const selection = (step: string | undefined, values: Values) =>
  values["Scope"] === undefined ? { from: step } : { only: step };

type RerunProps = {
  readonly flow: FlowRecord;
  readonly step: string;
  readonly onClose: () => void;
};

const [ORIGINAL, CURRENT] = ["as in this run", "as in the schedule now"];

/** The first choice of a field is not among the values. */
const chosenDefinition = ({ Definition }: Values) => ({
  current: Definition === CURRENT,
  original: Definition === ORIGINAL,
});

/** Reruns part of a flow, and opens the new flow. */
export function RerunFromStep({ flow: { id, schedule }, step, onClose }: RerunProps) {
  // The schedule may have changed since the page was loaded.
  const { value } = useRequest<FlowDetail>(`/v1/flows/${id}`, "");
  const facts = runChangeFacts(value?.flow?.runChanges).join(" ");
  const isChanged = hasOtherDefinition(value?.flow?.runChanges);
  const definition = formField("Definition", {
    choices: isChanged
      ? ["choose one", ORIGINAL, CURRENT]
      : [ORIGINAL, ...(schedule ? [CURRENT] : [])],
    description:
      facts ||
      (schedule === ""
        ? "To use an edited file or upload, run nl flow rerun with -f FILE."
        : "To use an edited file or upload, apply the schedule first."),
  });
  const command = (values: Values): string => {
    const { from, only } = selection(step, values);
    const flags = { "from-step": from, only, ...chosenDefinition(values) };
    return commandLine(`nl rerun ${id}`, Object.entries(flags));
  };
  const run = (values: Values, key: string): Promise<string> => {
    const { from, only } = selection(step, values);
    const body = { fromStep: from, onlyStep: only, ...chosenDefinition(values) };
    return startFlow(`/v1/flows/${id}/rerun`, body, key);
  };
  const form = { parameters: [SCOPE, definition], command, onClose };
  return <ParameterForm title={`Rerun from ${step}`} onRun={run} {...form} />;
}

type BackfillProps = {
  readonly schedule: ScheduleRecord;
  readonly onStarted: () => void;
  readonly onClose: () => void;
};

/** Previews and starts a backfill of whole runs, or of some steps of the existing runs. */
export function Backfill({
  schedule: { name, timezone, jobs, needs = [] },
  onStarted,
  onClose,
}: BackfillProps) {
  const date = { type: "YYYY-MM-DD", required: true };
  // The first choice must differ from every step, and a step's name has no spaces.
  const step = formField("Step", { choices: ["whole runs", ...jobs.map((job) => job.name)] });
  const parameters = [
    formField("From", { ...date, description: `A date or time in ${timezone}` }),
    formField("To", { ...date, description: "Inclusive" }),
    formField("Runs at a time", { type: "number", default: "1" }),
    formField("Successful runs", { choices: ["skip", "run again"] }),
    ...(needs.length > 0 ? [formField("Needs", { choices: ["require", "ignore"] })] : []),
    ...(jobs.length > 1 ? [step, SCOPE] : []),
  ];
  const command = (values: Values): string => {
    const { from, only } = selection(values["Step"], values);
    return commandLine(`nl schedule backfill ${name}`, [
      ["from", values["From"]],
      ["to", values["To"]],
      ["max-parallel", values["Runs at a time"]],
      ["rerun", "Successful runs" in values],
      ["ignore-needs", "Needs" in values],
      ["from-step", from],
      ["only", only],
    ]);
  };
  const run = async (values: Values, key: string): Promise<string> => {
    const { from: fromStep, only: onlyStep } = selection(values["Step"], values);
    const maxParallel = Number(values["Runs at a time"] ?? 1);
    if (!Number.isInteger(maxParallel)) return "Runs at a time must be a whole number";
    const rerun = "Successful runs" in values;
    const range = { from: values["From"], to: values["To"] };
    const ignoreNeeds = "Needs" in values || undefined;
    const body = { ...range, maxParallel, rerun, ignoreNeeds, fromStep, onlyStep };
    return previewBackfill({ name, timezone, body, key, command: command(values) }, onStarted);
  };
  const form = { parameters, command, onClose };
  return <ParameterForm title={`Backfill ${name}`} verb="Preview" onRun={run} {...form} />;
}
