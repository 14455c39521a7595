import type { ArgsDef } from "citty";
import type { FlowStep, Job } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { valueFlag } from "../../cli/command.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import {
  DATE_ARGS,
  type NamedRun,
  requireJobs,
  runName,
  runOfFlowWord,
} from "../../schedules/named-run.ts";
import { type ResolvedJob, resolveLatestRun } from "../submit/resolve-job-id.ts";
import { type JobFinder, jobPages } from "./job-pages.ts";
import { type RunFinder, runOfWord } from "./run-selection.ts";

export const STEP_ARGS = {
  flow: valueFlag(
    "FLOW",
    "Use the latest run of the named step in this flow, or else of all its steps",
  ),
  ...DATE_ARGS,
} as const satisfies ArgsDef;

/** The job that a command reads from. `fits` chooses among the steps of a run if none is named. */
type Wanted = {
  readonly word: string;
  readonly step?: string | null;
  readonly fits: (spec: NonNullable<Job["spec"]>) => boolean;
  /** How the command takes the name of a step, for a hint. */
  readonly stepForm: string;
};

/**
 * Like `resolveLatestRun`. With `--flow`, the word is a step's name, or `STEP/INDEX`. Otherwise
 * it can be a schedule's name.
 */
export async function resolveStep(
  client: RunFinder,
  wanted: Wanted,
  context: CommandContext,
): Promise<ResolvedJob> {
  const { word, step } = wanted;
  const flow = context.invocation.text("flow");
  const run = await (flow === null
    ? runOfWord(client, word, context)
    : runOfFlowWord(client, flow, context));
  if (run === null && flow === null) return resolveLatestRun(client, word);
  const name = flow === null ? step : word;
  const found = run === null ? await flowSteps(client, flow ?? "") : runSteps(requireJobs(run));
  const { id } = await findStep(client, found, name || onlyStep(found, wanted));
  return { id, isByName: true };
}

/** For an empty selection: rejects a `--name` that can never match, as `--flow` has no such step. */
export async function checkStepName(client: JobFinder, invocation: Invocation): Promise<void> {
  const flow = invocation.text("flow") ?? "";
  const word = invocation.text("name") ?? "";
  if (flow === "" || word === "" || word.includes("*")) return;
  const { id, isElement } = await findStep(client, await flowSteps(client, flow), word);
  if (!isElement) return;
  throw new UsageError(
    cleanLine(`--name cannot select the element ${word}; its id is ${id}`),
    "use the id instead of --flow and --name",
  );
}

/** `subject` names the flow in an error, and `words` on a command line. */
type Steps = {
  readonly steps: readonly FlowStep[];
  readonly subject: string;
  readonly words: string;
};

async function flowSteps(client: JobFinder, flow: string): Promise<Steps> {
  return { steps: orFail(await client.getFlow(flow)).steps, subject: `flow ${flow}`, words: flow };
}

const runSteps = ({ steps, flow, date }: NamedRun): Steps => ({
  steps,
  subject: runName(flow),
  words: `${flow.schedule} --date ${date}`,
});

function onlyStep({ steps, subject, words }: Steps, { fits, stepForm }: Wanted): string {
  const fitting = steps.filter(({ job }) => job?.spec === undefined || fits(job.spec));
  const [step, other] = fitting.length > 0 ? fitting : steps;
  if (step !== undefined && other === undefined) return step.name;
  const names = (fitting.length > 0 ? fitting : steps).map(({ name }) => name).join(", ");
  throw new UsageError(
    cleanLine(`${subject} has several steps: ${names}`),
    `name one, with --flow ${words} ${stepForm}`,
  );
}

async function findStep(
  client: JobFinder,
  { steps, subject, words }: Steps,
  word: string,
): Promise<{ readonly id: string; readonly isElement: boolean }> {
  const [, name = word, index] = /^(.+)\/(\d+)$/.exec(word) ?? [];
  const id = steps.find((step) => step.name === name)?.job?.id;
  if (id === undefined) {
    const message = cleanLine(`${subject} has no step ${name}`);
    throw nlFailure("not_found", message, cleanLine(`to list its steps: nl flow show ${words}`));
  }
  if (index === undefined) return { id, isElement: false };
  return { id: await latestElement(client, id, index), isElement: true };
}

/** The latest run of an array may have only some of its elements. */
async function latestElement(client: JobFinder, array: string, index: string): Promise<string> {
  const selection = { array, latestRuns: true };
  for await (const { jobs } of jobPages(client, selection)) {
    const element = jobs.find(({ arrayIndex }) => arrayIndex === Number(index));
    if (element !== undefined) return element.id;
  }
  throw nlFailure(
    "not_found",
    `job ${array} has no element ${index}, or its latest run has been deleted`,
    `nl ps --all --array ${array}`,
  );
}
