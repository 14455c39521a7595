import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import type { PoolEvents } from "../../engine/client/node-pool.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import type { ConnectionArgs } from "../cli/args.ts";
import { parseAddresses } from "../cli/input/address-flag.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import {
  advertisedAddresses,
  agentFile,
  type LocalCluster,
  localRpcAddress,
  readClusterFile,
} from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { agentPid } from "../data-root/node-process.ts";
import { otherOrigin } from "../data-root/process-file.ts";
import { hasContextAddresses } from "./contexts.ts";
import {
  contextCache,
  directoryCache,
  learnedMembers,
  type MemberCache,
  withLearned,
} from "./known-members.ts";
import { leaderFirst, rememberLeader } from "./last-leader.ts";
import { credentialDirectory, readRemote } from "./remote-cluster.ts";

const REQUEST_TIMEOUT_MILLIS = 60_000;

type Credentials = { readonly ca: string; readonly cert: string; readonly key: string };

/** A client for the cluster that the command line specifies, or else the local one. */
export async function openClient(
  args: ConnectionArgs,
  world: World,
  onDelay = (why: NlError) => world.err(`nl: ${cleanLine(why.message)}; still trying\n`),
): Promise<Client> {
  const root = dataRoot(args.data, world.env);
  const timeout = await requestTimeout(args);
  const paths = credentialPaths(args, world, root);
  const token = world.env["NL_TOKEN"]?.trim() ?? "";
  if (token !== "" && !hasCertificate(args, world, paths)) {
    const { logInWithToken } = await import("./token-login.ts");
    const servers = { given: givenAddresses(args, world), urls: world.env["NL_URL"] ?? "" };
    const login = await logInWithToken(token, servers);
    const { connect } = await import("../../engine/client/grpc-client.ts");
    return connect({ ...login, requestTimeoutMillis: timeout, onDelay });
  }
  if (addressesNamed(args, world)) {
    return connectWith(knownAddresses(args, world), paths, { timeout, onDelay });
  }
  if (orFail(readClusterFile(root)) === null && readRemote(root, world.now()) === null)
    await rejectWithoutLogin(args, world);
  const addresses = leaderFirst(root, localAddresses(root, world.now()));
  const onLeader = (leader: string) => rememberLeader(root, leader);
  return connectWith(addresses, paths, { timeout, onDelay, onLeader });
}

/** A certificate that the user has named counts even if it is missing, so that its error is seen. */
const hasCertificate = (args: ConnectionArgs, { env }: World, { cert }: Credentials): boolean =>
  args.cert !== undefined || Boolean(env["NL_CERT"]) || existsSync(cert);

/** On the machine of a node that has joined, `nl up` would create a second cluster. */
async function rejectWithoutLogin(args: ConnectionArgs, world: World): Promise<void> {
  const { joinedNodes } = await import("../nodes/machine-nodes.ts");
  const [node] = joinedNodes({ args, world });
  if (node === undefined) return;
  const [state, next] = node.isRunning
    ? ["running", "check it: nl doctor; stop it: nl node stop"]
    : ["stopped", "start it: nl node start"];
  const { isWorkerOnly } = await import("../../engine/node/known-servers.ts");
  const issue = isWorkerOnly(node.directory)
    ? ""
    : "; for a new certificate: nl certs issue --user NAME --role admin";
  throw nlFailure(
    "no_cluster",
    `node ${node.nodeId} is ${state} on this machine, but no cluster is selected`,
    `${next}; to connect, use --addr or a context (nl help authentication)${issue}`,
  );
}

/** Every address that a command would try. Throws if it has no cluster. */
export function knownAddresses(args: ConnectionArgs, world: World): readonly string[] {
  const given = givenAddresses(args, world);
  if (given.length === 0) return localAddresses(dataRoot(args.data, world.env), world.now());
  const cache = memberCache(args, world);
  return cache === null ? given : withLearned(cache, given);
}

/** Null for `--addr` and NL_ADDR, which mean exactly the nodes that they name. */
export function memberCache(args: ConnectionArgs, world: World): MemberCache | null {
  const given = givenAddresses(args, world);
  if (given.length === 0) return directoryCache(dataRoot(args.data, world.env));
  return hasContextAddresses(args) ? contextCache(given, world.env) : null;
}

/** Whether the command line or the environment specifies a cluster instead of the local one. */
export const addressesNamed = (args: ConnectionArgs, world: World): boolean =>
  namedAddresses(args, world) !== "";

