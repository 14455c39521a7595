import type { Client, ClusterStatus } from "../../engine/client/client.ts";
import { clip } from "../../engine/lib/text/clean-text.ts";
import { formatAge } from "../../engine/ui/view/format.ts";
import { type Problem, problemCounts, problemsOf } from "../../engine/ui/view/problems.ts";
import { alertText } from "../../engine/ui/view/schedule-text.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";

const SCHEDULES_MAX = 100;
const JOBS_MAX = 5;
const NAME_CHARACTERS_MAX = 40;

/** The lines about schedules and failed jobs. Only those of problems start with `!`. */
export async function problemNotes(
  client: Client,
  status: ClusterStatus,
  world: World,
): Promise<readonly string[]> {
  // A stale read also works without a leader. A server that is catching up serves only its status.
  const answer = await client.getAttention({ limit: SCHEDULES_MAX, stale: true });
  if (!answer.ok) return status.alerts.map((alert) => `! ${alertText(alert)}`);
  const attention = answer.value;
  const problems = problemsOf({ ...attention, jobs: attention.jobs.slice(0, JOBS_MAX) });
  const total = attention.schedulesTotal + attention.jobsTotal + attention.pausedTotal;
  const nl = programName(world.env);
  const rest = `! in all: ${problemCounts(attention)}; see ${nl} top`;
  return [
    ...problems.flatMap((problem) => notesOf(problem, { nl, now: world.now() })),
    ...(total > problems.length ? [rest] : []),
  ];
}

function notesOf(
  problem: Problem,
  { nl, now }: { readonly nl: string; readonly now: number },
): readonly string[] {
  const { kind, name, state, since, reason, job } = problem;
  const subject = `${kind} ${kind === "job" ? clip(name, NAME_CHARACTERS_MAX) : name}`;
  const age = since ? formatAge(now - since) : "";
  const alerts = problem.alerts.map((detail) => `! ${subject}: ${detail}`);
  if (state === "paused")
    return [
      `- ${subject} ${reason === "" && age !== "" ? `was paused ${age} ago` : `is paused ${reason}`}`.trimEnd(),
    ];
  if (state === "alerting")
    return reason === "" ? alerts : [...alerts, `- ${subject} is ${reason}`];
  const next = job === undefined ? `${nl} schedule get ${name}` : `${nl} logs ${job.id}`;
  return [`! ${subject} failed ${age} ago${reason && `: ${reason}`} (${next})`, ...alerts];
}
