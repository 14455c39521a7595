import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { isHostDirectory } from "../../../engine/model/node/host-directories.ts";
import { withoutLinks } from "../data-root.ts";

/** A process of nl that serves a node's directory. */
export type NodeProcess = {
  readonly pid: number;
  readonly kind: "agent" | "task-host";
  readonly nodeId: string;
};

/**
 * Every agent and task host that was started for a directory under `root`, by its own command line.
 * The pid files say the same, but a process that dies or is stopped while it starts leaves none.
 * Linux only: elsewhere nothing is found.
 */
export function processesUnder(root: string): readonly NodeProcess[] {
  return processIds().flatMap((pid) => {
    const served = servedBy(commandLineOf(pid), root, workingDirectoryOf(pid));
    return served === null || isContained(pid) ? [] : [{ pid, ...served }];
  });
}

const KINDS = new Map<string, NodeProcess["kind"]>([
  ["agent", "agent"],
  ["server", "agent"],
  ["task-host", "task-host"],
]);

/**
 * What a command line serves under `root`: `[bun …] nl.ts agent --dir ROOT/n1 …`; null: nothing. A
 * relative path in it begins at `from`.
 */
export function servedBy(
  words: readonly string[],
  root: string,
  from = "/",
): Omit<NodeProcess, "pid"> | null {
  const at = words.findIndex((word, place) => KINDS.has(word) && isProgram(words, place - 1));
  const kind = KINDS.get(words[at] ?? "");
  const flag = words.indexOf("--dir", at);
  const directory = flag < 0 ? undefined : words[flag + 1];
  if (kind === undefined || directory === undefined) return null;
  const path = relative(root, withoutLinks(resolve(from, directory)));
  const nodeId = kind === "agent" ? path : dirname(path);
  // What lies deeper is of another cluster.
  const isNode = !["", ".", ".."].includes(nodeId) && !nodeId.includes("/");
  return isNode && (kind === "agent" || isHostDirectory(basename(path))) ? { kind, nodeId } : null;
}

const isProgram = (words: readonly string[], place: number): boolean =>
  place === 0 || basename(words[place] ?? "") === "nl.ts";

function processIds(): readonly number[] {
  try {
    return readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(Number);
  } catch {
    return []; // No /proc here.
  }
}

function commandLineOf(pid: number): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return []; // Gone meanwhile.
  }
}

function workingDirectoryOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    return "/"; // Gone meanwhile, or another user's.
  }
}

/** There the same path is another place. */
function isContained(pid: number): boolean {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`) !== readlinkSync("/proc/self/ns/pid");
  } catch {
    return false; // Gone meanwhile, or another user's.
  }
}
