import type { ScheduleDefinition as DefinitionMessage } from "../../../proto/gen/nl/v1/schedules.ts";
import type { TemplateParameter } from "../../../proto/gen/nl/v1/templates.ts";
import { parameterMessage } from "../../api/templates/template-values.ts";
import { placedError } from "../../documents/templates/typed-jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { scheduleToMessage } from "../model/schedule-message.ts";
import type { Schedule } from "../state/schedule.ts";

type Rendered = Pick<DefinitionMessage, "jobs"> & Pick<Schedule, "parameters">;

/** Renders the jobs of a schedule's source. Parameters that are not given take their defaults. */
export async function renderJobs(
  schedule: Pick<DefinitionMessage, "name" | "source">,
  given: Readonly<Record<string, string>>,
): Promise<Result<Rendered, NlError>> {
  const { renderSource } = await import("../documents/read-schedule.ts");
  const rendered = await renderSource(schedule, given);
  if (rendered.ok) {
    const { jobs } = scheduleToMessage(rendered.value.schedule);
    return ok({
      jobs,
      parameters: JSON.stringify(rendered.value.parameters.map(parameterMessage)),
    });
  }
  const { error } = rendered;
  if (error.kind === "refused") return err(error.error);
  const { field, message, suggestion } = placedError(error);
  const sentence = [`schedule ${schedule.name}`, field, message].filter(Boolean).join(": ");
  return failWith("invalid_spec", sentence, suggestion);
}

/** `renderJobs` wrote this JSON. */
export const declaredParameters = ({
  parameters,
}: Pick<Schedule, "parameters">): TemplateParameter[] =>
  parameters === "" ? [] : (JSON.parse(parameters) as TemplateParameter[]);
