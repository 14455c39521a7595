import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { drainRequest, isDefaultDeadline } from "../../engine/model/node/drain-request.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import type { NodeLogger } from "../../engine/node/bun-platform.ts";
import { isWorkerOnly, KnownServers } from "../../engine/node/known-servers.ts";
import { addressOfEndpoint, listeningEndpoint } from "../../engine/node/node-addresses.ts";
import {
  certificateDirectory,
  pathsIn,
} from "../../engine/security/certificates/certificate-files.ts";
import { createWaitLimit, whenAborted } from "../cli/input/wait-timeout.ts";
import { orFail } from "../cli/nl-failure.ts";
import { connectWith } from "../connection/connect.ts";
import { becomesDrained, findNode } from "../nodes/drain.ts";

/** Marks a drain that the node's next agent may undo. Stored in the log, so do not reword it. */
const EXIT_MESSAGE = "its agent was told to end (--drain-on-exit)";

/** Time reserved at the end of the drain for jobs to stop (they get 10 s) and be reported. */
const ENDING_MILLIS = 15_000;
/** Longer than an election: a cluster that has no leader for this long cannot drain a node. */
const TIMEOUT_MILLIS = 15_000;
/** After this long without a leader, the lease has expired, and the drain cannot complete. */
const LEADERLESS_MILLIS = 30_000;
const AGAIN_MILLIS = 500;

type Draining = Pick<Client, "listNodes" | "drainNode" | "undrainNode" | "close">;

/** The agent's view of its own node. */
export type OwnNode = {
  readonly nodeId: string;
  readonly directory: string;
  /** Creates a client that presents the node's own certificate. */
  readonly connect: (timeoutMillis: number) => Promise<Draining>;
  readonly logger: NodeLogger;
};

/** A server connects to its own listener; a worker node connects to the servers it knows. */
export const connectAsNode =
  (
    { directory, rpcAddress }: { readonly directory: string; readonly rpcAddress: string },
    config: Pick<NodeConfig, "bindHost">,
  ) =>
  (timeout: number): Promise<Client> => {
    const addresses = isWorkerOnly(directory)
      ? new KnownServers(directory).list.map(({ address }) => address)
      : [addressOfEndpoint(listeningEndpoint(rpcAddress, config))];
    const certificates = certificateDirectory(directory);
    const { certificate: cert, key } = pathsIn(certificates, "node");
    const ca = pathsIn(certificates, "ca").certificate;
    return connectWith(addresses, { ca, cert, key }, { timeout });
  };

/** Resolves when the node may stop. While draining, the node runs fully and can still fail. */
export async function untilShutdown(
  node: OwnNode,
  how: {
    readonly config: Pick<NodeConfig, "drainOnExitMillis">;
    readonly stopping: AbortSignal;
  },
): Promise<void> {
  const undrained = undrainAfterStart(node, how.stopping);
  await whenAborted(how.stopping);
  const { drainOnExitMillis } = how.config;
  if (drainOnExitMillis !== null) await drainBeforeEnd(node, drainOnExitMillis, undrained);
}

/** The time that running jobs get in a drain that must end within `millis`. */
export const jobDeadlineMillis = (millis: number): number =>
  Math.ceil(millis - Math.min(ENDING_MILLIS, millis / 2));

/** Waits until the node is empty, the drain fails, or `millis` have passed. */
async function drainBeforeEnd(
  node: OwnNode,
  millis: number,
  undrained: Promise<void>,
): Promise<void> {
  const { nodeId, logger } = node;
  const limit = createWaitLimit(AbortSignal.timeout(millis));
  // Otherwise an undrain in progress could be applied after the drain.
  await limit.within(undrained);
  const onLeft = (left: string) => logger.log("info", `draining before shutdown: ${left}`);
  const onUncopied = (warning: string) => logger.log("warn", warning);
  await asNode(node, Math.min(millis, TIMEOUT_MILLIS), async (client) => {
    await limit.within(startDrain(client, node, millis));
    const watched = withRetries(client, limit.signal);
    const isEmpty = await becomesDrained(watched, { nodeId, limit, onLeft, onUncopied });
    if (isEmpty) logger.log("info", "drained");
    else logger.log("warn", "drain timed out with jobs or uncopied data still on the node");
  });
}

/** Retries through leader changes, so that an election does not cut running jobs short. */
const withRetries = (client: Draining, over: AbortSignal): Pick<Client, "listNodes"> => ({
  listNodes: async () => {
    const giveUpAt = performance.now() + LEADERLESS_MILLIS;
    for (;;) {
      const listed = await client.listNodes();
      if (listed.ok || over.aborted || performance.now() > giveUpAt) return listed;
      await pause(AGAIN_MILLIS, over);
    }
  },
});

async function startDrain(client: Draining, node: OwnNode, millis: number): Promise<void> {
  const { nodeId, directory } = node;
  const own = findNode(orFail(await client.listNodes()).nodes, nodeId);
  const { drain, drainDeadlineAt } = own;
  const deadlineMillis = jobDeadlineMillis(millis);
  if (drain === undefined) writeFileSync(markerPath(directory), "", { mode: 0o600 });
  else if (!isDefaultDeadline(own, null) && drainDeadlineAt <= Date.now() + deadlineMillis) return;
  // Another user's drain keeps its message, so the next start does not undo it.
  const message = drain === undefined ? EXIT_MESSAGE : null;
  orFail(
    await client.drainNode(drainRequest(own, { deadline: deadlineMillis, message }, Date.now())),
  );
}

/** Undoes the drain of the previous exit, and no other, as soon as there is a leader. */
async function undrainAfterStart(node: OwnNode, stopping: AbortSignal): Promise<void> {
  const mark = markerPath(node.directory);
  if (!existsSync(mark)) return;
  await asNode(node, TIMEOUT_MILLIS, async (client) => {
    while (!(await takesWork(client, node))) {
      if (stopping.aborted) return;
      await pause(AGAIN_MILLIS, stopping);
    }
    rmSync(mark, { force: true });
  });
}

/** Also returns true if the node is draining for another reason. */
async function takesWork(client: Draining, { nodeId, logger }: OwnNode): Promise<boolean> {
  const listed = await client.listNodes();
  if (!listed.ok) return false;
  const own = listed.value.nodes.find(({ id }) => id === nodeId);
  if (own?.drain?.message !== EXIT_MESSAGE) return true;
  const undrained = await client.undrainNode(nodeId);
  if (undrained.ok) logger.log("info", "undrained: the node was drained by --drain-on-exit");
  return undrained.ok;
}

/** Marker file of a drain on exit. Nodes without it need not query the cluster at each start. */
const markerPath = (directory: string): string => join(directory, "drained-on-exit");

/** Failures are logged and never block the node's startup or shutdown. */
async function asNode(
  { connect, logger }: OwnNode,
  timeoutMillis: number,
  work: (client: Draining) => Promise<void>,
): Promise<void> {
  try {
    const client = await connect(timeoutMillis);
    try {
      await work(client);
    } finally {
      client.close();
    }
  } catch (cause) {
    logger.log(
      "warn",
      `drain or undrain failed: ${cause instanceof Error ? cause.message : String(cause)}`,
    );
  }
}
