import type { Client } from "../../../engine/client/client.ts";
import { NODE_HOSTS_LEVEL } from "../../../engine/model/feature-level.ts";
import { orFail } from "../../cli/nl-failure.ts";
import type { Connection } from "./connected-cluster.ts";
import type { RemoteHost } from "./remote-host.ts";

const POLL_MILLIS = 200;
/** The time for the leader to raise the feature level after an upgrade. */
const RAISE_MILLIS = 5_000;

export async function recordedHosts(client: Client) {
  if (!(await storesHosts(client))) return [];
  return orFail(await client.listNodeHosts()).hosts;
}

/** A failure is only a warning, because the nodes work without their records. */
export async function recordHosts(
  hosts: readonly Pick<RemoteHost, "name" | "nodeId" | "directory">[],
  { client, progress }: Pick<Connection, "client" | "progress">,
): Promise<void> {
  if (hosts.length === 0) return;
  const giveUpAt = performance.now() + RAISE_MILLIS;
  while (!(await storesHosts(client))) {
    if (performance.now() > giveUpAt) {
      const names = hosts.map(({ name }) => name).join(" ");
      const reason = `not recorded below feature level ${NODE_HOSTS_LEVEL}`;
      return progress.warn(names, `${reason}, so nl cluster upgrade needs them as arguments`);
    }
    await Bun.sleep(POLL_MILLIS);
  }
  for (const { name: destination, nodeId, directory } of hosts) {
    const set = await client.setNodeHost({ nodeId, destination, directory });
    if (!set.ok) progress.warn(destination, `cannot record the host: ${set.error.message}`);
  }
}

const storesHosts = async (client: Client): Promise<boolean> =>
  orFail(await client.getStatus()).featureLevel >= NODE_HOSTS_LEVEL;
