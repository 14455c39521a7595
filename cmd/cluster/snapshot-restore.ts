import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import type { NodeId } from "../../engine/model/ids.ts";
import { createCluster, type NewCluster } from "../../engine/node/create-cluster.ts";
import type { RestoreSource } from "../../engine/node/restore-cluster.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { certificateUser } from "../access/user-name.ts";
import { HTTP_OFFSET, reachable } from "../agent/settings/listen-addresses.ts";
import { STORE_ACCESS_ARGS } from "../agent/settings/object-store-flags.ts";
import { type Args, firstArgument, listFlag, requiredValue, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { rememberChoices } from "../data-root/cluster-file.ts";
import { Steps } from "../print/steps.ts";
import { checkNewDirectory, createLocalCluster, nodeCount } from "../up/create-cluster.ts";
import { DECRYPT_ARGS } from "./backup-key.ts";
import { addressNote, oldAddress, serverHosts } from "./old-address.ts";
import { savedFileReader } from "./open-saved.ts";
import { restoreFiles, restoreText } from "./restore-report.ts";

const FLAGS = {
  dir: valueFlag("DIR", "Directory for the new cluster; must be new or empty"),
  nodes: valueFlag("1|3|5", "Number of nodes on this machine (default 3)"),
  "port-base": valueFlag(
    "PORT",
    "First gRPC port (default 7171, or that of the old --listen address)",
  ),
  ...DECRYPT_ARGS,
  ...STORE_ACCESS_ARGS,
  "ca-key": valueFlag(
    "FILE",
    "CA key of the old cluster (certs/ca-key.pem), for the secrets of a plain snapshot",
  ),
  node: listFlag("ID=HOST:PORT", "Node on a separate machine; its web port is PORT + 10"),
};

type SnapshotRestoreArgs = Args<typeof FLAGS>;

export const snapshotRestore = command({
  name: "restore",
  summary: "Restore a snapshot or a complete backup into a new cluster",
  operation: "local",
  examples: [
    "nl snapshot restore monday.age --dir /srv/nl --identity key.txt",
    "nl snapshot restore s3://bucket/prefix --dir /srv/nl --identity key.txt",
    "nl snapshot restore monday.snap --dir /srv/nl",
    "nl snapshot restore monday.snap --dir out --node n1=10.0.0.1:7171 --node n2=10.0.0.2:7171",
  ],
  args: FLAGS,
  positionals: { name: "FILE", min: 1, max: 1 },
  run: runRestore,
});

async function runRestore(args: SnapshotRestoreArgs, world: World): Promise<void> {
  const root = resolve(requiredValue("dir", args.dir, "specify a directory for the new cluster"));
  const nodes = readNodeFlags(args);
  checkNewDirectory(root);
  const keyFile = args["ca-key"];
  const caKeyPem = keyFile === undefined ? null : decodeText(readFileSync(keyFile));
  const file = firstArgument(args);
  const reader = await savedFileReader(args, world);
  const steps = new Steps(world);
  const read = await steps.step(
    `checking ${file}`,
    reader,
    ({ state, snapshot }) =>
      `checked ${file}: ${counted(state.jobs.size, "job")} at index ${snapshot.index}`,
  );
  if (read.backup !== null && caKeyPem !== null) {
    throw new UsageError(`${file} is a complete backup and has its own CA key`, "omit --ca-key");
  }
  const oldNodes = read.backup?.manifest.nodes ?? null;
  const droppedSecrets = read.backup === null && caKeyPem === null ? read.secrets : [];
  const program = programName(world.env);
  const members = [...read.state.nodes.values()];
  const old = {
    oldNodes,
    oldHosts: serverHosts(members),
    personalWorkers: members.flatMap(({ id, owner }) =>
      owner === undefined ? [] : `${id} of ${owner.replace("user/", "")}`,
    ),
  };
  let text = "";
  const onRestored: RestoreSource["onRestored"] = (report, nodeIds) => {
    const restored = { root, report, ...old, servers: nodes, droppedSecrets, program };
    text = restoreText(restored);
    return restoreFiles(restored, nodeIds);
  };
  const saved = { ...read, caKeyPem, onRestored };
  if (nodes === null) await restoreHere({ root, args, saved, steps, world });
  else {
    const [name, user] = [saved.state.clusterName, certificateUser(world.env)];
    orFail(await createCluster({ directory: root, name, nodes, saved, user }));
  }
  world.err(text);
}

type RestoredNode = NewCluster["nodes"][number];

/** Returns null for a cluster on this machine. */
function readNodeFlags(args: SnapshotRestoreArgs): readonly RestoredNode[] | null {
  const given = args.node ?? [];
  nodeCount(args);
  if (given.length === 0) return null;
  if (args.nodes !== undefined || args["port-base"] !== undefined) {
    throw new UsageError("--node cannot be used with --nodes or --port-base");
  }
  const nodes = given.map(parseNode);
  const names = new Set(nodes.map(({ id }) => id));
  const addresses = new Set(nodes.flatMap((node) => [node.rpcAddress, node.httpAddress]));
  if (names.size < nodes.length || addresses.size < 2 * nodes.length) {
    throw new UsageError("two nodes have the same name or address");
  }
  return nodes;
}

const NODE = /^([a-z0-9][a-z0-9-]{0,62})=(.*)$/;
const PORT_MAX = 65_535 - HTTP_OFFSET;

function parseNode(text: string): RestoredNode {
  const [, id, address] = NODE.exec(text) ?? [];
  if (id === undefined || address === undefined) {
    throw new UsageError(`--node takes ID=HOST:PORT, not "${text}"`, "n1=10.0.0.1:7171");
  }
  const { host, port } = reachable("node", address);
  if (port > PORT_MAX) {
    throw new UsageError(
      `--node ${text}: the port is too high to leave a web port above it`,
      `at most ${PORT_MAX}`,
    );
  }
  return {
    id: id as NodeId,
    rpcAddress: `${host}:${port}`,
    httpAddress: `${host}:${port + HTTP_OFFSET}`,
  };
}

async function restoreHere(options: {
  readonly root: string;
  readonly args: SnapshotRestoreArgs;
  readonly saved: RestoreSource;
  readonly steps: Steps;
  readonly world: World;
}): Promise<void> {
  const { root, saved, world } = options;
  const old = await oldAddress(saved.state.nodes.values());
  const cluster = await createLocalCluster({
    ...options,
    count: nodeCount(options.args),
    ...(old?.isOwn && { preferredPort: old.port }),
  });
  if (old?.isOwn) rememberChoices(root, cluster, { host: old.host, hasMoved: true });
  if (old === null && options.args["port-base"] !== undefined) return;
  const note = addressNote(old, cluster.nodes[0]?.rpcPort ?? 0, programName(world.env));
  world.err(`${cleanLine(note)}\n`);
}
