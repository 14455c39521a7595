import { readdirSync, readlinkSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { isHostDirectory } from "../../engine/model/node/host-directories.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { withoutLinks } from "./data-root.ts";

/** An agent or task host of a node's directory. */
export type NodeProcess = {
  readonly pid: number;
  readonly kind: "agent" | "task-host";
  readonly nodeId: string;
};

/**
 * Finds every agent and task host of a directory under `root` by its command line. Pid files are
 * not enough: a process that dies or is stopped during startup leaves none. Finds nothing outside
 * Linux.
 */
export function processesUnder(root: string): readonly NodeProcess[] {
  return processIds().flatMap((pid) => {
    const served = servedBy(commandLineOf(pid), root, workingDirectoryOf(pid));
    return served === null || isContained(pid) ? [] : [{ pid, ...served }];
  });
}

/** The directories of the agents that run with this home directory, or as services without one. */
export function agentDirectories(home: string | undefined): readonly string[] {
  return processIds().flatMap((pid) => {
    const served = servedDirectory(commandLineOf(pid), workingDirectoryOf(pid));
    if (served?.kind !== "agent" || isContained(pid)) return [];
    const variables = tryReadFile(`/proc/${pid}/environ`)?.split("\0");
    const isOwn = variables?.every((one) => !one.startsWith("HOME=") || one === `HOME=${home}`);
    return isOwn ? [served.directory] : [];
  });
}

const KINDS = new Map<string, NodeProcess["kind"]>([
  ["agent", "agent"],
  ["server", "agent"],
  ["task-host", "task-host"],
]);

/**
 * The node under `root` that a command line such as `[bun …] nl.ts agent --dir ROOT/n1 …` serves,
 * or null. Relative paths are resolved against `from`.
 */
export function servedBy(
  words: readonly string[],
  root: string,
  from = "/",
): Omit<NodeProcess, "pid"> | null {
  const served = servedDirectory(words, from);
  if (served === null) return null;
  const { kind, directory } = served;
  const path = relative(root, directory);
  const nodeId = kind === "agent" ? path : dirname(path);
  // Deeper directories belong to another cluster.
  const isNode = !["", ".", ".."].includes(nodeId) && !nodeId.includes("/");
  return isNode && (kind === "agent" || isHostDirectory(basename(path))) ? { kind, nodeId } : null;
}

function servedDirectory(
  words: readonly string[],
  from: string,
): { readonly kind: NodeProcess["kind"]; readonly directory: string } | null {
  const at = words.findIndex((word, index) => KINDS.has(word) && isProgram(words, index - 1));
  const kind = KINDS.get(words[at] ?? "");
  const flag = words.indexOf("--dir", at);
  const directory = flag < 0 ? undefined : words[flag + 1];
  if (kind === undefined || directory === undefined) return null;
  return { kind, directory: withoutLinks(resolve(from, directory)) };
}

const isProgram = (words: readonly string[], index: number): boolean =>
  index === 0 || basename(words[index] ?? "") === "nl.ts";

/** Empty without /proc. */
export function processIds(): readonly number[] {
  const names = orNull(() => readdirSync("/proc")) ?? [];
  return names.filter((name) => /^\d+$/.test(name)).map(Number);
}

function commandLineOf(pid: number): readonly string[] {
  return tryReadFile(`/proc/${pid}/cmdline`)?.split("\0") ?? [];
}

/** The root if the process exited or belongs to another user. */
const workingDirectoryOf = (pid: number): string =>
  orNull(() => readlinkSync(`/proc/${pid}/cwd`)) ?? "/";

/** In a container the same path refers to a different directory. False if that is unknown. */
const isContained = (pid: number): boolean =>
  orNull(() => readlinkSync(`/proc/${pid}/ns/pid`) !== readlinkSync("/proc/self/ns/pid")) === true;
