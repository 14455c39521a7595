import type { PeerStatus } from "../../engine/client/client.ts";
import { hostOf } from "../../engine/lib/network/host-of.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { Losses, MachineLoss } from "../../engine/model/node/losses.ts";
import { lossEffects, lossWarnings, machinesAtRisk } from "../../engine/ui/view/loss-text.ts";
import { type Finding, warning } from "./finding.ts";

export const findLosses = (losses: Losses | null): readonly Finding[] =>
  (losses === null ? [] : lossWarnings(losses)).map(({ check, text, remedy }) =>
    warning(check, text, remedy),
  );

/** Whether these addresses of a client end with one machine, although the cluster would continue. */
export function findAddresses(
  addresses: readonly string[],
  peers: readonly Pick<PeerStatus, "nodeId" | "address">[],
  machines: readonly Pick<MachineLoss, "name" | "servers" | "quorumLost">[],
): readonly Finding[] {
  // An address that no server has may be a load balancer, or a name for several machines.
  const only = machines.find(({ servers }) => {
    const own = peers.filter(({ nodeId }) => servers.includes(nodeId));
    const hosts = own.map(({ address }) => hostOf(address));
    return addresses.every((address) => hosts.includes(hostOf(address)));
  });
  if (only === undefined || only.quorumLost) return [];
  const all = peers.map(({ address }) => address).join();
  return [
    warning(
      "context",
      `your commands reach the cluster only through ${only.name}, and fail if it is lost`,
      `with a context, run nl status; with --addr or NL_ADDR, list every server: ${cleanLine(all)}`,
    ),
  ];
}

/** One row for each machine, with a line for each effect of its loss. May be empty. */
export function lossTable(losses: Losses): string {
  const machines = machinesAtRisk(losses);
  if (machines.length === 0) return "";
  const rows = [
    { name: "MACHINE", effect: "IF IT IS LOST" },
    ...machines.flatMap((machine) =>
      lossEffects(machine).map((effect, at) => ({
        name: at === 0 ? cleanLine(machine.name) : "",
        effect: cleanLine(effect),
      })),
    ),
  ];
  const width = Math.max(...rows.map(({ name }) => name.length));
  return `\n${rows.map(({ name, effect }) => `  ${name.padEnd(width)}  ${effect}\n`).join("")}`;
}
