import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { quoted, unitDirectory } from "../../agent/service-unit.ts";
import { asTyped, shellWord } from "../../cli/program-name.ts";
import type { CommandContext } from "../../cli/world.ts";
import { nodeDirectory } from "../../data-root/cluster-file.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { processIds } from "../../data-root/process-scan.ts";
import { localNodeIds } from "../restart-hint.ts";
import { readBootFile } from "./boot-file.ts";
import { hasCronLine } from "./cron-line.ts";
import { isLingering } from "./lingering.ts";
import { NodeUnits } from "./node-units.ts";

/** What starts the nodes at boot, or why nothing does. */
type BootState = Result<string, string>;

const CRON = "cron (@reboot)";

/** Null unless the command targets the local cluster. */
export function localBootState({ args, world }: CommandContext): BootState | null {
  const ids = localNodeIds(args, world);
  if (ids.length === 0) return null;
  return bootState(new NodeUnits(dataRoot(args.data, world.env), world.env), ids);
}

/** The line of `nl status`. */
export function bootFields(context: CommandContext): readonly (readonly [string, string])[] {
  const state = localBootState(context);
  return state === null
    ? []
    : [["boot", state.ok ? `${state.value}${bootDoubt(state.value)}` : `no (${state.error})`]];
}

export const bootDoubt = (method: string): string => (method === CRON ? cronDoubt() : "");

/** A crontab has no effect without a daemon. This user may be unable to see one that runs. */
export function cronDoubt(): string {
  const pids = processIds();
  const hasDaemon = pids.some((pid) => /^\w?crond?\n/.test(tryReadFile(`/proc/${pid}/comm`) ?? ""));
  return hasDaemon ? "" : ", but no running cron daemon was found";
}

export function atBootCommand({ args }: CommandContext): string {
  const { data } = args;
  return `nl up --at-boot${data === undefined ? "" : ` --data ${shellWord(data)}`}`;
}

/** Only for a cluster's first schedules. After that, `nl status` and `nl doctor` report it. */
export async function warnUnlessAtBoot(
  client: Pick<Client, "listSchedules">,
  createdCount: number,
  context: CommandContext,
): Promise<void> {
  if (createdCount === 0 || localBootState(context)?.ok !== false) return;
  const listed = await client.listSchedules();
  if (listed.ok && listed.value.schedules.length > createdCount) return;
  const { err: print, env } = context.world;
  print(
    `! schedules stop at a reboot unless the cluster starts at boot: ${asTyped(atBootCommand(context), env)}\n`,
  );
}

/** Queries systemd or cron, because the user may have changed either. */
export function bootState(units: NodeUnits, ids: readonly string[]): BootState {
  const { root, env, manager } = units;
  const file = readBootFile(root);
  if (file === null) {
    const services = ids.map((id) => installedService(units, id));
    return services.includes(null) ? err("not set up") : ok(`systemd (${services.join(" ")})`);
  }
  if (!existsSync(file.program)) return err(`${file.program} no longer exists`);
  if (file.method === "cron") {
    return hasCronLine(root, env) ? ok(CRON) : err("its crontab line was removed");
  }
  const states = units.run(["is-enabled"], ids);
  if (!states.ok || states.value !== "enabled\n".repeat(ids.length)) {
    return err("its systemd units are not enabled");
  }
  if (manager === "user" && !isLingering(env)) return err("lingering is disabled");
  return ok(`systemd (${units.statusCommand})`);
}

/** The path of an enabled unit that `nl service install` wrote for this node, or null. */
export function installedService({ root, env }: NodeUnits, id: string): string | null {
  const paths = [
    join(unitDirectory("system", env), "multi-user.target.wants/nl.service"),
    join(unitDirectory("user", env), "default.target.wants/nl.service"),
  ];
  const flag = ` --dir ${quoted(nodeDirectory(root, id))}`;
  return paths.find((path) => tryReadFile(path)?.includes(flag)) ?? null;
}
