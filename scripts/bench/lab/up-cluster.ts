import { readdirSync, readFileSync } from "node:fs";
import type { Server } from "node:net";
import { join } from "node:path";
import { selfCommand } from "../../../cmd/cli/process/self-command.ts";
import {
  clientDirectory,
  nodeDirectory,
  readClusterFile,
  rememberChoices,
} from "../../../cmd/data-root/cluster-file.ts";
import { agentPid } from "../../../cmd/data-root/node-process.ts";
import { findFreePorts } from "../../../cmd/data-root/ports.ts";
import { livingProcess } from "../../../cmd/data-root/process-file.ts";
import { stopCluster } from "../../../cmd/up/stop-cluster.ts";
import type { Client } from "../../../engine/client/client.ts";
import { connect } from "../../../engine/client/grpc-client.ts";
import { isHostDirectory } from "../../../engine/model/node/host-directories.ts";
import { CERTIFICATE_FILES } from "../../../engine/security/certificates/certificate-files.ts";
import { childrenCpuMillis, hostTreeMillis } from "./cpu-meter.ts";
import { processCpuMillis } from "./cpu-time.ts";
import { DELAYED_HOST, delayPort } from "./delay-port.ts";
import type { Lab } from "./lab.ts";
import { need } from "./running-cluster.ts";

/** A cluster created by `nl up`, whose nodes are both servers and workers. */
export type UpCluster = {
  readonly root: string;
  readonly addresses: readonly string[];
  readonly nodes: readonly { readonly id: string; readonly agent: number; readonly host: number }[];
  down(): Promise<void>;
};

const FIRST_PORT = 24_170;
/** gRPC and web ports of the nodes. */
const PORT_COUNT = 20;
const PORT_STEP = 20;
const REQUEST_MILLIS = 30_000;
const COMMAND_MILLIS_MAX = 60_000;
const HOST_MILLIS_MAX = 10_000;

/** The argv of nl: the built binary, or this source tree. */
export const nlCommand = (binary: string | null, ...words: readonly string[]): readonly string[] =>
  binary === null ? selfCommand(...words) : [binary, ...words];

export type Ran = { readonly millis: number; readonly exitCode: number; readonly output: string };

/** Runs a command to its end, and kills it when that takes too long. */
export async function run(argv: readonly string[], millisMax = COMMAND_MILLIS_MAX): Promise<Ran> {
  const from = performance.now();
  const child = Bun.spawn([...argv], {
    stdin: "ignore",
    stdout: "pipe",
    stderr: "pipe",
    timeout: millisMax,
    killSignal: "SIGKILL",
  });
  const exitCode = await child.exited;
  const millis = performance.now() - from;
  const [out, err] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { millis, exitCode, output: `${out}${err}`.trim() };
}

/**
 * The CPU time of the agents, the task hosts and their tasks. It never falls. A sum over the
 * processes would, because no parent collects the time of a warm sandbox that ends.
 */
export function treeCpuMillis({ nodes }: Pick<UpCluster, "nodes">): number {
  const millis = nodes.reduce(
    (sum, { agent, host }) =>
      sum + processCpuMillis(agent) + childrenCpuMillis(agent) + hostTreeMillis(host),
    0,
  );
  if (Number.isNaN(millis)) throw new Error("the CPU time of tasks needs root and cgroup v2");
  return millis;
}

/** Runs `nl up` in the lab's directory; stopped with the lab, or by `down`. */
export async function up(
  lab: Lab,
  options: {
    readonly name: string;
    readonly binary: string | null;
    readonly driver: string;
    readonly nodes?: number;
    /** Of every connection to a node. */
    readonly roundTripMillis?: number;
    /** Node settings, as NAME=VALUE. */
    readonly variables?: readonly string[];
    /** A command that runs its arguments. */
    readonly wrapper?: readonly string[];
  },
): Promise<UpCluster> {
  const root = join(lab.directory, options.name);
  const port = await findFreePorts(FIRST_PORT, PORT_COUNT, PORT_STEP);
  if (port === null) throw new Error("no free ports for nl up");
  const proxies: Server[] = [];
  const down = async () => {
    await stopCluster(root, { graceMillis: 0 });
    for (const proxy of proxies) proxy.close();
  };
  lab.onClose(down);
  const words = ["up", "--data", root, "--port-base", `${port}`, "--driver", options.driver];
  if (options.nodes !== undefined) words.push("--nodes", `${options.nodes}`);
  const { roundTripMillis = 0, variables = [], wrapper = [] } = options;
  const isDelayed = roundTripMillis > 0;
  const start = async (...settings: readonly string[]): Promise<void> => {
    const ran = await run([...wrapper, "env", ...settings, ...nlCommand(options.binary, ...words)]);
    if (ran.exitCode !== 0) throw new Error(`nl up failed (${ran.exitCode}):\n${ran.output}`);
  };
  await start(...variables);
  const cluster = need(readClusterFile(root));
  if (isDelayed && cluster !== null) {
    await stopCluster(root, { graceMillis: 0 });
    for (const at of [0, 1, 2]) proxies.push(await delayPort(lab, port + at, roundTripMillis));
    // `nl up --listen` replaces every loopback address with 127.0.0.1.
    rememberChoices(root, cluster, { host: DELAYED_HOST, hasMoved: true });
    await start(...variables, "NL_BIND=127.0.0.1");
  }
  const nodes = await Promise.all((cluster?.nodes ?? []).map(({ id }) => processesOf(root, id)));
  const addresses = (cluster?.nodes ?? []).map(
    ({ rpcPort }) => `${isDelayed ? DELAYED_HOST : "127.0.0.1"}:${rpcPort}`,
  );
  return { root, addresses, nodes, down };
}

/** nl's own client, as the CLI uses it. */
export function connectClient({ root, addresses }: UpCluster): Client {
  const read = (file: string): string => readFileSync(join(clientDirectory(root), file), "utf8");
  const { ca, client } = CERTIFICATE_FILES;
  const credentials = {
    ca: read(ca.certificate),
    cert: read(client.certificate),
    key: read(client.key),
  };
  return connect({ addresses, credentials, requestTimeoutMillis: REQUEST_MILLIS });
}

/** Waits for the task host, which starts shortly after the agent. */
export async function processesOf(root: string, id: string): Promise<UpCluster["nodes"][number]> {
  const deadline = performance.now() + HOST_MILLIS_MAX;
  const directory = nodeDirectory(root, id);
  for (;;) {
    const agent = agentPid(root, id);
    // An earlier release, measured for comparison, has another protocol's directory.
    const name = readdirSync(directory).find(isHostDirectory);
    const host = name === undefined ? null : livingProcess(join(directory, name, "task-host.pid"));
    if (agent !== null && host !== null) return { id, agent, host };
    if (performance.now() > deadline) throw new Error(`${id} has no agent or no task host`);
    await Bun.sleep(50);
  }
}
