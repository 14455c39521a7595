import type { Client } from "../../engine/client/client.ts";
import { HostProgress } from "../cluster/add/host-progress.ts";
import { ConnectedCluster } from "../cluster/rolling/connected-cluster.ts";
import { warnOfDowngrade } from "../cluster/rolling/downgrade.ts";
import { type HostResult, type Rolling, roll } from "../cluster/rolling/roll.ts";
import { RollingLock } from "../cluster/rolling/rolling-lock.ts";
import { connectTo } from "../connection/connect.ts";
import { clientDirectory, localRpcAddress } from "../data-root/cluster-file.ts";
import type { BringUp } from "./bring-up.ts";
import type { LocalHost } from "./local-host.ts";

type LocalRolling = BringUp &
  Pick<Rolling, "goal" | "interrupted"> & { readonly onTurnEnd?: () => void };

const TIMEOUT_MILLIS = 120_000;

/** Restarts agents of this machine one by one. */
export function rollLocally(
  hosts: readonly LocalHost[],
  options: LocalRolling,
): Promise<readonly HostResult[]> {
  const { goal, interrupted, steps, world, onTurnEnd } = options;
  const printed = new HostProgress(world, steps);
  const progress: Rolling["progress"] = {
    show: (host, step) => printed.show(host, step),
    done: (host, text) => printed.done(host, text),
    warn: (host, text) => printed.warn(host, text),
    end(host) {
      printed.end(host);
      onTurnEnd?.();
    },
  };
  return withLocalClient(options, async (client) => {
    const connection = { client, world, progress: printed, timeoutMillis: TIMEOUT_MILLIS };
    if (goal === "upgraded") await warnOfDowngrade(hosts, connection);
    return RollingLock.during(client, (lock) =>
      roll(hosts, { goal, interrupted, progress, cluster: new ConnectedCluster(connection, lock) }),
    );
  });
}

export async function withLocalClient<T>(
  {
    root,
    cluster,
    timeoutMillis = TIMEOUT_MILLIS,
  }: Pick<BringUp, "root" | "cluster"> & { readonly timeoutMillis?: number },
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const addresses = cluster.nodes.map(localRpcAddress);
  const client = await connectTo(addresses, clientDirectory(root), timeoutMillis);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}
