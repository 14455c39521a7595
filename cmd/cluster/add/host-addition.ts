import type { Member } from "../../../engine/client/client.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { isLoopback } from "../../../engine/model/node/is-loopback.ts";
import { createWaitLimit } from "../../cli/input/wait-timeout.ts";
import { asFailure, NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { listenHint } from "../../up/listen-host.ts";
import { awaitMembers } from "../await-members.ts";
import { joinAddresses, LOOPBACK_ONLY } from "../join-addresses.ts";
import { listServers, openNode } from "../rolling/open-node.ts";
import { type RemoteChange, RemoteHost } from "../rolling/remote-host.ts";
import { type HostResult, stepError } from "../rolling/roll.ts";
import { reportedLevel, requireLevel } from "./binary-level.ts";
import { copySettings } from "./copy-settings.ts";
import { readCaller } from "./default-account.ts";
import { memberOf } from "./member-of.ts";
import type { FoundNode, HostObstacle, NodeFlags, Replies } from "./messages.ts";
import { type NodeBinary, requireSystem } from "./node-binary.ts";
import { greetHost, sendBinary } from "./open-host.ts";
import { awaitTestJob, submitTestJob } from "./run-test-job.ts";
import { SshSession } from "./ssh-session.ts";

/** What all hosts of one command share. */
export type AddPlan = RemoteChange & {
  readonly binary: NodeBinary;
  /** The binary's highest feature level; null if it is unknown. */
  readonly supportedLevel: number | null;
  readonly isForced: boolean;
  readonly isServer: boolean;
  /** The nodes that hosts have reported as theirs. */
  readonly claimed: Set<string>;
};

const TOKEN_MILLIS = 10 * 60_000;
const REMOVAL_MILLIS = 60_000;

/** Adds a node to one host, or finds that it has one. */
export class HostAddition {
  readonly #host: string;
  readonly #plan: AddPlan;
  #step = "connect";
  #session: SshSession | null = null;
  #nodeId: string | null = null;
  #directory = "";
  #jobId: JobId | null = null;
  #wasServer = false;
  /** Set while a failure must be undone: from the creation of the token until the job has run. */
  #joining: { tokenId: string; earlier: readonly string[]; rpcAddress: string } | null = null;

  constructor(host: string, plan: AddPlan) {
    this.#host = host;
    this.#plan = plan;
  }

  /** What the cluster should record about the host. */
  get record(): Pick<RemoteHost, "name" | "nodeId" | "directory"> | null {
    if (this.#nodeId === null) return null;
    return { name: this.#host, nodeId: this.#nodeId, directory: this.#directory };
  }

  /** An existing node is returned unchanged. */
  async run(): Promise<HostResult | RemoteHost> {
    const host = this.#host;
    const { world, client, progress } = this.#plan;
    // A join is undone over the same session.
    const disconnect = (): void => void (this.#joining === null && this.#session?.close());
    world.interrupted.addEventListener("abort", disconnect);
    try {
      return await this.#add();
    } catch (cause) {
      await this.#undo();
      return this.#failed(cause);
    } finally {
      world.interrupted.removeEventListener("abort", disconnect);
      if (this.#jobId !== null) await client.cancelJob(this.#jobId);
      await this.#session?.close();
      progress.end(host);
    }
  }

  /** Gives an existing server the present settings, and a vote if an earlier command has not. */
  async finish(changed: HostResult): Promise<HostResult> {
    if (!this.#wasServer || changed.node === null || changed.error) return changed;
    try {
      const hasNewSettings = await this.#inheritAgain(changed.node);
      if (this.#plan.isServer) await this.#promote(changed.node);
      return hasNewSettings ? { ...changed, result: "upgraded" } : changed;
    } catch (cause) {
      return this.#failed(cause);
    } finally {
      this.#plan.progress.end(this.#host);
    }
  }

  #failed(cause: unknown): HostResult {
    const { error } = asFailure(cause);
    const message = this.#plan.world.interrupted.aborted ? "interrupted" : error.message;
    const failure = stepError(this.#host, this.#step, { ...error, message });
    return { host: this.#host, node: this.#nodeId, result: "failed", error: failure };
  }

  async #add(): Promise<HostResult | RemoteHost> {
    const { binary, client, flags, isServer, logins, servers } = this.#plan;
    const { session, host } = await logins.take(() => this.#connect());
    this.#begin("check the host");
    requireSystem(binary, host);
    requireRoute(orFail(await client.listMembers()).members, host.connection);
    const hasOtherBinary = host.sha256 !== "" && host.sha256 !== binary.sha256;
    const outdated = hasOtherBinary ? await this.#findOutdated() : null;
    if (outdated !== null) return outdated;
    await this.#copy(session, host.sha256);
    this.#begin("check the host");
    await session.send("inspect", { flags, servers, isServer });
    const inspected = await session.receive("inspected");
    const existing = await this.#existingHost(inspected, host);
    if (existing !== null) return existing;
    for (const change of inspected.replaced ?? [])
      this.#plan.progress.warn(this.#host, `this ${change}`);
    const nodeId = await this.#join(session);
    this.#nodeId = nodeId;
    if (isServer) await this.#inherit(session, nodeId);
    await this.#start(session, nodeId);
    this.#joining = null;
    if (isServer) await this.#promote(nodeId);
    return { host: this.#host, node: nodeId, result: "added" };
  }

  /** Queries the installed binary, so that the new one is copied only when the host has its turn. */
  async #findOutdated(): Promise<RemoteHost | null> {
    const { dir } = this.#plan.flags;
    const request = { flags: dir === undefined ? {} : { dir } };
    const opening = { ...this.#plan, binary: null, request, signal: this.#plan.world.interrupted };
    const open = await openNode(this.#host, opening).catch(asFailure);
    if (open instanceof NlFailure) return null;
    await open.session.close();
    // The new binary decides whether it can adopt the node.
    if (open.node?.isManaged === false) return null;
    return this.#existingHost({ ...open, isCurrent: false }, open.system);
  }

  async #existingHost(
    inspected: Replies["inspected"],
    system: Replies["host"],
  ): Promise<RemoteHost | null> {
    const { directory, isCurrent = false } = inspected;
    this.#directory = directory;
    const member = await this.#existingMember(inspected);
    if (member === null) return null;
    if (inspected.node !== null) this.#reportAdoption(inspected.node);
    const { nodeId } = member;
    this.#wasServer = member.peerId !== 0;
    this.#nodeId = nodeId;
    return new RemoteHost({ name: this.#host, nodeId, directory, isCurrent, system }, this.#plan);
  }

  async #connect(): Promise<{ readonly session: SshSession; readonly host: Replies["host"] }> {
    this.#begin("connect");
    const session = new SshSession(this.#host, this.#plan.world);
    this.#session = session;
    const host = await greetHost(session, this.#plan.progress);
    this.#done(`connected, ${host.system}`);
    return { session, host };
  }

  async #copy(session: SshSession, installedSha256: string): Promise<void> {
    const { binary, progress } = this.#plan;
    const bytes = binary.sha256 === installedSha256 ? new Uint8Array() : binary.bytes;
    this.#begin("copy the binary");
    await sendBinary(session, bytes, { host: this.#host, progress });
    this.#begin("run the binary");
    const ready = await session.receiveInTime("ready");
    requireLevel(reportedLevel(ready), this.#plan.featureLevel);
  }

  /** Null if the host has no node, or one that is no longer a member. */
  async #existingMember({ node, directory }: Replies["inspected"]): Promise<Member | null> {
    if (node === null) return null;
    const { client, flags, isServer } = this.#plan;
    const { nodeId, clusterId } = node;
    const reject = (problem: string, hint: string): NlFailure =>
      nlFailure("wrong_state", `${directory} contains node ${nodeId}, ${problem}`, hint);
    if (clusterId !== this.#plan.clusterId) {
      throw reject(`of another cluster (${clusterId})`, "use another directory: --dir DIR");
    }
    const member = memberOf(node, orFail(await client.listMembers()).members);
    if (member === undefined) return null;
    const replace = `to replace it, first run: nl cluster leave ${nodeId}`;
    if (member.seat === "leaving") throw reject("which is leaving", "try again when it has left");
    const { adoption } = node;
    if (typeof adoption === "object") throw reject(adoption.problem, adoption.hint);
    if (isServer && member.peerId === 0) throw reject("which is a worker", replace);
    const conflict = identityConflict(member, flags, this.#host);
    if (conflict !== null) throw reject(conflict.problem, conflict.hint);
    return member;
  }

  #reportAdoption({ nodeId, adoption }: FoundNode): void {
    if (adoption === "running") this.#done(`adopting ${nodeId} with the settings of its agent`);
    if (adoption !== "stopped") return;
    const text = `adopting ${nodeId}, which is stopped: it gets only the flags of this command`;
    this.#plan.progress.warn(this.#host, text);
  }

  async #join(session: SshSession): Promise<string> {
    const { client, isServer, claimed } = this.#plan;
    this.#begin("join the cluster");
    const { members } = orFail(await client.listMembers());
    const earlier = members.map(({ nodeId }) => nodeId);
    const rpcAddresses = members.flatMap((one) => (one.peerId === 0 ? [] : one.rpcAddress));
    const role = isServer ? "server" : "worker";
    const { token, tokenId, addresses } = orFail(
      await client.createJoinToken({ role, uses: 1, lifetimeMillis: TOKEN_MILLIS }),
    );
    const joining = { tokenId, earlier, rpcAddress: "" };
    this.#joining = joining;
    await session.send("join", {
      token,
      addresses: joinAddresses(addresses),
      isServer,
      rpcAddresses,
      caller: await readCaller(client),
    });
    joining.rpcAddress = (await session.receive("joining")).rpcAddress;
    const { nodeId, account, warning } = await session.receive("joined");
    // A failure removes this node, so a host must not be able to name another.
    if (earlier.includes(nodeId) || claimed.has(nodeId)) {
      throw nlFailure("wrong_state", `node ${nodeId} already exists`, "see: nl cluster members");
    }
    claimed.add(nodeId);
    this.#done(`joined as ${role} ${nodeId}, at ${joining.rpcAddress}`);
    if (account) this.#done(`accepts your jobs with here (--account ${account})`);
    if (warning) this.#plan.progress.warn(this.#host, warning);
    return nodeId;
  }

  /** Returns whether the inherited settings have changed. */
  async #inherit(session: SshSession, nodeId: string): Promise<boolean> {
    this.#begin("copy the settings");
    return copySettings({ host: this.#host, nodeId, session }, this.#plan);
  }

  /** Every inherited setting applies without a restart. */
  async #inheritAgain(nodeId: string): Promise<boolean> {
    const { client, flags, world } = this.#plan;
    this.#begin("copy the settings");
    const request = { flags: { ...flags, dir: this.#directory } };
    const opening = { ...this.#plan, binary: null, request, signal: world.interrupted };
    const { session } = await openNode(this.#host, opening);
    const isChanged = await this.#inherit(session, nodeId).finally(() => session.close());
    // An interrupted command may have written the files, so this does not depend on `isChanged`.
    orFail(await client.reloadSettings(nodeId));
    return isChanged;
  }

  async #start(session: SshSession, nodeId: string): Promise<void> {
    const { client, progress } = this.#plan;
    this.#begin("start the node");
    // The node gets its job before waiting ones can fill it.
    const jobId = await submitTestJob(client, nodeId);
    this.#jobId = jobId;
    await session.send("start", { servers: await listServers(client) });
    const { how, warning } = await session.receive("started");
    this.#done(`running as a ${how}`);
    if (warning !== "") progress.warn(this.#host, warning);
    this.#begin("run a job");
    const outcome = await awaitTestJob(client, {
      jobId,
      nodeId,
      signal: this.#limit(),
      isNew: true,
      needsDriver: true,
      readDrivers: async () => {
        await session.send("diagnose", {});
        return (await session.receive("diagnosed")).drivers;
      },
    });
    this.#done(`${nodeId} ${outcome}`);
  }

  async #promote(nodeId: string): Promise<void> {
    this.#begin("promote the node to a voter");
    orFail(await this.#plan.client.allowVote(nodeId));
    let votes = false;
    await this.#awaitMember(nodeId, this.#limit(), (member) => {
      votes = member?.role === "voter" || member?.role === "leader";
      return votes || (member?.standby === true && member.active);
    });
    this.#done(votes ? `${nodeId} is a voter` : `${nodeId} is a standby until its vote is needed`);
  }

  /** Removes what a failed join has left in the cluster, and on the host if it is still connected. */
  async #undo(): Promise<void> {
    if (this.#joining === null) return;
    const { client, progress } = this.#plan;
    progress.show(this.#host, "undo the join");
    try {
      // Revoke first, so that no join can follow the search for its node.
      await client.revokeJoinToken(this.#joining.tokenId);
      const { members } = orFail(await client.listMembers());
      const nodeId = members.find((member) => this.#isOwn(member))?.nodeId;
      if (nodeId === undefined) return;
      orFail(await client.removeMember({ nodeId, deadlineMillis: 1 }));
      await this.#awaitMember(
        nodeId,
        AbortSignal.timeout(REMOVAL_MILLIS),
        (member) => member === undefined,
      );
      this.#nodeId = null;
      progress.warn(this.#host, `removed ${nodeId} from the cluster again`);
      await this.#session?.send("undo", {});
    } catch (cause) {
      if (!(cause instanceof NlFailure)) throw cause;
      progress.warn(
        this.#host,
        `its node may still be listed (${cause.message}): nl cluster members`,
      );
    }
  }

  /** A node whose name was never reported has not started, so it has no store id yet. */
  #isOwn({ nodeId, storeId, rpcAddress }: Member): boolean {
    if (this.#nodeId !== null) return nodeId === this.#nodeId;
    const isUnclaimed = !this.#joining?.earlier.includes(nodeId) && !this.#plan.claimed.has(nodeId);
    return isUnclaimed && storeId === "" && rpcAddress === this.#joining?.rpcAddress;
  }

  async #awaitMember(
    nodeId: string,
    signal: AbortSignal,
    isDone: (member: Member | undefined) => boolean,
  ): Promise<void> {
    const { client } = this.#plan;
    // This command shows its own progress, and undoes a join after an interrupt too.
    const world = {
      ...this.#plan.world,
      errIsTerminal: false,
      interrupted: new AbortController().signal,
    };
    await awaitMembers({ client, world, limit: createWaitLimit(signal) }, ({ members, joint }) =>
      !joint && isDone(members.find((one) => one.nodeId === nodeId))
        ? null
        : `waiting for ${nodeId}`,
    );
  }

  #limit(): AbortSignal {
    const { world, timeoutMillis } = this.#plan;
    return AbortSignal.any([world.interrupted, AbortSignal.timeout(timeoutMillis)]);
  }

  #begin(step: string): void {
    this.#step = step;
    if (this.#plan.world.interrupted.aborted) throw nlFailure("refused", "interrupted");
    this.#plan.progress.show(this.#host, step);
  }

  #done(text: string): void {
    this.#plan.progress.done(this.#host, text);
  }
}

function identityConflict(
  { nodeId, rpcAddress }: Member,
  { name, listen }: NodeFlags,
  host: string,
): HostObstacle | null {
  if (name && name !== nodeId) {
    const remove = `to replace the node, first run: nl cluster remove ${host}`;
    return {
      problem: `whose --name is ${nodeId} and cannot be changed`,
      hint: `omit --name, or ${remove}`,
    };
  }
  if (!listen || listen === rpcAddress) return null;
  const move = `run on that machine: nl node move --listen ${listen}`;
  return { problem: `whose --listen is ${rpcAddress}`, hint: `omit --listen, or ${move}` };
}

/** `connection` is SSH_CONNECTION: the address and port of the client, then of the host. */
function requireRoute(members: readonly Member[], connection: string): void {
  const [client = "", , host = ""] = connection.split(" ");
  const isOpen = members.some(
    ({ peerId, httpAddress }) => peerId !== 0 && !isLoopback(httpAddress),
  );
  if (isOpen || client === host || isLoopback(host)) return;
  throw nlFailure("wrong_state", LOOPBACK_ONLY, listenHint(client));
}
