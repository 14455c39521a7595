import { rmSync } from "node:fs";
import type { Client } from "../../engine/client/client.ts";
import { orNull } from "../../engine/lib/result.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { command } from "../cli/command.ts";
import { ignoringClosedPipe } from "../cli/interrupted.ts";
import { asFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { Steps } from "../print/steps.ts";
import { readLine } from "../schedules/crontab/read-line.ts";
import { adoptionDirectory, readAdoption } from "./adoption.ts";
import { awaitBetweenStarts, unstartedRuns, type WaitOptions } from "./between-starts.ts";
import { asInCron, type ClusterFlags, clusterFlags, namesCluster } from "./cluster-flags.ts";
import { confirm, type ListedLine, listLines } from "./confirm.ts";
import { type ClusterSchedules, leftSchedules, readSchedules } from "./crontab-schedules.ts";
import {
  type CrontabText,
  decoded,
  install,
  readInstalled,
  withoutAddedLines,
} from "./crontab-text.ts";
import { entryLines, type Surroundings, UNMEASURED } from "./entry-lines.ts";
import { hasOldPrefix, prefixOf, withoutPrefix } from "./prefix.ts";

export const release = command({
  name: "release",
  summary: "Restore the adopted lines in cron, and remove their schedules",
  operation: "Schedules.RemoveSchedule",
  examples: ["nl crontab release"],
  ignoresContext: true,
  run: (args, world) => runRelease({ args, world: ignoringClosedPipe(world) }),
});

/** The crontab comes first, so the lines return to cron even while nl is down. */
async function runRelease(context: CommandContext): Promise<void> {
  const { args, world } = context;
  const directory = adoptionDirectory(world.env);
  const text = readInstalled(world.env);
  const saved = orNull(() => readAdoption(directory));
  if (saved === null && Bun.deepEquals(released(text), text)) {
    world.err("your crontab has no adopted lines\n");
    return;
  }
  const cluster = saved === null || namesCluster(args) ? clusterFlags(context) : saved.cluster;
  const tryRead = briefReader(cluster, context);
  const stored = await tryRead(readSchedules);
  preview(text, stored, context);
  await confirm(context);
  const steps = new Steps(world);
  await withRootLock(directory, world, async () => {
    const names = [...(stored?.own.keys() ?? [])];
    // A cluster that has answered before is only slow, so its runs count as late.
    const unstarted = async (): Promise<readonly string[]> =>
      stored === null
        ? []
        : ((await tryRead((client) => unstartedRuns(client, names, world))) ?? names);
    await restoreCrontab(saved?.measurement ?? UNMEASURED, { steps, world, unstarted });
    const count = await removeSchedules(cluster, context, steps).catch((cause: unknown) => {
      const { code, message, hint } = asFailure(cause).error;
      throw nlFailure(
        code,
        `cron runs your lines, but their schedules remain and skip every time: ${message}`,
        code === "wrong_state"
          ? `${hint}; then repeat this command`
          : `repeat this command when the cluster works, with --context NAME if you have logged in again; if you no longer use it: rm -r ${shellWord(directory)}`,
      );
    });
    rmSync(directory, { recursive: true, force: true });
    steps.line(`  ✓ removed ${counted(count, "schedule")}`);
  });
}

const released = (text: CrontabText): CrontabText =>
  withoutAddedLines(text).map((line) => (staysComment(line) ? line : withoutPrefix(line)));

/** Such text has never run, and would be a syntax error or a new variable for cron. */
const staysComment = (line: string): boolean =>
  hasOldPrefix(line) && readLine(withoutPrefix(line), false).kind !== "entry";

const isReleased = (line: string): boolean => prefixOf(line) !== null && !staysComment(line);

/** Its result is null if the cluster does not answer soon. */
function briefReader(cluster: ClusterFlags, { args, world }: CommandContext) {
  const brief = { ...args, "request-timeout": "3s" };
  return async <T>(read: (client: Client) => Promise<T>): Promise<T | null> => {
    try {
      return await withClient(asInCron(cluster, { args: brief, world }), read);
    } catch (cause) {
      asFailure(cause);
      return null;
    }
  };
}

function preview(
  text: CrontabText,
  stored: ClusterSchedules | null,
  { world }: CommandContext,
): void {
  const rowOf = (line: string): ListedLine => ({
    name: prefixOf(line) ?? "",
    text: decoded(withoutPrefix(line)),
  });
  listLines(
    "These lines lose their prefix, and run in cron:",
    text.filter(isReleased).map(rowOf),
    world,
  );
  listLines(
    "These lines are no cron entries, so they stay comments:",
    text.filter(staysComment).map(rowOf),
    world,
  );
  const schedules = [...(stored?.own.values() ?? [])];
  for (const { name } of schedules.filter(({ isPaused }) => isPaused)) {
    world.err(`! ${name} is paused in nl, but cron has no pauses\n`);
  }
  const count = stored === null ? "Their schedules" : counted(schedules.length, "schedule");
  world.err(`${count} will be removed, with the fields that were set in nl.\n`);
}

async function restoreCrontab(cron: Surroundings, waiting: WaitOptions): Promise<void> {
  const { steps, world } = waiting;
  const adopted = entryLines(readInstalled(world.env), cron).filter(
    ({ prefix }) => prefix !== null,
  );
  await awaitBetweenStarts(adopted, waiting);
  const text = readInstalled(world.env);
  if (Bun.deepEquals(released(text), text)) return;
  install(released(text), world.env);
  steps.line(`  ✓ cron runs ${counted(text.filter(isReleased).length, "line")} again`);
}

async function removeSchedules(
  cluster: ClusterFlags,
  context: CommandContext,
  steps: Steps,
): Promise<number> {
  return withClient(asInCron(cluster, context), async (client) => {
    const names = leftSchedules(await readSchedules(client));
    const remove = async (): Promise<void> => {
      for (const name of names) orFail(await client.removeSchedule(name));
    };
    await steps.step("removing the schedules", remove, () => null);
    return names.length;
  });
}
