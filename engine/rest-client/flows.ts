import { NlError } from "./errors.ts";
import type { CallOptions, FlowDocument, FlowOptions, FlowStatus } from "./index.d.ts";
import { isFinished, waitJob } from "./jobs.ts";
import { type Servers, segment, sleep } from "./servers.ts";

const POLL_MILLIS = 200;

export function submitFlow(servers: Servers, flow: FlowDocument, options: FlowOptions) {
  const given = new Map<string, string>();
  for (const [name, value] of Object.entries(options.parameters ?? {})) {
    if (value === undefined) continue;
    if (typeof value !== "string" && typeof value !== "boolean" && !Number.isFinite(value)) {
      const message = `parameter ${name} must be a string, a number or a boolean`;
      throw new NlError("invalid_argument", message, "use JSON.stringify for other values");
    }
    given.set(name, `${value}`);
  }
  const values = { ...flow.values, ...Object.fromEntries(given) };
  return servers.create("/v1/flows", { ...flow, values }, options);
}

export async function getFlow(servers: Servers, name: string, options: CallOptions) {
  return servers.get<FlowStatus>(`/v1/flows/${segment(name)}`, options);
}

export async function waitFlow(servers: Servers, name: string, options: CallOptions) {
  for (let wanted = name; ;) {
    const status = await getFlow(servers, wanted, options);
    const job = status.steps.find((step) => step.job !== null && !isFinished(step.job))?.job;
    if (job) await waitJob(servers, job.id, options);
    else if (status.flow?.state === "running") await sleep(POLL_MILLIS, options.signal);
    else return status;
    // A name means the newest flow that has it, which may change.
    wanted = status.flow?.id ?? wanted;
  }
}

export async function cancelFlow(servers: Servers, name: string, options: CallOptions) {
  // A retry must not cancel a newer flow with the same name.
  const { flow } = await getFlow(servers, name, options);
  const path = `/v1/flows/${segment(flow?.id ?? name)}/cancel`;
  await servers.json({ method: "POST", path, signal: options.signal });
}
