import type { Client } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { type Args, firstArgument, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { TIMEOUT_ARG, waitLimit } from "../../cli/input/wait-timeout.ts";
import { Interrupted } from "../../cli/interrupted.ts";
import { NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { withClient } from "../../connection/with-client.ts";
import { awaitLeave, DEADLINE_ARG, leaveDeadline, startLeave } from "../cluster-leave.ts";
import { reportedLevel } from "./binary-level.ts";
import { HostProgress } from "./host-progress.ts";
import { memberOf } from "./member-of.ts";
import { type FoundNode, KEEPALIVE_MILLIS, type Replies } from "./messages.ts";
import { greetHost, requireSsh, sendBinary } from "./open-host.ts";
import { rejectCopy } from "./reject-copy.ts";
import { checkDestination, SshSession } from "./ssh-session.ts";

const LEAVE_HINT = "to remove a node that was installed in another way: nl cluster leave NODE";

const FLAGS = {
  dir: valueFlag("DIR", "Data directory on the host, if nl cluster add was given one"),
  deadline: DEADLINE_ARG,
  timeout: TIMEOUT_ARG,
};

type ClusterRemoveArgs = Args<typeof FLAGS>;

export const clusterRemove = command({
  name: "remove",
  summary: "Remove a machine that nl cluster add added: drain, leave, then uninstall",
  operation: "Cluster.ListNodeHosts",
  examples: ["nl cluster remove me@box", "nl cluster remove --deadline 5m root@two"],
  args: FLAGS,
  positionals: { name: "HOST", min: 1, max: 1 },
  run(args, world) {
    checkDestination(firstArgument(args));
    requireSsh(world, "nl cluster leave");
    return withClient({ args, world }, async (client) => {
      await new HostRemoval(client, { args, world }).run();
    });
  },
});

/** Removes the node of one host. After a failure, running it again continues where it stopped. */
class HostRemoval {
  readonly #client: Client;
  readonly #context: CommandContext<ClusterRemoveArgs>;
  readonly #host: string;
  readonly #progress: HostProgress;
  #session: SshSession | null = null;

  constructor(client: Client, context: CommandContext<ClusterRemoveArgs>) {
    this.#client = client;
    this.#context = context;
    this.#host = firstArgument(context.args);
    this.#progress = new HostProgress(context.world);
  }

  async run(): Promise<void> {
    const { interrupted } = this.#context.world;
    const disconnect = (): void => void this.#session?.close();
    interrupted.addEventListener("abort", disconnect);
    const repeat = `to continue, run nl cluster remove ${this.#host} again`;
    try {
      await this.#remove();
    } catch (cause) {
      if (interrupted.aborted) throw new Interrupted(repeat);
      if (!(cause instanceof NlFailure)) throw cause;
      const { message, hint } = cause.error;
      throw new NlFailure({
        ...cause.error,
        message: `${this.#host}: ${message}`,
        hint: hint || repeat,
      });
    } finally {
      interrupted.removeEventListener("abort", disconnect);
      await this.#session?.close();
      this.#progress.end(this.#host);
    }
  }

  async #remove(): Promise<void> {
    const { args, world } = this.#context;
    const deadlineMillis = leaveDeadline(args);
    const limit = waitLimit(args, world);
    const { clusterId } = orFail(await this.#client.getStatus());
    const session = await this.#open();
    const dir = args.dir ?? null;
    await session.send("find", { flags: dir === null ? {} : { dir } });
    const found = await session.receive("inspected");
    const node = requireOwnNode(found, clusterId);
    const { nodeId } = node;
    const { members } = orFail(await this.#client.listMembers());
    if (memberOf(node, members) !== undefined) {
      await rejectCopy(this.#client, found);
      const leaving = { ...this.#context, client: this.#client, nodeId, limit };
      const keepalive = setInterval(() => void session.send("wait", {}), KEEPALIVE_MILLIS);
      try {
        await startLeave(leaving, deadlineMillis);
        await awaitLeave(leaving);
      } finally {
        clearInterval(keepalive);
      }
    }
    await session.send("uninstall", {});
    const { keptProgram } = await session.receive("uninstalled");
    const removed = keptProgram === "" ? "its service and the binary" : "its service";
    this.#progress.done(this.#host, `stopped ${nodeId}, and removed ${removed}`);
    if (keptProgram !== "") this.#report(`kept ${keptProgram}, which other nodes may use`);
    this.#report(
      `kept the data directory ${found.directory}; delete it when you no longer need it`,
    );
  }

  async #open(): Promise<SshSession> {
    const installed = await this.#connect();
    if (installed.host.sha256 === "") {
      throw nlFailure(
        "not_found",
        "nl cluster add has installed nothing for this login",
        LEAVE_HINT,
      );
    }
    const opening = { host: this.#host, progress: this.#progress };
    await sendBinary(installed.session, new Uint8Array(), opening);
    if (reportedLevel(await installed.session.receive("ready")) < OLDEST_LEVEL) {
      const hint = `upgrade it first: nl cluster add ${this.#host}; or run: nl cluster leave NODE`;
      throw nlFailure("wrong_state", "its nl is older than 1.6.0", hint);
    }
    return installed.session;
  }

  async #connect(): Promise<{ readonly session: SshSession; readonly host: Replies["host"] }> {
    const session = new SshSession(this.#host, this.#context.world);
    this.#session = session;
    try {
      return { session, host: await greetHost(session, this.#progress) };
    } catch (cause) {
      if (!(cause instanceof NlFailure)) throw cause;
      const hint = "to remove a node without its host: nl cluster leave NODE (nl node ls)";
      throw nlFailure(cause.error.code, `cannot connect: ${cause.error.message}`, hint);
    }
  }

  #report(text: string): void {
    this.#context.world.err(`${this.#host}: ${cleanLine(text)}\n`);
  }
}

function requireOwnNode({ node, directory }: Replies["inspected"], clusterId: string): FoundNode {
  if (node === null) {
    const hint = "if nl cluster add was given --dir, give it here too";
    throw nlFailure("not_found", `${directory} contains no node`, hint);
  }
  const subject = `${directory} contains node ${node.nodeId}`;
  if (node.clusterId !== clusterId) {
    const hint = "run the command against that cluster: nl context use NAME";
    throw nlFailure("wrong_state", `${subject}, of another cluster (${node.clusterId})`, hint);
  }
  if (node.isManaged) return node;
  throw nlFailure("wrong_state", `${subject}, which nl cluster add did not install`, LEAVE_HINT);
}
