import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, release, totalmem } from "node:os";
import type { ClusterStatus, Node } from "../../engine/client/client.ts";
import type { Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { compareNaturally } from "../../engine/model/node/compare-naturally.ts";
import { VERSION } from "../cli/version.ts";
import type { World } from "../cli/world.ts";
import { type LocalCluster, readClusterFile } from "../data-root/cluster-file.ts";
import type { MachineNode } from "../nodes/machine-nodes.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { collectNodes, type NodeReport } from "./collect-nodes.ts";
import type { Finding } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";
import { safeLogLine } from "./safe-log-line.ts";

type Report = {
  readonly root: string;
  readonly findings: readonly Finding[];
  readonly cluster: Result<ReachedCluster, NlError>;
  readonly here: readonly MachineNode[];
};

/**
 * Writes what a maintainer needs first, as one text file that the sender can review. It is built
 * only from data without secrets, not copied and then redacted.
 */
export async function writeBundle(file: string, report: Report, world: World): Promise<void> {
  const cluster = report.cluster.ok ? report.cluster.value : null;
  const listed = await cluster?.client.probeNodes();
  const events = await cluster?.client.listEvents({ limit: 0, nodeId: "" });
  const members = listed?.ok ? listed.value.nodes : [];
  const progress = new ProgressLine(world);
  const onProgress = (done: number, all: number) =>
    progress.show(done / all, `collected ${done} of ${all} nodes`);
  const collected = await collectNodes({ cluster, members, here: report.here, onProgress });
  progress.clear();
  const nodes = collected.toSorted((a, b) => compareNaturally(a.name, b.name));
  const incomplete = [
    ...Object.entries({ cluster: report.cluster, nodes: listed, events }).flatMap(
      ([name, answer]) => (answer?.ok === false ? `${name}: ${answer.error.message}` : []),
    ),
    ...nodes.flatMap(({ name, problem }) => (problem === "" ? [] : `${name}: ${problem}`)),
  ];
  const local = readClusterFile(report.root);
  const sections = [
    section("versions", [versions()]),
    section("incomplete", incomplete),
    // The reason why a schedule cannot run quotes its spec.
    section(
      "doctor",
      report.findings.filter(({ check }) => check !== "schedules"),
    ),
    section("status", cluster === null ? [] : [withoutEventTexts(cluster.status)]),
    section("configuration", [
      local.ok ? clusterLayout(local.value) : local.error,
      settings(world.env),
    ]),
    section("nodes", members.map(nodeFacts)),
    section("events", events?.ok ? events.value.events.map(withoutText) : []),
    ...nodes.flatMap(nodeSections),
  ];
  writeFileSync(file, sections.join("\n").replaceAll(URL_CREDENTIALS, "://…@"), { mode: 0o600 });
  for (const line of incomplete) world.err(`! incomplete: ${cleanLine(line)}\n`);
  world.err(`wrote ${file}: review it before sharing, it contains host names and paths\n`);
}

/** An error may quote the address of a proxy, a daemon or an object store. */
const URL_CREDENTIALS = /:\/\/[^\s/"]*@/g;

/** The text of an event may quote the error of a job, or the reason of a drain. */
const withoutText = <Event extends { readonly text: string }>({ text: _, ...event }: Event) =>
  event;

const withoutEventTexts = ({ recent, ...status }: ClusterStatus) => ({
  ...status,
  recent: recent && { events: recent.events.map(withoutText) },
});

function nodeFacts(node: Node): object {
  const { id, status, roles, version, rpcAddress, drivers, slots, running, lastHeardMillis } = node;
  return { id, status, roles, version, rpcAddress, drivers, slots, running, lastHeardMillis };
}

const nodeSections = ({ name, findings, log }: NodeReport): readonly string[] => [
  ...(findings.length === 0 ? [] : [section(`doctor of ${name}`, findings)]),
  ...(log.length === 0 ? [] : [`== log of ${name}\n${log.map(safeLogLine).join("\n")}\n`]),
];

const section = (title: string, rows: readonly unknown[]): string =>
  `== ${title}\n${rows.map((row) => `${JSON.stringify(row)}\n`).join("")}`;

const versions = () => ({
  nl: VERSION,
  bun: Bun.version,
  system: `${process.platform} ${process.arch} ${release()}`,
  distribution: /^PRETTY_NAME="?([^"\n]*)/m.exec(readText("/etc/os-release"))?.[1] ?? "",
  cores: availableParallelism(),
  memoryBytes: totalmem(),
});

/** Users edit this file, so include only the fields that nl reads. */
const clusterLayout = (cluster: LocalCluster | null) =>
  cluster === null
    ? null
    : {
        name: cluster.name,
        clusterId: cluster.clusterId,
        driver: cluster.driver,
        nodes: cluster.nodes.map(({ id, rpcPort, httpPort }) => ({ id, rpcPort, httpPort })),
      };

/** Names only: a value may be a token, or a collector's address with a password. */
const settings = (env: World["env"]) => ({
  set: Object.keys(env)
    .filter((name) => /^(NL|OTEL|DOCKER)_/.test(name))
    .sort(),
});

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");
