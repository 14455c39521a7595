import type { Client, Member, Node } from "../../engine/client/client.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { sharedMachinesText } from "../../engine/ui/view/shared-machines.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { reportLosses } from "./report-losses.ts";

type Voter = Pick<Member, "nodeId" | "role" | "rpcAddress" | "known" | "active">;

/** Prints how many voters may fail, and then what the loss of a machine stops. */
export async function reportVoters(
  client: Client,
  members: readonly Member[],
  { world, reported }: { readonly world: World; readonly reported?: readonly string[] },
): Promise<void> {
  const listed = await client.listNodes({ stale: true });
  const text = votersText(members, listed.ok ? listed.value.nodes : []);
  if (text !== "") world.err(`${asTyped(text, world.env)}\n`);
  await reportLosses(client, world, reported);
}

/** Empty for a single server, whose user expects no failover. */
export function votersText(members: readonly Voter[], nodes: readonly Node[]): string {
  const voters = members.filter(({ role }) => role === "voter" || role === "leader");
  if (voters.length === 1 && !members.some(({ role }) => role === "learner")) return "";
  const addressed = voters.map(({ nodeId, rpcAddress }) => ({ nodeId, address: rpcAddress }));
  const subject = counted(voters.length, "voter") + sharedMachinesText(addressed, nodes);
  const silent = voters.filter(({ known, active }) => known && !active).length;
  const spare = Math.max(0, Math.floor((voters.length - 1) / 2) - silent);
  if (silent > 0) {
    const more = spare === 0 ? "no other" : `${spare} more`;
    return `! ${subject}, ${silent} not responding: ${more} may fail`;
  }
  const text = `${subject}: ${spare || "none"} may fail`;
  if (voters.length % 2 === 0) return `! ${text}: add one (nl cluster join)`;
  return text;
}
