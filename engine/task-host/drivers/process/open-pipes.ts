import { readdirSync, readlinkSync, statSync } from "node:fs";
import { orNull } from "../../../lib/result.ts";
import { encodePlan } from "../launcher/encode-plan.ts";
import { LAUNCHER_PATH, withLauncherFiles } from "../launcher/launcher-files.ts";
import { AT_FDCWD } from "../launcher/linux.ts";
import { Plan } from "../launcher/plan.ts";
import { isRoot } from "./sandbox.ts";

export type Descriptor = { readonly pid: number; readonly fd: string };

/** `name` is as in `/proc`, such as `pipe:[123]`. */
export type OpenPipe = { readonly pid: number; readonly name: string };

const STDOUT_FD = 1;
/** Holds the name of any pipe. Longer names are cut off. */
const NAME_BYTES = 32;
/** The host blocks while the launcher reads. Descriptors beyond either limit stay unknown. */
const DENIED_DESCRIPTORS_MAX = 1024;
const READ_MILLIS_MAX = 1000;

/** Empty if the process has exited or access is denied. */
export const descriptorsOf = (pid: number): readonly Descriptor[] =>
  (orNull(() => readdirSync(`/proc/${pid}/fd`)) ?? []).map((fd) => ({ pid, fd }));

/** The descriptors that are known to be pipes. */
export function openPipes(descriptors: readonly Descriptor[]): readonly OpenPipe[] {
  const files: OpenPipe[] = [];
  const denied: Descriptor[] = [];
  for (const descriptor of descriptors) {
    try {
      files.push({ pid: descriptor.pid, name: readlinkSync(pathOf(descriptor)) });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EACCES") denied.push(descriptor);
    }
  }
  if (denied.length > 0 && isRoot()) {
    files.push(...(orNull(() => readAsOwners(denied.slice(0, DENIED_DESCRIPTORS_MAX))) ?? []));
  }
  return files.filter(({ name }) => name.startsWith("pipe:"));
}

const pathOf = ({ pid, fd }: Descriptor): string => `/proc/${pid}/fd/${fd}`;

/**
 * Without CAP_SYS_PTRACE, as in a container, root needs the file system ids of a process to read
 * its links (ptrace(2)). The launcher's other ids stay root's, so a job cannot signal or trace it.
 */
function readAsOwners(descriptors: readonly Descriptor[]): readonly OpenPipe[] {
  const plan = new Plan();
  for (const descriptor of descriptors) {
    const name = new Uint8Array(NAME_BYTES);
    const owner = orNull(() => statSync(`/proc/${descriptor.pid}`));
    if (owner !== null) {
      plan.call("setfsgid", owner.gid);
      plan.call("setfsuid", owner.uid);
      plan.tolerate("any error", "readlinkat", AT_FDCWD, pathOf(descriptor), name, NAME_BYTES);
    }
    plan.expect(NAME_BYTES, "write", STDOUT_FD, name, NAME_BYTES);
  }
  plan.call("exit", 0);
  const { stdout } = withLauncherFiles(encodePlan(plan), (fds) =>
    Bun.spawnSync([LAUNCHER_PATH], {
      cwd: "/",
      env: {},
      stdio: ["ignore", "pipe", "ignore", "ignore", ...fds],
      timeout: READ_MILLIS_MAX,
    }),
  );
  return descriptors.map(({ pid }, index) => {
    const padded = stdout.toString("latin1", index * NAME_BYTES, (index + 1) * NAME_BYTES);
    return { pid, name: padded.replaceAll("\0", "") };
  });
}
