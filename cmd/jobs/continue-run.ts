import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { isAnyGiven } from "../cli/args.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext, World } from "../cli/world.ts";
import type { RerunArgs } from "./rerun.ts";
import type { Selected } from "./select/selection.ts";
import { findTarget } from "./select/targets.ts";

/** Each of these is about one job, or shows that nobody is to be asked. */
const JOB_ONLY_FLAGS = ["set", "env", "upload", "max-parallel", "yes", "dry-run"] as const;
const NAMES_MAX = 5;

/**
 * The rerun of a failed step does not run the steps that its failure has skipped, so a terminal
 * offers to continue the run. Returns the flow to continue, or null to rerun only the job.
 */
export async function flowToContinue(
  client: Pick<Client, "getFlow" | "selectJobs">,
  [one, other]: readonly Selected[],
  { args, world }: CommandContext<RerunArgs>,
): Promise<string | null> {
  const isTerminal = world.inIsTerminal && world.outIsTerminal && world.errIsTerminal;
  if (!isTerminal || !one || other || isAnyGiven(args, JOB_ONLY_FLAGS)) return null;
  const { actions, job: selected } = await findTarget(client, { words: [one.id] });
  if (!actions?.continuesRun) return null;
  const step = selected?.standing?.step || selected?.spec?.name;
  const { flow, steps } = orFail(await client.getFlow(actions.flowId));
  const left = steps.flatMap(({ name, job, outOfDate }) =>
    name === step || (job?.state === "completed" && !outOfDate) ? [] : name,
  );
  const names = [...left.slice(0, NAMES_MAX), ...(left.length > NAMES_MAX ? ["…"] : [])].join(", ");
  const others = names && `, which also lacks: ${names}`;
  world.err(`${cleanLine(`${step} is a step of ${flow?.name}${others}`)}\n`);
  return (await isAccepted(world)) ? actions.flowId : null;
}

/** An empty answer accepts. The end of the input starts nothing. */
async function isAccepted(world: World): Promise<boolean> {
  const prompt = (): void => world.err("continue the run? (n reruns only this job) [Y/n] ");
  prompt();
  for await (const line of world.inputLines()) {
    if (/^(y(es)?|no?)?$/i.test(line.trim())) return !/n/i.test(line);
    prompt();
  }
  throw new Interrupted("nothing was rerun");
}
