import type { Client, FlowStep, Job } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { awaitsApproval } from "../../engine/model/jobs/approval.ts";
import type { World } from "../cli/world.ts";
import { withHint } from "../jobs/submit/report-waiting.ts";

/** Each pause is longer by this much, because a large flow is costly to read. */
const POLL_MILLIS = 2_000;
const POLL_MILLIS_MAX = 30_000;
/** Each step has few reasons, so this is reached only if their texts keep changing. */
const REASONS_MAX = 4_096;

type Reader = Pick<Client, "getFlow" | "getJob" | "explainJob">;

type Reporting = {
  readonly flowId: string;
  readonly world: World;
  readonly signal: AbortSignal;
  readonly pollMillis?: number;
};

/** Until `signal` aborts, prints each reason why a step waits for more than capacity or other steps. */
export async function reportStalledSteps(client: Reader, reporting: Reporting): Promise<void> {
  const { flowId, world, signal, pollMillis = POLL_MILLIS } = reporting;
  const checked = new Set<string>();
  for (let poll = 1; checked.size < REASONS_MAX; poll++) {
    await pause(Math.min(poll * pollMillis, POLL_MILLIS_MAX), signal);
    if (signal.aborted) return;
    const found = await client.getFlow(flowId);
    const steps = found.ok ? found.value.steps.filter(({ job }) => isNewReason(job, checked)) : [];
    const messages = await Promise.all(steps.map((step) => stallMessage(client, step, world)));
    if (!signal.aborted) for (const message of messages.filter(Boolean)) world.err(message);
  }
}

/** An array has no reason of its own, and is checked once. So is each request for approval. */
function isNewReason(job: Job | undefined, checked: Set<string>): boolean {
  const isArray = job?.state === "running" && job.elements !== undefined;
  const isOwn = isArray || (job !== undefined && awaitsApproval(job));
  if (job === undefined || (!isOwn && job.reason !== "queued")) return false;
  const reason = isOwn ? `${job.id} ${job.state}` : job.waitingFor.replace(/\d+/g, "");
  if (checked.has(reason)) return false;
  checked.add(reason);
  return true;
}

async function stallMessage(
  client: Reader,
  { name, job }: FlowStep,
  world: World,
): Promise<string> {
  const id = `${job?.id}${job?.elements === undefined ? "" : "/0"}`;
  const [explained, found] = await Promise.all([client.explainJob(id), client.getJob(id)]);
  if (!explained.ok || !found.ok) return "";
  const { state, position, waitingFor } = explained.value;
  if (state !== "pending" || position > 0) return "";
  const words = cleanLine(`nl: ${name}: ${waitingFor}`);
  const remedy = cleanLine(found.value.remedy ?? "");
  const { nodeChange } = found.value;
  return remedy === "" ? `${words}\n` : withHint({ words, remedy, nodeChange }, { world });
}
