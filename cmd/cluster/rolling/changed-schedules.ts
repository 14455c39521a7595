import type { Client } from "../../../engine/client/client.ts";
import { leavesDriverOpen } from "../../../engine/model/jobs/open-choices.ts";
import { DRIVER_EVIDENCE_JOBS, ranUnconfined } from "../../../engine/model/node/ran-unconfined.ts";
import { specFromMessage } from "../../../engine/model/wire/spec-message.ts";
import {
  FORMER_SCHEDULE_DEFAULTS,
  FORMER_STEP_DEFAULTS,
} from "../../../engine/schedules/model-definition.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { collectJobs } from "../../jobs/select/job-pages.ts";
import { type StoredDefinition, storedDefinitions } from "../../schedules/stored-definitions.ts";
import { NEW_RULES } from "./new-rules.ts";

type Nodes = Parameters<typeof ranUnconfined>[1]["nodes"];

const LINE_LENGTH_MAX = 96;

/** Names the schedules that each new rule concerns. It must work with the servers of 1.6.0. */
export async function changedSchedules(client: Client): Promise<readonly string[]> {
  const schedules = orFail(await storedDefinitions(client));
  const nodes = orFail(await client.listNodes()).nodes.filter(({ owner }) => !owner);
  const names = new Map<string, Set<string>>();
  for (const schedule of schedules) {
    const summaries = [
      ...(await formerDefaultsOf(client, schedule, nodes)),
      ...NEW_RULES.flatMap((rule) => rule(schedule, schedules)),
    ];
    for (const summary of summaries) names.getOrInsert(summary, new Set()).add(schedule.name);
  }
  return [...names].flatMap(([summary, some]) => group(summary, [...some].sort()));
}

async function formerDefaultsOf(
  client: Client,
  schedule: StoredDefinition,
  nodes: Nodes,
): Promise<readonly string[]> {
  const specs = schedule.jobs.map(({ spec }) => spec);
  const mayBeUnconfined = specs.some(
    (spec) => leavesDriverOpen(spec) && ranUnconfined(spec, { nodes, drivers: ["plain"] }),
  );
  const attempts = mayBeUnconfined ? await lastAttempts(client, schedule.name) : [];
  const ofSteps = specs.flatMap((spec) => {
    const drivers = attempts.filter(({ name }) => name === spec.name).map(({ driver }) => driver);
    const facts = { ranUnconfined: ranUnconfined(spec, { nodes, drivers }) };
    return FORMER_STEP_DEFAULTS.filter((row) => row.appliesTo(spec, facts));
  });
  const own = FORMER_SCHEDULE_DEFAULTS.filter((row) => row.appliesTo(schedule));
  return [...ofSteps, ...own].map(({ summary }) => summary);
}

/** As the rise reads them. A job can be deleted between the two calls. */
async function lastAttempts(client: Client, schedule: string) {
  const jobs = await collectJobs(client, { schedule }, DRIVER_EVIDENCE_JOBS);
  const answers = await Promise.all(jobs.map(({ id }) => client.getJob(id)));
  return answers.flatMap((answer) => {
    if (!answer.ok && ["not_found", "expired"].includes(answer.error.code)) return [];
    const { job } = orFail(answer);
    const spec = job?.spec && specFromMessage(job.spec);
    const driver = job?.attempts.at(-1)?.driver;
    const isOpen = spec?.ok && leavesDriverOpen(spec.value);
    return isOpen && driver !== undefined ? { name: spec.value.name, driver } : [];
  });
}

/** One line if the names fit, or else a heading and as few lines as they need. */
function group(summary: string, names: readonly string[]): readonly string[] {
  const single = `${summary}: ${names.join(" ")}`;
  if (single.length <= LINE_LENGTH_MAX) return [single];
  const lines: string[] = [];
  for (const name of names) {
    const last = lines.at(-1);
    if (last === undefined || last.length + name.length >= LINE_LENGTH_MAX) lines.push(`  ${name}`);
    else lines[lines.length - 1] = `${last} ${name}`;
  }
  return [`${summary}:`, ...lines];
}
