import { needsConsent } from "../../engine/task-host/drivers/driver-fallback.ts";
import { promptYesNo } from "../cli/input/prompt-yes-no.ts";
import { asTyped } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { type LocalCluster, readClusterFile } from "../data-root/cluster-file.ts";
import { ownDrivers } from "../data-root/own-drivers.ts";
import type { UpArgs } from "./up.ts";

const VARIABLE = "NL_PLAIN_FALLBACK";

const QUESTION =
  "This machine has no sandbox and no Landlock. Run jobs unconfined, with its files and network?";

/**
 * Asks on a terminal whether `auto` may mean `plain`, if that is all that this machine has. The answer
 * is a setting, which `nl up` saves like any other.
 */
export async function promptForConsent(
  known: LocalCluster | null,
  { args, world }: CommandContext<UpArgs>,
): Promise<Readonly<Record<string, string>>> {
  const driver = args.driver ?? world.env["NL_DRIVER"] ?? known?.driver ?? "auto";
  const isAnswered = driver !== "auto" || VARIABLE in { ...known?.settings, ...world.env };
  if (isAnswered || !world.inIsTerminal || !world.errIsTerminal) return {};
  if (await confinesJobs()) return {};
  return { [VARIABLE]: (await promptYesNo(QUESTION, world)) ? "on" : "off" };
}

async function confinesJobs(): Promise<boolean> {
  const host = await import("../../engine/task-host/server/run-task-host.ts");
  // Spares most machines the probes of all drivers.
  if (host.hasLandlock()) return true;
  const { statuses } = await host.tryDrivers();
  return !needsConsent(statuses);
}

/** The command of `nl up --` needs no consent, because its author is at the machine. */
export async function withRunnableDriver(
  root: string,
  { args, world }: CommandContext<UpArgs>,
): Promise<UpArgs> {
  const cluster = readClusterFile(root);
  const [node] = (cluster.ok && cluster.value?.nodes) || [];
  const drivers = node === undefined ? [] : await ownDrivers(root, node.id);
  if (!needsConsent(drivers)) return args;
  const consent = asTyped("nl up --driver plain", world.env);
  world.err(`nl: this command runs unconfined; to let later jobs do so too: ${consent}\n`);
  return { ...args, driver: "plain" };
}