/** Node addresses from the command line or the environment; empty if there are none. */
export function givenAddresses(args: ConnectionArgs, world: World): readonly string[] {
  const given = namedAddresses(args, world);
  return given === "" ? [] : parseAddresses(given);
}

const namedAddresses = (args: ConnectionArgs, world: World): string =>
  args.addr ?? world.env["NL_ADDR"] ?? "";

/** A client for these addresses with the certificate files of a directory. */
export const connectTo = (
  addresses: readonly string[],
  directory: string,
  timeout: number,
): Promise<Client> => connectWith(addresses, pathsIn(directory), { timeout });

/** A client for these addresses with individually specified certificate files. */
export async function connectWith(
  addresses: readonly string[],
  paths: Credentials,
  { timeout, ...events }: PoolEvents & { readonly timeout: number },
): Promise<Client> {
  const loading = import("../../engine/client/grpc-client.ts");
  // Read in sequence, so that the first missing file is the one reported.
  const ca = await readPem(paths.ca);
  const cert = await readPem(paths.cert);
  const credentials = { ca, cert, key: await readPem(paths.key) };
  const { connect } = await loading;
  try {
    return connect({ addresses, credentials, requestTimeoutMillis: timeout, ...events });
  } catch (cause) {
    throw unusable(paths, cause);
  }
}

/** Explains the TLS library's obscure error by naming the files and what they must contain. */
const unusable = ({ cert, key }: Credentials, cause: unknown): NlFailure =>
  nlFailure(
    "unauthenticated",
    `${cert} and ${key} are not a valid certificate and key pair (${String(cause)})`,
    "specify a matching pair with --cert and --key",
  );

/** The addresses of the running local nodes, then those of members that joined them. */
export function localAddresses(root: string, now: number): readonly string[] {
  const cluster = orFail(readClusterFile(root));
  const remote = cluster === null ? readRemote(root, now) : null;
  if (remote !== null) return [...remote, ...learnedMembers(directoryCache(root), remote)];
  if (cluster === null) {
    const hint =
      "start one: nl up; to use a colleague's cluster, get an invitation for this machine, and run " +
      "nl login 'LINK'; if you have logged in here before: nl context use NAME (nl help authentication)";
    throw nlFailure("no_cluster", "no cluster is running here", hint);
  }
  const running = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null);
  const joined = addedServers(root, cluster);
  if (running.length + joined.length === 0) throw notRunning(root, cluster);
  return [...running.map(localRpcAddress), ...joined];
}

/** The last known addresses of the servers that `nl up` does not start. */
export function addedServers(root: string, cluster: LocalCluster): readonly string[] {
  const advertised = cluster.nodes.map((node) => advertisedAddresses(cluster, node).rpcAddress);
  return learnedMembers(directoryCache(root), [
    ...cluster.nodes.map(localRpcAddress),
    ...advertised,
  ]);
}

function notRunning(root: string, { name, nodes }: LocalCluster): NlFailure {
  const message = `cluster "${name}" is not running`;
  const machine = nodes
    .map(({ id }) => otherOrigin(agentFile(root, id)))
    .find((origin) => origin && origin !== hostname());
  if (!machine) return nlFailure("no_cluster", message, "start it again: nl up");
  const hint = "run nl there; if it has stopped, start it here: nl up";
  return nlFailure("no_cluster", `${message} here: it was last started on ${machine}`, hint);
}

const pathsIn = (directory: string): Credentials => ({
  ca: join(directory, "ca.pem"),
  cert: join(directory, "client.pem"),
  key: join(directory, "client-key.pem"),
});

export function credentialPaths(args: ConnectionArgs, world: World, root: string): Credentials {
  const local = pathsIn(credentialDirectory(root));
  return {
    ca: args["ca-cert"] ?? world.env["NL_CA"] ?? local.ca,
    cert: args.cert ?? world.env["NL_CERT"] ?? local.cert,
    key: args.key ?? world.env["NL_KEY"] ?? local.key,
  };
}

export async function readPem(path: string): Promise<string> {
  try {
    return decodeText(await readFile(path));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw cause;
    throw nlFailure(
      "unauthenticated",
      `certificate file ${path} not found`,
      "set NL_TOKEN, or specify the files with --ca-cert, --cert and --key (nl help authentication)",
    );
  }
}

export async function requestTimeout(args: ConnectionArgs): Promise<number> {
  const text = args["request-timeout"];
  if (text === undefined) return REQUEST_TIMEOUT_MILLIS;
  const { durationFlag } = await import("../cli/input/duration-flag.ts");
  return durationFlag("request-timeout", text);
}
