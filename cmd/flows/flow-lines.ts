import type { FlowInfo, FlowStep, GetRunResponse } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { localTime } from "../../engine/lib/time/local-time.ts";
import { runParameters } from "../../engine/model/jobs/run-parameters.ts";
import { flowCounts } from "../../engine/ui/view/flow-steps.ts";

/** `nightly 01j9xk5a2b3c: running, 3 completed, 1 running`. */
export const flowLine = (flow: FlowInfo): string =>
  flow.id === ""
    ? `${cleanLine(flow.name)}: ${flow.state}`
    : `${cleanLine(flow.name)} ${flow.id}: ${flow.state}${stateSuffix(flow)}, ${flowCounts(flow)}`;

export const stateSuffix = ({ isEmpty, isCursorHeld }: FlowInfo): string =>
  isEmpty ? " (empty)" : isCursorHeld ? " (cursor held)" : "";

export const descriptionLines = ({ description }: FlowInfo): string[] =>
  description ? [`description: ${cleanLine(description.trim())}`] : [];

/** The runs of a backfill differ only in their scheduled time. */
export function scheduleLines(flow: FlowInfo): readonly string[] {
  const at = flow.scheduledAt;
  const time = at === undefined ? "" : `, scheduled for ${localTime(at, flow.timezone ?? "UTC")}`;
  return flow.schedule === "" ? [] : [`schedule: ${cleanLine(flow.schedule)}${time}`];
}

export const waitingLines = (waiting: GetRunResponse["waiting"]): readonly string[] =>
  waiting === undefined ? [] : [cleanLine(`waiting for ${waiting.detail}; ${waiting.remedy}`)];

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
