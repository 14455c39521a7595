import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { err, ok } from "../../../lib/result.ts";
import { sandboxOption, sandboxRemedy } from "../../../model/jobs/needs-sandbox.ts";
import {
  needsPrivateDirectory,
  REJECTED_STEP_FILE,
  withPrivateDirectory,
} from "../../../model/jobs/script-file.ts";
import { isImageUser } from "../../../model/node/driver-capabilities.ts";
import type { Plan } from "../launcher/plan.ts";
import { becomeUser } from "../launcher/privileges.ts";
import { closeLauncherFiles, dieWithParent } from "../launcher/processes.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { accountEntry, accountPlan } from "./account-entry.ts";
import { elementRequest, runMainProgram } from "./main-program.ts";
import { PrivateDirectories } from "./private-directories.ts";
import { isRoot, type Sandbox, type SandboxEntry, type StarterRules } from "./sandbox.ts";

/** Restricts a task without `here`, after it has got its user. */
export type Confinement = {
  /** Its whole environment. */
  variables(launch: TaskLaunch, home: string): TaskLaunch["env"];
  restrictCalls(plan: Plan, launch: TaskLaunch): void;
  restrictPaths(plan: Plan, launch: TaskLaunch, own: Reach): void;
  /** A starter restricts the paths of each element itself. It is reused while `key` is equal. */
  forStarter(launch: TaskLaunch): StarterRules & { readonly key: string };
};

type Reach = { readonly directories: readonly string[]; readonly hasTerminal: boolean };

const REJECTED_STEP = "srun rejected a step, which did not run: the job's output has the reason";

/**
 * No sandbox: a process group in a task directory, only if the configuration allows it. If nl runs
 * as root, the task runs as `nobody` unless the node allows root.
 */
export function plainSandbox(
  mayBeRoot: () => boolean = () => false,
  hostKey = "",
  confinement?: Confinement,
): Sandbox {
  const directories = new PrivateDirectories(hostKey);
  const isGivenUp = (): boolean => isRoot() && !mayBeRoot();
  const homeOf = (launch: TaskLaunch): string =>
    isGivenUp() ? directories.pathOf(launch.attemptId) : join(launch.directory, "work");
  const ownOf = (launch: TaskLaunch): readonly string[] =>
    ownDirectories(launch, homeOf(launch), directories.pathOf(launch.attemptId));
  const complete = (requested: TaskLaunch): TaskLaunch => {
    const launch = withDirectory(requested, directories);
    return confinement ? { ...launch, env: confinement.variables(launch, homeOf(launch)) } : launch;
  };
  /** A starter has no `reach`. */
  const entryOf =
    (launch: TaskLaunch, reach?: Reach): SandboxEntry =>
    (plan) => {
      closeLauncherFiles(plan);
      if (isGivenUp()) becomeUser(plan, launch);
      dieWithParent(plan, process.pid);
      confinement?.restrictCalls(plan, launch);
      if (reach === undefined) return;
      confinement?.restrictPaths(plan, launch, reach);
      runMainProgram(plan, launch, homeOf(launch));
    };
  const entryAsOwner = (launch: TaskLaunch, hasTerminal = false): SandboxEntry =>
    launch.account === undefined
      ? entryOf(launch, { directories: ownOf(launch), hasTerminal })
      : accountEntry(launch, launch.account);
  const prepare = (launch: TaskLaunch): void => {
    const { account, attemptId, spec } = launch;
    const isNobody = account === undefined && isGivenUp();
    if (isNobody) directories.create(attemptId, launch);
    else if (spec.command.some(needsPrivateDirectory)) directories.create(attemptId, account);
    if (account === undefined) mkdirSync(homeOf(launch), { recursive: true, mode: 0o700 });
  };
  return {
    name: "plain",
    get caveat() {
      const user = isGivenUp() ? "nobody" : "nl's own user, with its files";
      return `no isolation: tasks run as ${user} and with this machine's network`;
    },
    isNamespace: false,
    ownLimits: [],
    programs: [],
    enter(requested) {
      const launch = complete(requested);
      const error = launch.account === undefined ? plainError(launch) : null;
      if (error !== null) return err(`${error}: ${sandboxRemedy(launch.spec)}`);
      prepare(requested);
      return ok(entryAsOwner(launch));
    },
    warm(requested) {
      const launch = complete(requested);
      const own = { prepare: () => prepare(requested) };
      if (launch.account !== undefined) return { ...accountPlan(launch, launch.account), ...own };
      if (plainError(launch) !== null) return null;
      const landlock = confinement?.forStarter(launch);
      const element = elementRequest(launch, homeOf(launch));
      return {
        enter: (starter) => entryOf(starter),
        isolation: null,
        landlock,
        element: landlock ? { ...element, ownDirectories: ownOf(launch) } : element,
        identity: `${isGivenUp() ? "task user" : "own user"} ${landlock?.key}`,
        ...own,
      };
    },
    join: (launch, { hasTerminal }) => entryAsOwner(complete(launch), hasTerminal),
    onExit({ attemptId, onNote }) {
      const file = join(directories.pathOf(attemptId), REJECTED_STEP_FILE);
      if (existsSync(file)) onNote?.(REJECTED_STEP);
    },
    remove: (attemptId) => directories.remove(attemptId),
    sweep: () => directories.sweep(),
  };
}

function ownDirectories(launch: TaskLaunch, home: string, script: string): readonly string[] {
  const hasScript = launch.spec.command.some((word) => word.includes(script));
  return [...new Set([home, ...(hasScript ? [script] : []), ...(launch.ownDirectories ?? [])])];
}

function withDirectory(launch: TaskLaunch, directories: PrivateDirectories): TaskLaunch {
  const path = directories.pathOf(launch.attemptId);
  const command = launch.spec.command.map((word) => withPrivateDirectory(word, path));
  return { ...launch, spec: { ...launch.spec, command } };
}

/** Describes an option that needs a sandbox. The caller appends the remedy. */
function plainError({ spec, mounts, uid }: TaskLaunch): string | null {
  if (mounts.length > 0)
    return "a job without a sandbox cannot mount directories, files or secrets";
  const option = sandboxOption(spec);
  if (option !== null) return option;
  if (isRoot() && uid === 0) return "a job without a sandbox cannot run as root";
  if (isImageUser(spec.user)) return "a job without a sandbox needs a numeric user ID";
  return !isRoot() && spec.user !== "" ? "a job without a sandbox runs as nl's own user" : null;
}
