import type { Node } from "../../../engine/client/client.ts";
import { type NlError, nlError } from "../../../engine/model/error-code.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { asFailure, NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { BringUp } from "../../up/bring-up.ts";
import { LocalHost } from "../../up/local-host.ts";
import { otherBuilds } from "../../up/other-builds.ts";
import { reportedLevel } from "../add/binary-level.ts";
import { requireSystem } from "../add/node-binary.ts";
import { PARALLEL_HOSTS } from "../add/open-host.ts";
import { Turns } from "../add/turns.ts";
import { bootId } from "./boot-id.ts";
import { type OpenNode, openNode } from "./open-node.ts";
import type { RollingHost } from "./ports.ts";
import { type RemoteChange, RemoteHost } from "./remote-host.ts";
import { type HostResult, stepError } from "./roll.ts";

/** A host from the command line has no node id, and may have the default directory. */
export type HostAddress = {
  readonly destination: string;
  readonly directory: string | null;
  readonly nodeId: string | null;
};

type Search = RemoteChange & {
  readonly nodes: readonly Node[];
  /** The ids of the nodes to leave as they are. */
  readonly skipped: ReadonlySet<string>;
  /** These replace the records of their nodes. */
  readonly given: readonly HostAddress[];
  /** The nodes of `nl up`, if they belong to this cluster. */
  readonly local: BringUp | null;
};

type Found = RollingHost | HostResult;

/** `host` is set once the node is identified, even if the change must skip it. */
type Visit = { readonly found: Found; readonly host: RemoteHost | null };

const OWN_MACHINE = nlError(
  "wrong_state",
  "this command runs on its machine",
  "reboot that yourself",
);

/** Finds a way to each node, and tries it. Changes nothing. */
export async function findHosts(search: Search) {
  const turns = new Turns(PARALLEL_HOSTS);
  const visit = (address: HostAddress) => turns.take(() => findRemote(address, search));
  const { skipped } = search;
  const visited = await Promise.all(search.given.map(visit));
  const given = visited.filter(({ host }) => host === null || !skipped.has(host.nodeId));
  const named = given.flatMap(({ host }) => host ?? []);
  const covered = new Set(named.map(({ nodeId }) => nodeId));
  const { hosts: recorded } = orFail(await search.client.listNodeHosts());
  const records = new Map(recorded.map((one) => [one.nodeId, one]));
  const others = await Promise.all(
    search.nodes
      .filter(({ id }) => !covered.has(id))
      .map(async ({ id }): Promise<Found> => {
        const record = records.get(id);
        if (skipped.has(id))
          return { host: record?.destination ?? "-", node: id, result: "skipped" };
        return record === undefined ? findLocal(id, search) : (await visit(record)).found;
      }),
  );
  const all = [...given.map(({ found }) => found), ...others];
  return {
    named,
    hosts: all.filter(isHost),
    unreached: all.flatMap((one) => (isHost(one) ? [] : one)),
  };
}

const isHost = (found: Found): found is RollingHost => !("result" in found);

async function findRemote(address: HostAddress, search: Search): Promise<Visit> {
  const { destination, nodeId } = address;
  let open: OpenNode | null = null;
  let host: RemoteHost | null = null;
  search.progress.show(destination, "connect");
  try {
    open = await openInstalled(address, search);
    host = identify(open, address, search);
    await requireSuitable(open, search);
    return { host, found: host };
  } catch (cause) {
    return { host, found: unreached(destination, host?.nodeId ?? nodeId, asFailure(cause).error) };
  } finally {
    await open?.session.close();
    search.progress.end(destination);
  }
}

async function openInstalled(address: HostAddress, search: Search): Promise<OpenNode> {
  const { destination, directory: dir, nodeId } = address;
  const request = { flags: dir === null ? {} : { dir }, servers: search.servers };
  const signal = search.world.interrupted;
  try {
    return await openNode(destination, { ...search, binary: null, request, signal });
  } catch (cause) {
    const { code, message, hint } = asFailure(cause).error;
    if (nodeId !== null || code !== "refused" || !hint) throw cause;
    // The host's hint is for adding a node, and can advise removing the one that it has.
    const remedy = "if its node is in another directory: nl cluster upgrade --dir DIR HOST";
    throw nlFailure(code, message, remedy);
  }
}

function identify(open: OpenNode, address: HostAddress, search: Search): RemoteHost {
  const { binary, clusterId, nodes } = search;
  const name = address.destination;
  const { node, directory, system } = open;
  const nodeId = address.nodeId ?? nodes.find(({ id }) => id === node?.nodeId)?.id;
  if (!node?.isManaged || node.clusterId !== clusterId || node.nodeId !== nodeId) {
    throw nlFailure(
      "not_found",
      `${directory} does not contain ${address.nodeId ?? "an added node"} of this cluster`,
      "name the host and its directory: nl cluster add HOST --dir DIR",
    );
  }
  const isCurrent = binary?.sha256 === system.sha256 && open.isCurrent === true;
  return new RemoteHost({ name, nodeId: node.nodeId, directory, isCurrent, system }, search);
}

/** In the host's turn, these would stop every repeat of the command before the later hosts. */
async function requireSuitable(open: OpenNode, { binary, isReboot }: Search): Promise<void> {
  if (binary !== null) return requireSystem(binary, open.system);
  if (reportedLevel(open) < OLDEST_LEVEL) {
    throw nlFailure("wrong_state", "its nl is older than 1.6.0", "first run: nl cluster upgrade");
  }
  if (!isReboot) return;
  if (open.bootId === bootId()) throw new NlFailure(OWN_MACHINE);
  await open.session.send("reboot", { isCheck: true });
  await open.session.receive("done");
}

async function findLocal(nodeId: string, { local, binary, isReboot }: Search): Promise<Found> {
  const node = local?.cluster.nodes.find(({ id }) => id === nodeId);
  if (local === null || node === undefined) {
    const hint =
      "if nl cluster add installed it: nl cluster upgrade HOST; otherwise adopt it: nl cluster add --dir DIR HOST";
    return unreached("-", nodeId, nlError("not_found", "no SSH destination is recorded", hint));
  }
  const reject = (reason: string, hint: string): Found =>
    unreached("local", nodeId, nlError("wrong_state", reason, hint));
  if (isReboot) return unreached("local", nodeId, OWN_MACHINE);
  if (binary === null && otherBuilds(local).some(({ id }) => id === nodeId)) {
    return reject("it runs another build than this nl", "to upgrade it: nl cluster upgrade");
  }
  if (binary !== null && !Bun.deepEquals(binary.bytes, await Bun.file(process.execPath).bytes())) {
    const hint = `add --skip ${nodeId}, and run that binary here: BINARY up --upgrade`;
    return reject("--binary does not apply to the nodes of nl up", hint);
  }
  return new LocalHost(node, local, binary !== null);
}

const unreached = (host: string, node: string | null, error: NlError): HostResult => ({
  host,
  node,
  result: "skipped",
  error: stepError(
    node ?? host,
    error.code === "unreachable" || error.code === "not_found"
      ? "reach the node"
      : "change the node",
    error,
  ),
});
