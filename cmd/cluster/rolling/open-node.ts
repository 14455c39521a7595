import type { Client } from "../../../engine/client/client.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import type { HostProgress } from "../add/host-progress.ts";
import type { Replies, Requests } from "../add/messages.ts";
import { type NodeBinary, requireSystem } from "../add/node-binary.ts";
import { greetHost, sendBinary } from "../add/open-host.ts";
import type { Guard } from "../add/remote-script.ts";
import { checkDestination, SshSession } from "../add/ssh-session.ts";
import type { Turns } from "../add/turns.ts";

export type Logins = {
  readonly world: World;
  readonly progress: HostProgress;
  /** ssh may prompt for a password or about a host key. */
  readonly logins: Turns;
};

type Opening = Logins & {
  /** The binary that serves the session; null for the installed one. */
  readonly binary: NodeBinary | null;
  readonly request: Requests["inspect"];
  readonly signal: AbortSignal;
  /** Has the host's shell undo a change that is not kept. */
  readonly guard?: Guard | null;
};

export type OpenNode = Replies["ready"] &
  Replies["inspected"] & {
    readonly session: SshSession;
    /** Its `sha256` is that of the installed binary. */
    readonly system: Replies["host"];
  };

/** Logs in to a host and inspects its node, which stays locked until the session is closed. */
export async function openNode(host: string, opening: Opening): Promise<OpenNode> {
  const { binary, logins, progress, request, signal, world } = opening;
  checkDestination(host);
  let opened: SshSession | undefined;
  const close = (): void => void opened?.close();
  signal.addEventListener("abort", close);
  try {
    const { session, system } = await logins.take(async () => {
      if (signal.aborted) throw nlFailure("refused", "interrupted");
      opened = new SshSession(host, world);
      return { session: opened, system: await greetHost(opened, progress, opening.guard) };
    });
    const { sha256 } = system;
    if (binary !== null) requireSystem(binary, system);
    else if (sha256 === "") {
      throw nlFailure("not_found", "nl cluster add has installed nothing for this login");
    }
    const bytes = binary === null || binary.sha256 === sha256 ? new Uint8Array() : binary.bytes;
    await sendBinary(session, bytes, { host, progress });
    const ready = await session.receiveInTime("ready");
    await session.send("inspect", request);
    return { ...ready, ...(await session.receive("inspected")), session, system };
  } catch (cause) {
    await opened?.close();
    throw cause;
  } finally {
    signal.removeEventListener("abort", close);
  }
}

export const listServers = async (client: Client): Promise<Requests["start"]["servers"]> =>
  orFail(await client.listMembers())
    .members.filter(({ peerId }) => peerId !== 0)
    .map((member) => ({ nodeId: member.nodeId as NodeId, address: member.rpcAddress }));
