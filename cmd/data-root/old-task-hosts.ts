import { basename, dirname, join } from "node:path";
import { hostProtocolOf } from "../../engine/model/node/host-directories.ts";
import { runsAnotherExecutable } from "../../engine/task-host/executable.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { signal, taskHosts } from "./node-process.ts";
import { waitForExit } from "./process-file.ts";

/** An agent cannot talk to a task host from before 1.6.0, but it reads the directory of one. */

type Host = ReturnType<typeof taskHosts>[number];

/** That of 1.6.0. */
const OLDEST_HOST_PROTOCOL = 13;
const STOP_LIMIT_MILLIS = 15_000;

export const isOldHostDirectory = (path: string): boolean =>
  (hostProtocolOf(basename(path)) ?? OLDEST_HOST_PROTOCOL) < OLDEST_HOST_PROTOCOL;

/** The old hosts of a node that have unfinished tasks, or whose journal is damaged. */
export async function busyOldHosts(nodeDirectory: string): Promise<readonly Host[]> {
  const busy: Host[] = [];
  for (const host of oldHosts(nodeDirectory)) if (await isBusy(host)) busy.push(host);
  return busy;
}

/** A new agent could neither see such tasks end nor stop them. */
export async function rejectBusyOldHosts(nodeDirectory: string): Promise<void> {
  const [host] = await busyOldHosts(nodeDirectory);
  if (host === undefined) return;
  throw nlFailure(
    "refused",
    `jobs still run in ${host.directory}, whose task host is older than 1.6.0; ` +
      `let them end, or stop them: kill ${host.pid}`,
    "then repeat the command (nl help upgrades)",
  );
}

/** Makes way for hosts of this version. Call it only while no other agent can start a task. */
export async function stopOldHosts(nodeDirectory: string): Promise<void> {
  await rejectBusyOldHosts(nodeDirectory);
  for (const { pid, directory } of oldHosts(nodeDirectory)) {
    signal(pid, "SIGTERM");
    if (await waitForExit(pid, STOP_LIMIT_MILLIS)) continue;
    throw nlFailure("refused", `the task host of ${directory} did not exit; run: kill -9 ${pid}`);
  }
}

/** A host of this build serves an old directory when its output is read. */
const oldHosts = (nodeDirectory: string): readonly Host[] =>
  taskHosts(dirname(nodeDirectory), basename(nodeDirectory)).filter(
    ({ pid, directory }) => isOldHostDirectory(directory) && runsAnotherExecutable(pid),
  );

async function isBusy({ directory }: Host): Promise<boolean> {
  const { JOURNAL_FILE, Journal } = await import("../../engine/task-host/tasks/journal.ts");
  const journal = await Journal.open(join(directory, JOURNAL_FILE));
  return !journal.ok || journal.value.tasks.values().some(({ kind }) => kind === "unfinished");
}
