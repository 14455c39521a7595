import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { personalOwner } from "../../../engine/node/known-servers.ts";
import { replaceFile } from "../../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { machineName } from "../../agent/service-unit.ts";
import type { FlagValue } from "../../cli/args.ts";
import { agentFile } from "../../data-root/cluster-file.ts";
import { agentPid, taskHosts } from "../../data-root/node-process.ts";
import { recordedHostName } from "../../data-root/process-file.ts";

/** What `nl cluster add` and `nl worker up` save in the directory of a node that they manage. */
export type Installation = {
  readonly how: string;
  readonly warning: string;
  /** Hosts may share their home directories, but never a node. */
  readonly machine: string;
  /** The id that names the node's unit, if the machine has had another since. */
  readonly firstMachine?: string;
  readonly flags: Readonly<Record<string, FlagValue>>;
};

export const INSTALLATION_FILE = "added.json";

export function readInstallation(directory: string): Installation | null {
  const text = tryReadFile(join(directory, INSTALLATION_FILE));
  const read: Partial<Installation> = Object(tryParseJson(text ?? ""));
  return read.flags === undefined ? null : (read as Installation);
}

export function saveInstallation(directory: string, installation: Installation): void {
  const firstMachine = unitMachine(directory);
  const saved = { ...installation, ...(firstMachine !== installation.machine && { firstMachine }) };
  replaceFile(join(directory, INSTALLATION_FILE), `${JSON.stringify(saved, null, 2)}\n`);
}

export function unitMachine(directory: string): string {
  const installed = readInstallation(directory);
  return installed?.firstMachine ?? installed?.machine ?? machineName();
}

/** The signs that a directory belongs to this machine, whose id may have changed. Strongest first. */
export const SIGNS_OF_THIS_MACHINE: readonly ((directory: string) => boolean)[] = [
  (directory) => readInstallation(directory)?.machine === machineName(),
  (directory) => {
    const [root, name] = [dirname(directory), basename(directory)];
    return agentPid(root, name) !== null || taskHosts(root, name).length > 0;
  },
  // Only among a user's personal workers is a host name unique.
  (directory) =>
    personalOwner(directory) !== null &&
    recordedHostName(agentFile(dirname(directory), basename(directory))) === hostname(),
];

export const isOfThisMachine = (directory: string): boolean =>
  SIGNS_OF_THIS_MACHINE.some((holds) => holds(directory));
