import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import type { Credentials } from "../../engine/client/diagnose-dial.ts";
import { connect } from "../../engine/client/grpc-client.ts";
import { splitAddress } from "../../engine/lib/network/host-of.ts";
import type { OtherMember } from "../../engine/offline/examine-node.ts";
import { certificateDirectory } from "../../engine/security/certificates/certificate-files.ts";
import { nodeServerName } from "../../engine/security/certificates/server-name.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { rejectNodeElsewhere } from "../data-root/other-machine.ts";
import { livingProcess } from "../data-root/process-file.ts";
import {
  machineNodes,
  machineServers,
  type NodeDirArgs,
  onlyNode,
} from "../nodes/machine-nodes.ts";

/** Shared checks of the commands that work on the directory of a stopped node. */

/** The time limit for all members to respond. */
const REQUEST_TIMEOUT_MILLIS = 3_000;

export type MemberAnswer = OtherMember & {
  /** The member's status; null if it did not respond. */
  readonly reported: { readonly leaderId: string; readonly ready: boolean } | null;
  /** Its process exists, whether or not it responds. */
  readonly isRunning: boolean;
};

/** The directory of the server on this machine, which must be stopped. */
export function stoppedNodeDirectory(context: CommandContext<NodeDirArgs>): string {
  const isNamed = context.args.dir !== undefined;
  const { directory } = onlyNode(isNamed ? machineNodes(context) : machineServers(context));
  requireStopped(directory);
  return directory;
}

export function requireStopped(directory: string): void {
  rejectNodeElsewhere(directory);
  const pid = livingProcess(join(directory, "agent.json"));
  if (pid === null) return;
  throw nlFailure(
    "refused",
    `the node in ${directory} is running (pid ${pid})`,
    `stop it first: nl node stop --dir ${shellWord(directory)}; to inspect a running node, use nl doctor`,
  );
}

/**
 * Queries all other members concurrently with the node's own certificate. Fails if one reports
 * that this node was removed, or if a wrong clock invalidates the certificates.
 */
export async function queryMembers(
  directory: string,
  others: readonly OtherMember[],
): Promise<readonly MemberAnswer[]> {
  const credentials = ownCredentials(directory);
  return Promise.all(
    others.map(async (member) => {
      const [reported, isRunning] = await Promise.all([
        queryMemberStatus(member, credentials),
        listens(member, credentials),
      ]);
      return { ...member, reported, isRunning: isRunning || reported !== null };
    }),
  );
}

/**
 * Also checks the given addresses, since the members may have moved. Fails if a leader with a
 * quorum responds there.
 */
export async function requireNoLeaderAt(
  directory: string,
  addresses: readonly string[],
): Promise<void> {
  if (addresses.length === 0) return;
  const status = await statusAt(addresses, ownCredentials(directory));
  if (!status?.ready || status.leaderId === "") return;
  throw nlFailure(
    "refused",
    `a healthy majority is responding at ${addresses.join(", ")} with leader ` +
      `${status.leaderId}; nothing was changed`,
    "start this node with the addresses of the others: nl agent --dir DIR --addr LIST",
  );
}

function ownCredentials(directory: string): Credentials {
  const certificates = certificateDirectory(directory);
  const read = (name: string): string => readFileSync(join(certificates, name), "utf8");
  return { ca: read("ca.pem"), cert: read("node.pem"), key: read("node-key.pem") };
}

async function queryMemberStatus(
  { nodeId, address }: OtherMember,
  credentials: Credentials,
): Promise<MemberAnswer["reported"]> {
  const status = await statusAt([address], credentials);
  // The client may have been redirected to another member; only this member's response counts.
  return status?.nodeId === nodeId ? status : null;
}

/** Null if no node responds. */
async function statusAt(addresses: readonly string[], credentials: Credentials) {
  const client = connect({ addresses, credentials, requestTimeoutMillis: REQUEST_TIMEOUT_MILLIS });
  const status = await client.getStatus();
  client.close();
  // Either the cluster removed this node, so its data must not be used, or a clock is wrong and
  // certificates cannot identify any member.
  if (!status.ok && status.error.code === "refused") throw new NlFailure(status.error);
  return status.ok ? status.value : null;
}

/**
 * Whether the member's process exists. A frozen one accepts connections without responding, and
 * may resume later. A peer with another certificate, or none, is not this member.
 */
async function listens(
  { nodeId, address }: OtherMember,
  credentials: Credentials,
): Promise<boolean> {
  const servername = nodeServerName(nodeId);
  const socket = connectTls({ ...credentials, ...splitAddress(address), servername });
  const { promise, resolve } = Promise.withResolvers<boolean>();
  let hasConnected = false;
  socket.once("connect", () => {
    hasConnected = true;
  });
  socket.once("secureConnect", () => resolve(true));
  socket.once("error", () => resolve(false));
  const limit = setTimeout(() => resolve(hasConnected), REQUEST_TIMEOUT_MILLIS);
  const isThere = await promise;
  clearTimeout(limit);
  socket.destroy();
  return isThere;
}

/** Whether the other nodes have a leader with a quorum, or enough voters to elect one. */
export function hasHealthyMajority(answers: readonly MemberAnswer[]): boolean {
  if (answers.some(({ reported }) => reported?.ready === true && reported.leaderId !== ""))
    return true;
  const voters = answers.filter(({ isVoter }) => isVoter);
  const answering = voters.filter(({ reported }) => reported !== null);
  return answering.length > (voters.length + 1) / 2;
}

export const memberNames = (members: readonly OtherMember[]): string =>
  members.map(({ nodeId, address }) => `${nodeId} (${address})`).join(", ");
