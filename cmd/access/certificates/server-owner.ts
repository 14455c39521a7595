import type { Client } from "../../../engine/client/client.ts";
import { connect } from "../../../engine/client/grpc-client.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { splitAddress } from "../../../engine/lib/network/host-of.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { readNodeAddresses } from "../../../engine/node/node-addresses.ts";
import {
  certificateDirectory,
  loadAuthority,
  loadNodeIdentity,
} from "../../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../../engine/security/certificates/certificates.ts";
import { NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { addressesNamed, openClient, requestTimeout } from "../../connection/connect.ts";
import { credentialDirectory, loginDirectory } from "../../connection/remote-cluster.ts";
import { withClient } from "../../connection/with-client.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { type MachineNode, machineServers } from "../../nodes/machine-nodes.ts";
import type { CertsIssueArgs } from "./certs-issue.ts";

/** The audit log names this user. It is the same on every server, so an administrator can find it. */
const OWNER_USER = "nl-server-owner";
/** A certificate that is as short-lived as a login could issue only short-lived ones. */
const LIFETIME_MILLIS = 24 * 3_600_000;

/**
 * Runs `work` with the user's credentials. With `--dir`, or if the user has none, it runs as an
 * administrator by the CA key of a server on this machine. `server` is then that server.
 */
export async function withCredentialsOrServerKey<T>(
  context: CommandContext<CertsIssueArgs>,
  work: (client: Client, server: MachineNode | null) => Promise<T>,
): Promise<T> {
  const server = await chooseServer(context);
  if (server === null) return withClient(context, (client) => work(client, null));
  const client = await connectAsOwner(server, context);
  try {
    return await work(client, server);
  } catch (cause) {
    if (!(cause instanceof NlFailure) || cause.error.code !== "no_leader") throw cause;
    const hint = "start the other servers; if a majority is lost for ever: nl cluster recover";
    throw new NlFailure({ ...cause.error, hint });
  } finally {
    client.close();
  }
}

/** Credentials that the user has selected are never replaced by more powerful ones. */
async function chooseServer(context: CommandContext<CertsIssueArgs>): Promise<MachineNode | null> {
  const { args, world } = context;
  const isNamed = args.dir !== undefined;
  const hasSelected =
    addressesNamed(args, world) || args.cert !== undefined || world.env["NL_CERT"];
  if (!isNamed && (hasSelected || (await hasCredentials(context)))) return null;
  const servers = machineServers(context);
  const server = servers.find(({ isRunning }) => isRunning);
  if (server !== undefined) return server;
  const stopped = servers.find(({ isJoined }) => isJoined || isNamed);
  if (stopped !== undefined) {
    const problem = `server ${stopped.nodeId} in ${stopped.directory} is not running`;
    throw nlFailure("no_cluster", problem, "start it, or run this on another server");
  }
  if (!isNamed) return null;
  throw nlFailure("wrong_state", "a worker node has no CA key", "run this on a server");
}

async function hasCredentials({ args, world }: CommandContext<CertsIssueArgs>): Promise<boolean> {
  const root = dataRoot(args.data, world.env);
  // A login selects its cluster even when it has expired.
  if (credentialDirectory(root) === loginDirectory(root)) return true;
  try {
    (await openClient(args, world)).close();
    return true;
  } catch (cause) {
    if (!(cause instanceof NlFailure)) throw cause;
    return cause.error.code !== "no_cluster" && cause.error.code !== "unauthenticated";
  }
}

/** The certificate exists only in memory. What it issues passes the API, and is listed and audited. */
async function connectAsOwner(
  { directory }: MachineNode,
  { args, world }: CommandContext<CertsIssueArgs>,
): Promise<Client> {
  const [certificates, now] = [certificateDirectory(directory), world.now() as UnixMillis];
  const authority = await loadAuthority(certificates, now);
  if (!authority.ok) throw unusable(authority.error);
  const node = await loadNodeIdentity(certificates, now);
  if (!node.ok) throw unusable(node.error);
  const names = { user: OWNER_USER, role: "admin", now, lifetimeMillis: LIFETIME_MILLIS } as const;
  const issued = await issueClientCertificate(authority.value, names);
  assert(issued.ok, "the owner's name is valid");
  const { certificatePem: cert, keyPem: key } = issued.value;
  const { rpcAddress } = orFail(readNodeAddresses(directory));
  return connect({
    // A server behind NAT may not reach its own public address.
    addresses: [rpcAddress, `127.0.0.1:${splitAddress(rpcAddress).port}`],
    credentials: { ca: node.value.caPem, cert, key },
    requestTimeoutMillis: await requestTimeout(args),
    onDelay: (why) => world.err(`nl: ${cleanLine(why.message)}; still trying\n`),
  });
}

const unusable = ({ path, kind }: { readonly path: string; readonly kind: string }): NlFailure =>
  nlFailure(
    "refused",
    `cannot use ${path}: ${kind.replace("-", " ")}`,
    "run this as the owner of the directory, or on another server",
  );
