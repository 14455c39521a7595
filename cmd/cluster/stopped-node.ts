import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import type { Credentials } from "../../engine/client/diagnose-dial.ts";
import { connect } from "../../engine/client/grpc-client.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { OtherMember } from "../../engine/offline/examine-node.ts";
import { certificateDirectory } from "../../engine/security/certificates/certificate-files.ts";
import { nodeServerName } from "../../engine/security/certificates/server-name.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { livingProcess } from "../dev-cluster/processes/process-file.ts";

/** What the commands do that work on the directory of a node which does not run. */

/** How long all members together are given to answer. */
const ASK_MILLIS = 3_000;

export type MemberAnswer = OtherMember & {
  /** Null: it did not answer. */
  readonly said: { readonly leaderId: string; readonly ready: boolean } | null;
  /** Its process is there, whether it answers or not. */
  readonly isRunning: boolean;
};

/** Any of them is left of a node, whatever happened to the others. */
const NODE_FILES = ["node.json", "log.sqlite", "mark"];

export function requireNodeData(directory: string): void {
  // Throws where this user may not look: every file would seem to be missing.
  const names = readdirSync(directory);
  if (NODE_FILES.some((name) => names.includes(name))) return;
  throw new NlFailure(
    nlError(
      "refused",
      `${directory} holds no data of an nl node`,
      "name the directory of one node: node.json and log.sqlite are in it",
    ),
  );
}

export function requireStopped(directory: string): void {
  const pid = livingProcess(join(directory, "agent.json"));
  if (pid === null) return;
  throw new NlFailure(
    nlError(
      "refused",
      `the node of ${directory} runs (process ${pid})`,
      "stop it first; while it runs, nl status says how it is",
    ),
  );
}

/**
 * Asks every other member at the same time, with the node's own certificate. Fails when one of them
 * says that this node was removed, or cannot be asked because of the time.
 */
export async function queryMembers(
  directory: string,
  others: readonly OtherMember[],
): Promise<readonly MemberAnswer[]> {
  const credentials = ownCredentials(directory);
  return Promise.all(
    others.map(async (member) => {
      const [said, isRunning] = await Promise.all([
        statusOf(member, credentials),
        listens(member, credentials),
      ]);
      return { ...member, said, isRunning: isRunning || said !== null };
    }),
  );
}

/**
 * The members may have moved meanwhile, so it also asks where they are said to be now.
 * Fails when a leader that a quorum follows answers there.
 */
export async function requireNoLeaderAt(
  directory: string,
  addresses: readonly string[],
): Promise<void> {
  if (addresses.length === 0) return;
  const credentials = ownCredentials(directory);
  const client = connect({ addresses, credentials, requestTimeoutMillis: ASK_MILLIS });
  const status = await client.getStatus();
  client.close();
  if (!status.ok && status.error.code === "refused") throw new NlFailure(status.error);
  if (!status.ok || !status.value.ready || status.value.leaderId === "") return;
  throw new NlFailure(
    nlError(
      "refused",
      `a healthy majority answers at ${addresses.join(", ")}: ${status.value.leaderId} leads; ` +
        "nothing was changed",
      "start this node, and tell it where the others are: nl agent --dir DIR --addr LIST",
    ),
  );
}

function ownCredentials(directory: string): Credentials {
  const certificates = certificateDirectory(directory);
  const read = (name: string): string => readFileSync(join(certificates, name), "utf8");
  return { ca: read("ca.pem"), cert: read("node.pem"), key: read("node-key.pem") };
}

async function statusOf(
  { nodeId, address }: OtherMember,
  credentials: Credentials,
): Promise<MemberAnswer["said"]> {
  const client = connect({
    addresses: [address],
    credentials,
    requestTimeoutMillis: ASK_MILLIS,
  });
  const status = await client.getStatus();
  client.close();
  // The cluster goes on without this node, so nobody may go on with its data. Or a clock is wrong:
  // then no certificate tells who is there.
  if (!status.ok && status.error.code === "refused") throw new NlFailure(status.error);
  // Through one member the client finds others: only its own word counts.
  if (!status.ok || status.value.nodeId !== nodeId) return null;
  const { leaderId, ready } = status.value;
  return { leaderId, ready };
}

/**
 * A frozen process still accepts connections, and is silent: it goes on later with all it knew. Who
 * shows another certificate, or none, is somebody else at that address.
 */
async function listens(
  { nodeId, address }: OtherMember,
  credentials: Credentials,
): Promise<boolean> {
  const colon = address.lastIndexOf(":");
  const socket = connectTls({
    ...credentials,
    host: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
    servername: nodeServerName(nodeId),
  });
  const { promise, resolve } = Promise.withResolvers<boolean>();
  let hasConnected = false;
  socket.once("connect", () => {
    hasConnected = true;
  });
  socket.once("secureConnect", () => resolve(true));
  socket.once("error", () => resolve(false));
  const limit = setTimeout(() => resolve(hasConnected), ASK_MILLIS);
  const isThere = await promise;
  clearTimeout(limit);
  socket.destroy();
  return isThere;
}

/** Without this node: a leader that a quorum follows, or enough voters to elect one. */
export function hasHealthyMajority(answers: readonly MemberAnswer[]): boolean {
  if (answers.some(({ said }) => said?.ready === true && said.leaderId !== "")) return true;
  const voters = answers.filter(({ isVoter }) => isVoter);
  const answering = voters.filter(({ said }) => said !== null);
  return answering.length > (voters.length + 1) / 2;
}

export const namesOf = (members: readonly OtherMember[]): string =>
  members.map(({ nodeId, address }) => `${nodeId} (${address})`).join(", ");
