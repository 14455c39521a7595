import type { ScheduleRecord } from "../../../records/schedule-record.ts";
import { problemMessage, request } from "../request.ts";
import { toasts } from "../toasts.ts";
import { useRequest } from "../use-request.ts";
import { ParameterForm, type Values } from "./parameter-form.tsx";

type RunProps = { readonly name: string; readonly onClose: () => void };

/** Starts a run with parameter values. The list of schedules hides their defaults. */
export function RunSchedule({ name, onClose }: RunProps) {
  const path = `/v1/schedules/${encodeURIComponent(name)}`;
  const { value, problem } = useRequest<ScheduleRecord>(path, "");
  if (value === null) {
    return problem === null ? null : <p className="tone-error">{problemMessage(problem)}</p>;
  }
  const run = async (parameters: Values, key: string): Promise<string> => {
    const answer = await request("POST", `${path}/run`, { body: { parameters }, key });
    if (!answer.ok) return problemMessage(answer.error);
    toasts.show(`${name} triggered`, "ok");
    return "";
  };
  return (
    <ParameterForm
      title={`Run ${name}`}
      parameters={value.parameters}
      command={`nl schedule run ${name}`}
      onRun={run}
      onClose={onClose}
    />
  );
}
