import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import type { NodeLogger } from "../../engine/node/bun-platform.ts";
import { isWorkerOnly, KnownServers } from "../../engine/node/known-servers.ts";
import { addressOfEndpoint, listeningEndpoint } from "../../engine/node/node-addresses.ts";
import {
  certificateDirectory,
  pathsIn,
} from "../../engine/security/certificates/certificate-files.ts";
import { endOf, limitOf } from "../cli/input/wait-timeout.ts";
import { orFail } from "../cli/nl-failure.ts";
import { connectWith } from "../connection/connect.ts";
import { becomesDrained, findNode } from "../nodes/drain.ts";

/** By this the next agent of the node knows the drain that it may take back. */
const EXIT_MESSAGE = "its agent was told to end (--drain-on-exit)";

/** At the end of the time: for jobs that are ended, which have 10 s for it, and for their reports. */
const ENDING_MILLIS = 15_000;
/** Longer than an election: a cluster without a leader for so long drains nobody. */
const TIMEOUT_MILLIS = 15_000;
/** By then the tasks of a node that hears of no leader have lost their lease, and have ended. */
const LEADERLESS_MILLIS = 30_000;
const AGAIN_MILLIS = 500;

type Draining = Pick<Client, "listNodes" | "drainNode" | "undrainNode" | "close">;

/** A node as its own agent sees it. */
export type OwnNode = {
  readonly nodeId: string;
  readonly directory: string;
  /** A client that shows the node's own certificate. */
  readonly connect: (patienceMillis: number) => Promise<Draining>;
  readonly logger: NodeLogger;
};

/** A server asks itself, where it listens; a node that only works asks the servers that it knows. */
export const connectAsNode =
  (
    { directory, rpcAddress }: { readonly directory: string; readonly rpcAddress: string },
    config: NodeConfig,
  ): OwnNode["connect"] =>
  (timeout) => {
    const addresses = isWorkerOnly(directory)
      ? new KnownServers(directory).list.map(({ address }) => address)
      : [addressOfEndpoint(listeningEndpoint(rpcAddress, config))];
    const certificates = certificateDirectory(directory);
    const { certificate: cert, key } = pathsIn(certificates, "node");
    const ca = pathsIn(certificates, "ca").certificate;
    return connectWith(addresses, { ca, cert, key }, { timeout });
  };

/** Resolves when the node may stop. While it drains it is still whole, and may fail. */
export async function untilShutdown(
  node: OwnNode,
  how: {
    readonly config: Pick<NodeConfig, "drainOnExitMillis">;
    readonly stopping: AbortSignal;
  },
): Promise<void> {
  const undrained = undrainAfterStart(node, how.stopping);
  await endOf(how.stopping);
  const { drainOnExitMillis } = how.config;
  if (drainOnExitMillis !== null) await drainBeforeEnd(node, drainOnExitMillis, undrained);
}

/** Until the node is empty, cannot be drained, or `millis` have passed. */
async function drainBeforeEnd(
  node: OwnNode,
  millis: number,
  undrained: Promise<void>,
): Promise<void> {
  const { nodeId, logger } = node;
  const limit = limitOf(AbortSignal.timeout(millis));
  // Else an undrain that is under way could come after the drain.
  await limit.within(undrained);
  const onLeft = (left: string) => logger.log("info", `draining before the end: ${left}`);
  await asNode(node, Math.min(millis, TIMEOUT_MILLIS), async (client) => {
    await limit.within(startDrain(client, node, millis));
    const watched = patiently(client, limit.signal);
    const isEmpty = await becomesDrained(watched, { nodeId, limit, onLeft });
    if (isEmpty) logger.log("info", "drained");
    else logger.log("warn", "the time to drain is over, and the node is not empty");
  });
}

/** Jobs that may finish are not given up while one leader follows another. */
const patiently = (client: Draining, over: AbortSignal): Pick<Client, "listNodes"> => ({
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
  const { drain, drainDeadlineAt } = findNode(orFail(await client.listNodes()).nodes, nodeId);
  const deadlineMillis = Math.ceil(millis - Math.min(ENDING_MILLIS, millis / 2));
  if (drain === undefined) writeFileSync(markOf(directory), "", { mode: 0o600 });
  else if (drainDeadlineAt <= Date.now() + deadlineMillis) return;
  // That of somebody else stays theirs, also after the next start.
  const message = drain?.message ?? EXIT_MESSAGE;
  orFail(await client.drainNode({ nodeId, deadlineMillis, message }));
}

/** Takes back the drain of the exit before, and no other: as soon as somebody leads. */
async function undrainAfterStart(node: OwnNode, stopping: AbortSignal): Promise<void> {
  const mark = markOf(node.directory);
  if (!existsSync(mark)) return;
  await asNode(node, TIMEOUT_MILLIS, async (client) => {
    while (!(await takesWork(client, node))) {
      if (stopping.aborted) return;
      await pause(AGAIN_MILLIS, stopping);
    }
    rmSync(mark, { force: true });
  });
}

/** Also true when it drains for another reason. */
async function takesWork(client: Draining, { nodeId, logger }: OwnNode): Promise<boolean> {
  const listed = await client.listNodes();
  if (!listed.ok) return false;
  const own = listed.value.nodes.find(({ id }) => id === nodeId);
  if (own?.drain?.message !== EXIT_MESSAGE) return true;
  const undrained = await client.undrainNode(nodeId);
  if (undrained.ok) logger.log("info", "undrained: it had drained before its last end");
  return undrained.ok;
}

/** That the node has drained at its end: others need not ask the cluster at each start. */
const markOf = (directory: string): string => join(directory, "drained-on-exit");

/** What fails here is said, and keeps no node from its start or its end. */
async function asNode(
  { connect, logger }: OwnNode,
  patienceMillis: number,
  work: (client: Draining) => Promise<void>,
): Promise<void> {
  try {
    const client = await connect(patienceMillis);
    try {
      await work(client);
    } finally {
      client.close();
    }
  } catch (cause) {
    logger.log("warn", `no drain: ${cause instanceof Error ? cause.message : String(cause)}`);
  }
}
