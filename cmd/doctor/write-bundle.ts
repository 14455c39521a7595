import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, release, totalmem } from "node:os";
import type { ClusterStatus } from "../../engine/client/client.ts";
import { VERSION } from "../cli/version.ts";
import type { World } from "../cli/world.ts";
import { type LocalCluster, nodeLog, readClusterFile } from "../data-root/cluster-file.ts";
import type { Finding } from "./finding.ts";
import { safeLogLine } from "./safe-log-line.ts";

type Report = {
  readonly root: string;
  readonly findings: readonly Finding[];
  /** Null if no cluster responded. */
  readonly status: ClusterStatus | null;
  readonly env: World["env"];
};

const LOG_LINES = 200;

/**
 * Writes what a maintainer needs first, as one text file that the sender can review. It is built
 * only from data without secrets, not copied and then redacted.
 */
export function writeBundle(file: string, { root, findings, status, env }: Report): void {
  const cluster = readClusterFile(root);
  const nodes = cluster.ok ? (cluster.value?.nodes ?? []) : [];
  const sections = [
    section("versions", [versions()]),
    section("doctor", findings),
    section("status", status === null ? [] : [status]),
    section("configuration", [
      cluster.ok ? clusterLayout(cluster.value) : cluster.error,
      settings(env),
    ]),
    ...nodes.map(({ id }) => `== log of ${id}\n${lastLines(nodeLog(root, id))}`),
  ];
  writeFileSync(file, sections.join("\n"), { mode: 0o600 });
}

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

const lastLines = (path: string): string =>
  readText(path)
    .trimEnd()
    .split("\n")
    .slice(-LOG_LINES)
    .map((line) => `${safeLogLine(line)}\n`)
    .join("");

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");
