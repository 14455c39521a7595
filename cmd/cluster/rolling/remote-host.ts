import type { Client } from "../../../engine/client/client.ts";
import { pause } from "../../../engine/client/pause.ts";
import type { DriverStatus } from "../../../engine/platform/task-host.ts";
import { asFailure, NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { reportedLevel, requireLevel } from "../add/binary-level.ts";
import { memberOf } from "../add/member-of.ts";
import { KEEPALIVE_MILLIS, type NodeFlags, type Replies, type Requests } from "../add/messages.ts";
import type { NodeBinary } from "../add/node-binary.ts";
import { oldHostDirectories } from "../add/open-host.ts";
import { rejectCopy } from "../add/reject-copy.ts";
import { Turns } from "../add/turns.ts";
import { type Logins, type OpenNode, openNode } from "./open-node.ts";
import { RebootRejected, type RollingHost } from "./ports.ts";
import type { OldTaskHost } from "./upgrade-obstacles.ts";

export type RemoteChange = Logins & {
  readonly client: Client;
  /** Null keeps the installed binary. */
  readonly binary: NodeBinary | null;
  readonly flags: NodeFlags;
  readonly isReboot: boolean;
  readonly clusterId: string;
  readonly featureLevel: number;
  readonly servers: Requests["start"]["servers"];
  readonly timeoutMillis: number;
};

type Found = Pick<RemoteHost, "name" | "nodeId" | "directory" | "isCurrent"> & {
  readonly system: Replies["host"];
};

const RECONNECT_MILLIS = 3_000;
/** A host that is restoring its node by itself responds when that has started. */
const RESTORE_MILLIS = 300_000;

/** A node that `nl cluster add` installed, reached over SSH. */
export class RemoteHost implements RollingHost {
  readonly name: string;
  readonly nodeId: string;
  readonly directory: string;
  readonly isCurrent: boolean;
  /** The change installs another binary, and not only settings. */
  readonly getsBinary: boolean;
  readonly oldTaskHosts: readonly OldTaskHost[];
  readonly #change: RemoteChange;
  /** A check that has timed out may still wait for its reply. */
  readonly #calls = new Turns(1);
  #open: OpenNode | null = null;
  #keepalive: ReturnType<typeof setInterval> | undefined;

  constructor(found: Found, change: RemoteChange) {
    this.name = found.name;
    this.nodeId = found.nodeId;
    this.directory = found.directory;
    this.isCurrent = found.isCurrent;
    this.getsBinary = change.binary !== null && change.binary.sha256 !== found.system.sha256;
    this.oldTaskHosts = oldHostDirectories(found.system, found.directory).map((directory) => ({
      nodeId: found.nodeId,
      directory,
    }));
    this.#change = change;
  }

  async prepare(): Promise<void> {
    const { binary, client, featureLevel, progress, world } = this.#change;
    const open = await this.#connect(world.interrupted);
    const { members } = orFail(await client.listMembers());
    if (open.node === null || memberOf(open.node, members) === undefined) {
      const problem = `${this.directory} contains a former node, whose name ${this.nodeId} is used again`;
      const hint = "to add this machine, move the directory away and run nl cluster add";
      throw nlFailure("wrong_state", problem, hint);
    }
    await rejectCopy(client, open);
    if (binary !== null) requireLevel(reportedLevel(open), featureLevel);
    for (const change of open.replaced ?? []) progress.warn(this.name, `this ${change}`);
    if (binary !== null) await this.#call("test", {}, "done");
  }

  async restart(): Promise<void> {
    const { isReboot, progress, servers } = this.#change;
    if (isReboot) return this.#reboot();
    const { how, warning } = await this.#call("replace", { servers }, "started");
    progress.done(this.name, `running as a ${how}`);
    if (warning !== "") progress.warn(this.name, warning);
  }

  async readDrivers(): Promise<readonly DriverStatus[]> {
    return (await this.#call("diagnose", {}, "diagnosed")).drivers;
  }

  async keep(): Promise<void> {
    await this.#call("keep", {}, "kept");
  }

  /** The host restores its node when the session ends (`remote-script.ts`). */
  async restore(): Promise<void> {
    clearInterval(this.#keepalive);
    if (await this.#open?.session.finish(RESTORE_MILLIS)) return;
    // The connection was lost. This waits for the restoration, or does it if the shell was killed.
    const installed = { ...this.#change, binary: null, flags: {} };
    await this.#connect(AbortSignal.timeout(RESTORE_MILLIS), installed);
    await this.#call("restore", {}, "done");
  }

  async close(): Promise<void> {
    const session = this.#open?.session;
    this.#open = null;
    clearInterval(this.#keepalive);
    await session?.close();
  }

  async #connect(signal: AbortSignal, change = this.#change): Promise<OpenNode> {
    await this.close();
    const { binary, flags, clusterId, servers } = change;
    const request = { flags: { ...flags, dir: this.directory } };
    const guard = binary && { directory: this.directory, servers };
    const open = await openNode(this.name, { ...change, request, signal, guard });
    this.#open = open;
    if (open.node?.nodeId !== this.nodeId || open.node.clusterId !== clusterId) {
      throw nlFailure("wrong_state", `${this.directory} no longer contains node ${this.nodeId}`);
    }
    this.#keepalive = setInterval(() => void open.session.send("wait", {}), KEEPALIVE_MILLIS);
    return open;
  }

  /** A machine accepts logins for a while after the request, so only a new boot id counts. */
  async #reboot(): Promise<void> {
    const { progress, timeoutMillis, world } = this.#change;
    const before = this.#open?.bootId;
    const reply = await this.#call("reboot", { isCheck: false }, "done").catch(asFailure);
    // The shutdown can end the session before the reply. A rejection has a hint.
    if (reply instanceof NlFailure && reply.error.hint) throw new RebootRejected(reply.error);
    const signal = AbortSignal.any([world.interrupted, AbortSignal.timeout(timeoutMillis)]);
    let reason = "it has not shut down";
    while (!signal.aborted) {
      await this.close();
      await pause(RECONNECT_MILLIS, signal);
      const open = await this.#connect(signal).catch(asFailure);
      if (open instanceof NlFailure) reason = signal.aborted ? reason : open.message;
      else if (open.bootId !== before) return progress.done(this.name, "rebooted");
    }
    throw nlFailure(
      "timed_out",
      `the machine is not back: ${reason}`,
      "to wait longer: --timeout TIME",
    );
  }

  #call<K extends keyof Requests, R extends keyof Replies>(
    kind: K,
    request: Requests[K],
    reply: R,
  ): Promise<Replies[R]> {
    return this.#calls.take(async () => {
      const session = this.#open?.session;
      if (session === undefined) throw nlFailure("unreachable", "the connection was closed");
      await session.send(kind, request);
      return session.receiveInTime(reply);
    });
  }
}
