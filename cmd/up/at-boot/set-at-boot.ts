import { rmSync } from "node:fs";
import type { Result } from "../../../engine/lib/result.ts";
import { ownUser } from "../../agent/settings/account-flags.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { asTyped } from "../../cli/program-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import type { LocalCluster } from "../../data-root/cluster-file.ts";
import { agentPid, stopAgent } from "../../data-root/node-process.ts";
import type { Steps } from "../../print/steps.ts";
import {
  type BootFile,
  bootFilePath,
  bootVariables,
  readBootFile,
  writeBootFile,
} from "./boot-file.ts";
import { installedService } from "./boot-state.ts";
import { readCronLines, setCronLine } from "./cron-line.ts";
import { enableLingering, hasLoginManager, isLingering, releaseLingering } from "./lingering.ts";
import type { NodeUnits } from "./node-units.ts";

/** A user's manager that lingering has just started takes a moment to listen. */
const MANAGER_LIMIT_MILLIS = 20_000;
const POLL_MILLIS = 200;

type Reporter = Pick<Steps, "line" | "warn">;

/** Makes the cluster start at boot. Agents that run outside their units are stopped. */
export async function enableAtBoot(
  units: NodeUnits,
  { nodes }: Pick<LocalCluster, "nodes">,
  steps: Reporter,
): Promise<void> {
  const { root, env } = units;
  const ids = nodes.map(({ id }) => id);
  checkCluster(units, ids);
  const before = readBootFile(root);
  const { method, hasEnabledLinger } = await chooseMethod(units, steps);
  const [program = ""] = selfCommand();
  if (method === "cron" || before?.method === "cron") {
    orReject("change your crontab", setCronLine(root, method === "cron", env));
  }
  writeBootFile(root, {
    method,
    program,
    env: bootVariables(env),
    hasEnabledLinger: hasEnabledLinger || before?.hasEnabledLinger === true,
  });
  units.remove(units.ids.filter((id) => method === "cron" || !ids.includes(id)));
  if (method === "systemd") await enableUnits(units, ids, steps);
  else if (before?.method !== "cron")
    steps.line("  ✓ starts at boot: added an @reboot line to your crontab");
  warnOfTemporaryPaths([program, root], steps);
}

export function warnOfTemporaryPaths(paths: readonly string[], steps: Reporter): void {
  for (const path of paths.filter((path) => /^\/(?:tmp|run|dev\/shm)\//.test(path))) {
    steps.warn(`${path} may be deleted at boot: move it to a permanent directory`);
  }
}

/** Undoes `enableAtBoot`, which stops the agents that systemd runs. */
export function disableAtBoot(units: NodeUnits, world: Pick<World, "err">): void {
  const { root, env } = units;
  const before = readBootFile(root);
  const removed = setCronLine(root, false, env);
  if (before?.method === "cron") orReject("change your crontab", removed);
  const wasEnabled = before !== null || units.ids.length > 0;
  units.remove(units.ids);
  if (before?.hasEnabledLinger) releaseLingering(units.directory, env);
  rmSync(bootFilePath(root), { force: true });
  if (wasEnabled) world.err("the cluster no longer starts at boot\n");
}

function checkCluster(units: NodeUnits, ids: readonly string[]): void {
  if (/[\p{Cc}\\]/u.test(selfCommand(units.root).join(""))) {
    throw new UsageError(
      "--at-boot cannot be used with a backslash or a control character in the path of nl or its data",
      "move it to another directory",
    );
  }
  for (const id of ids) {
    const path = installedService(units, id);
    if (path === null) continue;
    const hint = "to use --at-boot instead, disable that service with systemctl";
    throw nlFailure("wrong_state", `${id} already starts at boot, from ${path}`, hint);
  }
}

async function chooseMethod(
  units: NodeUnits,
  steps: Reporter,
): Promise<Pick<BootFile, "method" | "hasEnabledLinger">> {
  const { manager, env } = units;
  const needsLinger = manager === "user" && !isLingering(env);
  const lingering = needsLinger ? enableLingering(env) : null;
  const systemd =
    lingering?.ok === false
      ? lingering
      : await reachManager(units, needsLinger ? MANAGER_LIMIT_MILLIS : 0);
  const hasEnabledLinger = lingering?.ok === true;
  if (systemd.ok) return { method: "systemd", hasEnabledLinger };
  const isDenied = lingering?.ok === false && hasLoginManager(env);
  const allow = `sudo loginctl enable-linger ${ownUser().name}, then nl up --at-boot`;
  const cron = readCronLines(env);
  if (!cron.ok) {
    throw nlFailure(
      "refused",
      `cannot start at boot with systemd (${systemd.error}) or with cron (${cron.error})`,
      isDenied ? allow : "install cron, or run nl up from this system's start scripts",
    );
  }
  if (isDenied) {
    steps.warn(
      `lingering is not allowed, so a logout may stop the cluster: ${asTyped(allow, env)}`,
    );
  }
  return { method: "cron", hasEnabledLinger };
}

async function reachManager(
  units: NodeUnits,
  limitMillis: number,
): Promise<Result<unknown, string>> {
  const deadline = performance.now() + limitMillis;
  for (;;) {
    const reached = units.run(["show-environment"]);
    if (reached.ok || performance.now() >= deadline) return reached;
    await Bun.sleep(POLL_MILLIS);
  }
}

async function enableUnits(
  units: NodeUnits,
  ids: readonly string[],
  steps: Reporter,
): Promise<void> {
  const isNew = ids.some((id) => !units.ids.includes(id));
  units.write(ids);
  orReject("enable the systemd units", units.run(["enable"], ids));
  if (isNew) steps.line(`  ✓ starts at boot: ${units.statusCommand}`);
  // These would end with the login session.
  const outside = ids.flatMap((id) => {
    const pid = agentPid(units.root, id);
    return pid === null || pid === units.mainPid(id) ? [] : [pid];
  });
  await Promise.all(outside.map((pid) => stopAgent(pid)));
  if (outside.length > 0)
    steps.line("  ✓ stopped the agents for systemd to run them; jobs keep running");
}

function orReject(action: string, result: Result<unknown, string>): void {
  if (!result.ok)
    throw nlFailure(
      "refused",
      `cannot ${action}: ${result.error}`,
      "fix that, then repeat this command",
    );
}
