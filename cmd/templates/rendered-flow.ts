import type { Invocation } from "../cli/invocation.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { readParameters } from "./type-flags.ts";
import { clusterTemplates, orLocate } from "./typed-jobs.ts";

type CommandContext = { readonly invocation: Invocation; readonly world: World };

/** The flow file that the template in the first argument produces with the values of `-p`. */
export async function renderedFlow(
  context: CommandContext,
): Promise<Readonly<Record<string, unknown>>> {
  const { invocation } = context;
  const type = invocation.first();
  if (invocation.isGiven("payload")) {
    throw new UsageError(`template ${type} is a flow, which takes no payload`, "-p NAME=VALUE");
  }
  const { readFlow } = await import("../../engine/documents/flows/read-flow.ts");
  const given = readParameters(invocation.list("param"));
  const flow = await readFlow(
    { type },
    { given, written: () => null, find: clusterTemplates(context) },
  );
  return orLocate(flow, { lineOf: () => 0 }, { where: `template ${type}` }).fields;
}
