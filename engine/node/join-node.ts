import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { type Joined, joinCluster } from "../client/join-cluster.ts";
import { err, ok, orNull, type Result } from "../lib/result.ts";
import { backoffMillis } from "../lib/time/backoff.ts";
import { failWith, type NlError, nlError } from "../model/error-code.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { NodeId, PeerId } from "../model/ids.ts";
import type { Random } from "../platform/random.ts";
import {
  certificateDirectory,
  saveAuthority,
  saveIdentity,
} from "../security/certificates/certificate-files.ts";
import { createKeyRequest } from "../security/certificates/certificates.ts";
import { type JoinTokenParts, parseJoinToken } from "../security/tokens/join-token.ts";
import { randomText } from "../security/tokens/random-text.ts";
import { rejectTokenRole } from "../security/tokens/token-role.ts";
import {
  checkNewDirectory,
  initJoinedDirectory,
  isUnreached,
  publishDirectory,
  readIdentity,
  removeLeftStagings,
  stagingOf,
} from "../storage/data-directory.ts";
import { replaceSynced, syncPath } from "../storage/node-files.ts";
import { isWorkerOnly, markPersonal, markTemporary, rememberServers } from "./known-servers.ts";
import { type NodeAddresses, readNodeAddresses, writeNodeAddresses } from "./node-addresses.ts";

/** Creates the directory of a node that joins a cluster, and changes a node's address. */

export type JoinPlan = {
  /** Created by this call. It must be empty or not exist. */
  readonly directory: string;
  readonly token: string;
  /** HTTPS addresses of members. The first that responds is used. */
  readonly members: readonly string[];
  readonly addresses: NodeAddresses;
  /** If empty, the cluster chooses the name. */
  readonly name: string;
  readonly learner: boolean;
  /** Join as a worker node, without a vote or a copy of the replicated state. */
  readonly isWorker: boolean;
  /** The node has limits that only a temporary worker may have. */
  readonly requiresTemporary?: boolean;
  readonly version: string;
  readonly random: Random;
};

/** What must be identical when a join is retried, because the response may have been lost. */
type PendingJoin = {
  readonly caFingerprint: string;
  readonly storeId: string;
  readonly requestPem: string;
  readonly keyPem: string;
};

/** Atomic: a crash leaves the whole node or nothing, and a retry with the token resumes. */
export async function joinNode(plan: JoinPlan): Promise<Result<Joined, NlError>> {
  const token = parseJoinToken(plan.token);
  if (token === null) return err(NO_TOKEN);
  const checked = checkNewDirectory(plan.directory);
  if (!checked.ok) return err(joinRejection(checked.error.detail));
  const known = readPendingJoin(plan, token);
  const pending = known ?? (await newPendingJoin(plan, token));
  const joined = await requestJoin(plan, token, pending);
  if (!joined.ok) {
    // If the response to an earlier try was lost, only this request can still be granted, whatever
    // is wrong with the current token. So keep it until a node has been created from it.
    const { code } = joined.error;
    const isFinished = known === null ? DEFINITE_REJECTIONS.has(code) : code === "wrong_state";
    if (isFinished) rmSync(pendingJoinFile(plan.directory), { force: true });
    return joined;
  }
  // A cluster of an earlier version does not check the role.
  const other = rejectTokenRole(joined.value.role, roleOf(plan));
  const made = other === null ? await makeDirectory(plan, joined.value, pending) : err(other);
  // A grant from a token for the other role is useless with any other token.
  if (made.ok || other !== null) rmSync(pendingJoinFile(plan.directory), { force: true });
  return made.ok ? joined : made;
}

const roleOf = ({ isWorker }: JoinPlan): "server" | "worker" => (isWorker ? "worker" : "server");

/**
 * Changes the node's addresses, which it announces to the members that it connects to. A node
 * without its first snapshot knows no members, and they expect it at the old address, so it
 * repeats its join request according to `plan`.
 */
export async function moveNode(
  directory: string,
  addresses: NodeAddresses,
  plan: JoinPlan | null,
): Promise<Result<void, NlError>> {
  const self = readIdentity(directory);
  if (!self.ok) return failWith("refused", self.error.detail);
  const { nodeId, storeId } = self.value;
  // A service passes its addresses on every start, even on a full disk, so avoid the write.
  if (listensAt(directory, addresses)) return ok(undefined);
  // A worker node announces its address when it registers.
  if (!isWorkerOnly(directory) && isUnreached(directory)) {
    const token = plan === null ? null : parseJoinToken(plan.token);
    if (plan === null || token === null) return err(addressNotAnnounced(nodeId));
    // The node keeps its certificate, because the addresses in it are never checked.
    const { requestPem } = await createKeyRequest();
    // Join by name, so that a node that was removed meanwhile does not join as a new one.
    const same = { ...plan, name: nodeId };
    const response = await requestJoin(same, token, { storeId, requestPem });
    if (!response.ok) return response;
  }
  writeNodeAddresses(directory, addresses);
  return ok(undefined);
}

