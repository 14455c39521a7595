import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { hostRank, isHostDirectory } from "../../engine/model/node/host-directories.ts";
import { nodeEnvironment } from "../../engine/model/node/runtime-environment.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { agentFile, nodeDirectory, nodeLog } from "./cluster-file.ts";
import { livingProcess, waitForExit, writeProcessFile } from "./process-file.ts";

const STOP_LIMIT_MILLIS = 8_000;

/** The agent process of a local node. Its task hosts are separate processes. */

export const agentPid = (root: string, id: string): number | null =>
  livingProcess(agentFile(root, id));

/** Replaced task hosts run next to the current one until their last task finishes. */
export function taskHosts(
  root: string,
  id: string,
): readonly { readonly pid: number; readonly directory: string }[] {
  const node = nodeDirectory(root, id);
  const names = existsSync(node) ? readdirSync(node).filter(isHostDirectory) : [];
  return names.flatMap((name) => {
    const directory = join(node, name);
    const pid = livingProcess(join(directory, "task-host.pid"));
    return pid === null ? [] : [{ pid, directory }];
  });
}

/** Each host stops its tasks, and then exits. */
export function stopTaskHosts(directory: string): void {
  for (const { pid } of taskHosts(dirname(directory), basename(directory))) signal(pid, "SIGTERM");
}

/** The directory of the running task host that gets new jobs. */
export function currentTaskHost(root: string, id: string): string | null {
  const directories = taskHosts(root, id).map(({ directory }) => directory);
  return directories.sort((a, b) => hostRank(basename(a)) - hostRank(basename(b))).at(-1) ?? null;
}

type Start = {
  readonly flags: readonly string[];
  /** Variables that override the current environment. */
  readonly settings?: Readonly<Record<string, string | undefined>>;
  readonly nl?: readonly string[];
};

/** Starts `nl agent`, of this or another binary, in its own session, logging to the node's log. */
export function startAgent(
  root: string,
  id: string,
  { flags, settings = {}, nl = selfCommand() }: Start,
): number {
  const log = openSync(nodeLog(root, id), "a", 0o600);
  const [program = "", ...words] = [...nl, "agent", "--dir", nodeDirectory(root, id), ...flags];
  const env = nodeEnvironment({ ...process.env, ...settings });
  const child = spawn(program, words, { detached: true, stdio: ["ignore", log, log], env });
  closeSync(log);
  child.unref();
  const pid = child.pid ?? 0;
  if (pid !== 0) writeProcessFile(agentFile(root, id), pid);
  return pid;
}

/** Returns true once the agent has exited; it transfers leadership first. */
export async function stopAgent(pid: number, millis = STOP_LIMIT_MILLIS): Promise<boolean> {
  signal(pid, "SIGTERM");
  if (await waitForExit(pid, millis)) return true;
  signal(pid, "SIGKILL");
  return waitForExit(pid, 2_000);
}

export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

export function logBytes(root: string, id: string): number {
  return statSync(nodeLog(root, id), { throwIfNoEntry: false })?.size ?? 0;
}

/** The lines that a node has logged after offset `bytes`. */
export function logSince(root: string, id: string, bytes: number): readonly string[] {
  const path = nodeLog(root, id);
  if (!existsSync(path)) return [];
  const text = readFileSync(path).subarray(bytes).toString("utf8").trimEnd();
  return text === "" ? [] : text.split("\n");
}
