import type { Client, FlowInfo, FlowStep } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { localTime } from "../../engine/lib/local-time.ts";
import { runParameters } from "../../engine/model/run-parameters.ts";
import { flowCounts, stepRows, stepTexts } from "../../engine/ui/view/flow-steps.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";

/** `nightly 01j9xk5a2b3c: running, 3 completed, 1 running`. */
export const flowLine = (flow: FlowInfo): string =>
  `${cleanLine(flow.name)} ${flow.id}: ${flow.state}, ${flowCounts(flow)}`;

export const descriptionLines = ({ description }: FlowInfo): string[] =>
  description ? [`description: ${cleanLine(description.trim())}`] : [];

/** The runs of a backfill differ only in their scheduled time. An older server omits it in `flow`. */
export function scheduleLines(flow: FlowInfo, steps: readonly FlowStep[]): readonly string[] {
  const at = flow.scheduledAt ?? steps.find(({ job }) => job?.scheduledAt)?.job?.scheduledAt;
  const time = at === undefined ? "" : `, scheduled for ${localTime(at, flow.timezone ?? "UTC")}`;
  return flow.schedule === "" ? [] : [`schedule: ${cleanLine(flow.schedule)}${time}`];
}

/** A name selects the flow that was submitted last, which after a backfill is for an earlier day. */
export async function laterRunNote(
  client: Pick<Client, "listFlows">,
  flow: FlowInfo,
): Promise<string> {
  const listed = flow.scheduledAt === undefined ? null : await client.listFlows(flow.name);
  const latest = (listed?.ok ? listed.value.flows : [])
    .filter(({ schedule, isStepTrial }) => schedule === flow.schedule && !isStepTrial)
    .filter(({ principal }) => principal === flow.principal)
    .reduce((a, b) => ((b.scheduledAt ?? 0) > (a.scheduledAt ?? 0) ? b : a), flow);
  const date = runDate(latest.scheduledAt, latest.timezone);
  return latest === flow
    ? ""
    : `nl: this run was submitted last; the run for ${date} is ${latest.id}\n`;
}

/** The values that all steps share: a step from a template also has the template's. */
export function parameterLines(steps: readonly FlowStep[]): readonly string[] {
  const all = steps.flatMap(({ job }) =>
    job?.spec === undefined ? [] : [runParameters(job.spec)],
  );
  const shared = Object.entries(all[0] ?? {})
    .filter(([name, value]) => all.every((values) => values[name] === value))
    .map(([name, value]) => `${name}=${value}`);
  return shared.length === 0 ? [] : [cleanLine(`parameters: ${shared.join(" ")}`)];
}

/** One line per job, with each job below its dependencies. */
export const flowLines = (steps: readonly FlowStep[], now: number): readonly string[] =>
  stepTexts(stepRows(steps, now));