function listensAt(directory: string, { rpcAddress, httpAddress }: NodeAddresses): boolean {
  const known = readNodeAddresses(directory);
  if (!known.ok) return false;
  return known.value.rpcAddress === rpcAddress && known.value.httpAddress === httpAddress;
}

const addressNotAnnounced = (nodeId: NodeId): NlError =>
  nlError(
    "refused",
    `${nodeId} does not know the members yet, and they expect it at its previous address`,
    "announce the new address with a token from nl cluster join: --join TOKEN --addr MEMBER",
  );

/** A lost response is harmless: the same request is sent to the next member. */
async function requestJoin(
  plan: JoinPlan,
  token: JoinTokenParts,
  { storeId, requestPem }: Pick<PendingJoin, "storeId" | "requestPem">,
): Promise<Result<Joined, NlError>> {
  const pending = {
    storeId,
    requestPem,
    ...plan.addresses,
    tokenId: token.id,
    secret: token.secret,
    name: plan.name,
    learner: plan.learner,
    requiresTemporary: plan.requiresTemporary ?? false,
    role: roleOf(plan),
    featureLevel: FEATURE_LEVEL,
    version: plan.version,
  };
  let joined: Result<Joined, NlError> = err(NO_MEMBER);
  for (const member of plan.members) {
    joined = await whileOverloaded(plan.random, () =>
      joinCluster(member, token.caFingerprint, pending),
    );
    if (joined.ok || joined.error.code !== "unreachable") return joined;
  }
  return joined;
}

/** A member admits only a few joins at a time, and hundreds of machines may start together. */
async function whileOverloaded(
  random: Random,
  join: () => Promise<Result<Joined, NlError>>,
): Promise<Result<Joined, NlError>> {
  for (let attempt = 0; ; attempt++) {
    const joined = await join();
    if (joined.ok || joined.error.code !== "overloaded" || attempt === RETRIES_MAX) return joined;
    const fraction = random.below(1 << 20) / (1 << 20);
    await Bun.sleep(backoffMillis({ attempt, baseMillis: 500, maxMillis: 10_000, fraction }));
  }
}

const RETRIES_MAX = 30;

const NO_MEMBER = nlError("invalid_argument", "no member address specified", "--addr HOST:PORT");

const NO_TOKEN = nlError(
  "invalid_argument",
  "invalid join token: it may have been truncated when it was copied",
  "to get a new token and the full command: nl cluster join",
);

/** Errors that prove that the cluster has not admitted this node. */
const DEFINITE_REJECTIONS: ReadonlySet<NlError["code"]> = new Set([
  "forbidden",
  "unauthenticated",
  "invalid_argument",
]);

const pendingJoinFile = (directory: string): string =>
  join(dirname(resolve(directory)), `.${basename(resolve(directory))}.joining.json`);

/** Reused even with another token of the same cluster: a new request would add a second node. */
function readPendingJoin(plan: JoinPlan, token: JoinTokenParts): PendingJoin | null {
  const path = pendingJoinFile(plan.directory);
  // A request that cannot be read was not durable yet, so it was never sent.
  const known = orNull(() => JSON.parse(readFileSync(path, "utf8")) as PendingJoin);
  return known?.caFingerprint === token.caFingerprint ? known : null;
}

async function newPendingJoin(plan: JoinPlan, token: JoinTokenParts): Promise<PendingJoin> {
  const path = pendingJoinFile(plan.directory);
  const request = await createKeyRequest();
  const { caFingerprint } = token;
  const pending = { caFingerprint, storeId: randomText(plan.random, 24), ...request };
  mkdirSync(dirname(path), { recursive: true });
  replaceSynced(path, JSON.stringify(pending));
  syncPath(dirname(path));
  return pending;
}

async function makeDirectory(
  plan: JoinPlan,
  joined: Joined,
  pending: PendingJoin,
): Promise<Result<void, NlError>> {
  const directory = resolve(plan.directory);
  const staging = stagingOf(directory);
  removeLeftStagings(directory);
  try {
    const { clusterId, certificatePem, caPem, caKeyPem } = joined;
    const made = initJoinedDirectory({
      directory: staging,
      clusterId,
      storeId: pending.storeId,
      nodeId: joined.nodeId as NodeId,
      peerId: joined.peerId as PeerId,
    });
    if (!made.ok) return err(joinRejection(made.error.detail));
    const certificates = certificateDirectory(staging);
    const identity = { certificatePem, keyPem: pending.keyPem, caPem };
    const saved = await saveIdentity(certificates, "node", identity);
    if (!saved.ok) return err(joinRejection(`cannot write ${saved.error.path}`));
    if (caKeyPem !== undefined) {
      const authority = { clusterId, certificatePem: caPem, keyPem: caKeyPem };
      const kept = await saveAuthority(certificates, authority);
      if (!kept.ok) return err(joinRejection(`cannot write ${kept.error.path}`));
    }
    writeNodeAddresses(staging, plan.addresses);
    if (joined.temporary === true) markTemporary(staging);
    if (joined.owner !== undefined) {
      markPersonal(staging, { principal: joined.owner, needsAdmin: joined.ownerIsAdmin === true });
    }
    if (plan.isWorker) {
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
