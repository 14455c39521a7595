import type { ArgsDef } from "citty";
import type { Client } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { valueFlag } from "../../cli/command.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { type ResolvedJob, resolveLatestRun } from "../submit/resolve-job-id.ts";
import { jobPages } from "./job-pages.ts";

type Finder = Pick<Client, "listJobs" | "getFlow" | "getJob">;

export const STEP_ARGS = {
  flow: valueFlag("FLOW", "Use the latest run of the step with that name in this flow"),
} as const satisfies ArgsDef;

/** Like `resolveLatestRun`. With `--flow`, the word is a step's name, or `STEP/INDEX`. */
export async function resolveStep(
  client: Finder,
  word: string,
  invocation: Invocation,
): Promise<ResolvedJob> {
  const flow = invocation.text("flow");
  if (flow === null) return resolveLatestRun(client, word);
  const { id } = await findStep(client, flow, word);
  return { id, isByName: true };
}

/** For an empty selection: rejects a `--name` that can never match, as `--flow` has no such step. */
export async function checkStepName(client: Finder, invocation: Invocation): Promise<void> {
  const flow = invocation.text("flow") ?? "";
  const word = invocation.text("name") ?? "";
  if (flow === "" || word === "" || word.includes("*")) return;
  const { id, isElement } = await findStep(client, flow, word);
  if (!isElement) return;
  throw new UsageError(
    cleanLine(`--name cannot select the element ${word}; its id is ${id}`),
    "use the id instead of --flow and --name",
  );
}

async function findStep(
  client: Finder,
  flow: string,
  word: string,
): Promise<{ readonly id: string; readonly isElement: boolean }> {
  const [, name = word, index] = /^(.+)\/(\d+)$/.exec(word) ?? [];
  const { steps } = orFail(await client.getFlow(flow));
  const id = steps.find((step) => step.name === name)?.job?.id;
  if (id === undefined) {
    const message = cleanLine(`flow ${flow} has no step ${name}`);
    throw nlFailure("not_found", message, cleanLine(`to list its steps: nl flow show ${flow}`));
  }
  if (index === undefined) return { id, isElement: false };
  return { id: await latestElement(client, id, index), isElement: true };
}

/** The latest run of an array may have only some of its elements. */
async function latestElement(client: Finder, array: string, index: string): Promise<string> {
  const selection = { array, latestRuns: true };
  for await (const { jobs } of jobPages(client, selection)) {
    const element = jobs.find(({ arrayIndex }) => arrayIndex === Number(index));
    if (element !== undefined) return element.id;
  }
  throw nlFailure(
    "not_found",
    `job ${array} has no element ${index}`,
    `nl ps --all --array ${array}`,
  );
}
