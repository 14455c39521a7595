import { fstatSync, statSync } from "node:fs";
import { pause } from "../../engine/client/pause.ts";
import { hostOf } from "../../engine/lib/network/host-of.ts";
import { orNull } from "../../engine/lib/result.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { asTyped } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { LOOPBACK_HOST, readClusterFile } from "../data-root/cluster-file.ts";
import { isOwnHost } from "../data-root/ports.ts";
import { bootLog } from "./at-boot/cron-line.ts";
import { listenHint } from "./listen-host.ts";
import { savedSettings } from "./saved-settings.ts";
import type { UpArgs } from "./up.ts";

const POLL_MILLIS = 500;
/** After this time, a user or a script gets the error. */
const LIMIT_MILLIS = 60_000;

/**
 * At boot, the address of a VPN or of DHCP can arrive after `nl up` has started. Nothing repeats
 * cron's command, so that one waits without a limit. The caller must not hold the cluster's lock,
 * so that another `nl up` can save a new address, which also ends the wait.
 */
export async function awaitSavedHost(root: string, context: CommandContext<UpArgs>): Promise<void> {
  const { world } = context;
  const host = await missingHost(root, context);
  if (host === null) return;
  world.err(`waiting for the address ${host}, which is not on this machine yet\n`);
  world.err(`hint: if it has changed, ${asTyped(listenHint(), world.env)}\n`);
  const giveUpAt = isStartedByCron(root) ? Number.POSITIVE_INFINITY : world.now() + LIMIT_MILLIS;
  while (world.now() < giveUpAt && (await missingHost(root, context)) !== null) {
    await pause(POLL_MILLIS, world.interrupted);
    if (world.interrupted.aborted) throw new Interrupted("nothing was started");
  }
}

async function missingHost(
  root: string,
  { args, world }: CommandContext<UpArgs>,
): Promise<string | null> {
  const read = readClusterFile(root);
  if (!read.ok || read.value === null || read.value.nodes.length === 0) return null;
  const { host = LOOPBACK_HOST, settings } = read.value;
  const isReplaced = args.fresh === true || (args.listen ?? host) !== host;
  if (isReplaced || host === LOOPBACK_HOST || "NL_BIND" in savedSettings(world.env, settings))
    return null;
  return (await isOwnHost(hostOf(`${host}:`))) ? null : host;
}

/** Installed crontab lines have no flag that marks them, but only they write to this log. */
const isStartedByCron = (root: string): boolean =>
  orNull(() => {
    const [stderr, log] = [fstatSync(2), statSync(bootLog(root))];
    return stderr.dev === log.dev && stderr.ino === log.ino;
  }) === true;
