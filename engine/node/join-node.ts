import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { type Joined, joinCluster } from "../client/join-cluster.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { NodeId, PeerId } from "../model/ids.ts";
import type { Random } from "../platform/random.ts";
import {
  certificateDirectory,
  saveAuthority,
  saveIdentity,
} from "../security/certificates/certificate-files.ts";
import { createKeyRequest } from "../security/certificates/certificates.ts";
import { type JoinTokenParts, parseJoinToken } from "../security/tokens/join-token.ts";
import { FEATURE_LEVEL } from "../state/feature-level.ts";
import {
  checkNewDirectory,
  initJoinedDirectory,
  isUnreached,
  publishDirectory,
  readIdentity,
  removeLeftStagings,
  stagingOf,
} from "../storage/data-directory.ts";
import { syncPath } from "../storage/node-files.ts";
import { isWorkerOnly, rememberServers } from "./known-servers.ts";
import { type NodeAddresses, readNodeAddresses, writeNodeAddresses } from "./node-addresses.ts";
import { randomText } from "./random-text.ts";

/** Composes the directory of a node that joins a cluster, and moves a node. */

export type JoinPlan = {
  /** Made by this call; must not exist, or be empty. */
  readonly directory: string;
  readonly token: string;
  /** Web addresses of members: the first one that answers is asked. */
  readonly members: readonly string[];
  readonly addresses: NodeAddresses;
  /** Empty = the cluster chooses. */
  readonly name: string;
  readonly learner: boolean;
  /** No server: it has no vote, and no copy of what the cluster knows. */
  readonly onlyWorks: boolean;
  readonly version: string;
  readonly random: Random;
};

/** What must be the same when joining is tried again: the answer may have been lost on the way. */
type JoinRequest = {
  readonly caFingerprint: string;
  readonly storeId: string;
  readonly requestPem: string;
  readonly keyPem: string;
};

/** After a crash there is the whole node or none, and trying again with the token goes on. */
export async function joinNode(plan: JoinPlan): Promise<Result<Joined, NlError>> {
  const token = parseJoinToken(plan.token);
  if (token === null) return err(NO_TOKEN);
  const place = checkNewDirectory(plan.directory);
  if (!place.ok) return err(joinRejection(place.error.detail));
  const known = readJoinRequest(plan, token);
  const wish = known ?? (await newJoinRequest(plan, token));
  const joined = await ask(plan, token, wish);
  if (!joined.ok) {
    // Of an earlier try the answer may have been lost: then only this wish can still be granted,
    // whatever is wrong with the token of this one. Until a node has lived with what it got.
    const { code } = joined.error;
    const isFinished = known === null ? SAYS_NO.has(code) : code === "wrong_state";
    if (isFinished) rmSync(joinRequestFile(plan.directory), { force: true });
    return joined;
  }
  const other = otherRole(plan, joined.value);
  const made = other === null ? await makeDirectory(plan, joined.value, wish) : err(other);
  // What a token for the other role has granted is of no use to another one.
  if (made.ok || other !== null) rmSync(joinRequestFile(plan.directory), { force: true });
  return made.ok ? joined : made;
}

/** Null: the token is for what the node is to be. */
function otherRole({ onlyWorks: isWorker }: JoinPlan, { role }: Joined): NlError | null {
  if ((role === "worker") === isWorker) return null;
  return isWorker ? SERVER_TOKEN : WORKER_TOKEN;
}

/**
 * From now on the node listens at `addresses`, and says so to the members that it meets. One that has
 * no snapshot of theirs yet knows none of them, and they look for it where it said before: it asks
 * to join once more, as `plan` says.
 */
export async function moveNode(
  directory: string,
  addresses: NodeAddresses,
  plan: JoinPlan | null,
): Promise<Result<void, NlError>> {
  const self = readIdentity(directory);
  if (!self.ok) return err(nlError("refused", self.error.detail));
  const { nodeId, storeId } = self.value;
  // Said at every start of a service, also when the disk is full and the ballast not yet given back.
  if (listensAt(directory, addresses)) return ok(undefined);
  // One that only works says where it is when it registers.
  if (!isWorkerOnly(directory) && isUnreached(directory)) {
    const token = plan === null ? null : parseJoinToken(plan.token);
    if (plan === null || token === null) return err(notLookedFor(nodeId));
    // It keeps the certificate that it has: nobody looks for an address in it.
    const { requestPem } = await createKeyRequest();
    // By its name: a node that was removed meanwhile must not join as another one.
    const same = { ...plan, name: nodeId };
    const told = await ask(same, token, { storeId, requestPem });
    if (!told.ok) return told;
  }
  writeNodeAddresses(directory, addresses);
  return ok(undefined);
}

function listensAt(directory: string, { rpcAddress, httpAddress }: NodeAddresses): boolean {
  const known = readNodeAddresses(directory);
  if (!known.ok) return false;
  return known.value.rpcAddress === rpcAddress && known.value.httpAddress === httpAddress;
}

