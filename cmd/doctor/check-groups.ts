import { basename, dirname } from "node:path";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { runTool } from "../cli/process/run-tool.ts";
import { shellWord } from "../cli/program-name.ts";
import { agentPid, currentTaskHost, taskHosts } from "../data-root/node-process.ts";
import { type Finding, warning } from "./finding.ts";

/**
 * Warns of the first of these nodes whose jobs lack a group of this account. Without root, a process
 * has the groups of its parent, and a lingering systemd manager outlives every login.
 */
export function findMissingGroups(
  directories: readonly string[],
  user = ownUser(),
): readonly Finding[] {
  if (user.uid === 0) return [];
  for (const directory of directories) {
    const finding = checkNode(directory, user);
    if (finding !== null) return [finding];
  }
  return [];
}

function checkNode(directory: string, user: ReturnType<typeof ownUser>): Finding | null {
  const [root, id] = [dirname(directory), basename(directory)];
  const current = currentTaskHost(root, id);
  const host = readProcess(taskHosts(root, id).find((one) => one.directory === current)?.pid);
  if (host.uid !== user.uid) return null;
  const listed = runTool(["id", "-G", "--", user.name], process.env);
  const groups = new Set([user.gid, ...(listed.ok ? listed.value.split(" ").map(Number) : [])]);
  const missing = [...groups.difference(new Set(host.groups))];
  if (missing.length === 0) return null;
  const parent = readProcess(readProcess(agentPid(root, id) ?? undefined).parentPid);
  const isManager = parent.isSystemd && parent.uid === user.uid;
  const detail = `jobs with --here lack these groups of ${user.name}: ${missing.map(groupName).join(", ")}`;
  if (isManager && missing.some((gid) => !parent.groups.includes(gid))) {
    const fix = `reboot, or restart that manager and all its services: sudo systemctl restart user@${user.uid}`;
    return warning("groups", `${detail}; your systemd manager started without them`, fix);
  }
  const dir = `--dir ${shellWord(directory)}`;
  const fix = `log in again, and when no job is running: nl node stop ${dir} && nl node start ${dir}`;
  return warning("groups", `${detail}; the node started without them`, fix);
}

/** A process that does not exist has no ids. */
function readProcess(pid: number | undefined) {
  const status = pid === undefined ? "" : (tryReadFile(`/proc/${pid}/status`) ?? "");
  const numbers = (field: string): readonly number[] =>
    new RegExp(`^${field}:.*`, "m").exec(status)?.[0].match(/\d+/g)?.map(Number) ?? [];
  return {
    isSystemd: status.startsWith("Name:\tsystemd\n"),
    parentPid: numbers("PPid")[0],
    uid: numbers("Uid")[0],
    groups: [...numbers("Gid"), ...numbers("Groups")],
  };
}

function groupName(gid: number): string {
  const entry = runTool(["getent", "group", `${gid}`], process.env);
  return entry.ok ? entry.value.replace(/:.*/s, "") : `${gid}`;
}