const notLookedFor = (nodeId: NodeId): NlError =>
  nlError(
    "refused",
    `${nodeId} does not know the members yet, and they expect it at its previous address`,
    "announce the new address with a token from nl cluster join: --join TOKEN --addr MEMBER",
  );

/** An answer that was lost on the way does no harm: the next member is asked for the same. */
async function ask(
  plan: JoinPlan,
  token: JoinTokenParts,
  { storeId, requestPem }: Pick<JoinRequest, "storeId" | "requestPem">,
): Promise<Result<Joined, NlError>> {
  const wish = {
    storeId,
    requestPem,
    ...plan.addresses,
    tokenId: token.id,
    secret: token.secret,
    name: plan.name,
    learner: plan.learner,
    featureLevel: FEATURE_LEVEL,
    version: plan.version,
  };
  let joined: Result<Joined, NlError> = err(NO_MEMBER);
  for (const member of plan.members) {
    joined = await joinCluster(member, token.caFingerprint, wish);
    if (joined.ok || joined.error.code !== "unreachable") return joined;
  }
  return joined;
}

const NO_MEMBER = nlError("invalid_argument", "no member address specified", "--addr HOST:PORT");

const NO_TOKEN = nlError(
  "invalid_argument",
  "invalid join token: it may have been truncated when it was copied",
  "to get a new token and the full command: nl cluster join",
);
const WORKER_TOKEN = nlError(
  "refused",
  "this token is for a worker node",
  "join with --roles worker, or create a server token: nl cluster join",
);
const SERVER_TOKEN = nlError(
  "refused",
  "this token is for a server",
  "to create a worker token: nl cluster join --worker",
);

/** Answers after which the cluster has certainly not let this node in. */
const SAYS_NO: ReadonlySet<NlError["code"]> = new Set([
  "forbidden",
  "unauthenticated",
  "invalid_argument",
]);

const joinRequestFile = (directory: string): string =>
  join(dirname(resolve(directory)), `.${basename(resolve(directory))}.joining.json`);

/** Also with another token of the same cluster: a second wish would make it count a second node. */
function readJoinRequest(plan: JoinPlan, token: JoinTokenParts): JoinRequest | null {
  const path = joinRequestFile(plan.directory);
  if (!existsSync(path)) return null;
  try {
    const known = JSON.parse(readFileSync(path, "utf8")) as JoinRequest;
    return known.caFingerprint === token.caFingerprint ? known : null;
  } catch {
    return null; // It was not durable yet, so nobody has been asked with it.
  }
}

async function newJoinRequest(plan: JoinPlan, token: JoinTokenParts): Promise<JoinRequest> {
  const path = joinRequestFile(plan.directory);
  const request = await createKeyRequest();
  const { caFingerprint } = token;
  const wish = { caFingerprint, storeId: randomText(plan.random, 24), ...request };
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, JSON.stringify(wish), { mode: 0o600 });
  syncPath(`${path}.new`);
  renameSync(`${path}.new`, path);
  syncPath(dirname(path));
  return wish;
}

async function makeDirectory(
  plan: JoinPlan,
  joined: Joined,
  wish: JoinRequest,
): Promise<Result<void, NlError>> {
  const directory = resolve(plan.directory);
  const staging = stagingOf(directory);
  removeLeftStagings(directory);
  try {
    const { clusterId, certificatePem, caPem, caKeyPem } = joined;
    const made = initJoinedDirectory({
      directory: staging,
      clusterId,
      storeId: wish.storeId,
      nodeId: joined.nodeId as NodeId,
      peerId: joined.peerId as PeerId,
    });
    if (!made.ok) return err(joinRejection(made.error.detail));
    const certificates = certificateDirectory(staging);
    const identity = { certificatePem, keyPem: wish.keyPem, caPem };
    const saved = await saveIdentity(certificates, "node", identity);
    if (!saved.ok) return err(joinRejection(`cannot write ${saved.error.path}`));
    if (caKeyPem !== undefined) {
      const authority = { clusterId, certificatePem: caPem, keyPem: caKeyPem };
      const kept = await saveAuthority(certificates, authority);
      if (!kept.ok) return err(joinRejection(`cannot write ${kept.error.path}`));
    }
    writeNodeAddresses(staging, plan.addresses);
    if (plan.onlyWorks) {
      const servers = joined.servers ?? [];
      rememberServers(
        staging,
        servers.map(({ nodeId, rpcAddress }) => ({
          nodeId: nodeId as NodeId,
          address: rpcAddress,
        })),
      );
    }
    const published = publishDirectory(staging, directory);
    return published.ok ? ok(undefined) : err(joinRejection(published.error.detail));
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

const joinRejection = (detail: string): NlError =>
  nlError("refused", detail, "fix the error and join again with the same token");
