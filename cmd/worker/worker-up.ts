import { settingArgs } from "../agent/settings/settings.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { givenDuration } from "../cli/input/duration-flag.ts";
import { ignoringClosedPipe } from "../cli/interrupted.ts";
import { requireLinux } from "../cli/process/require-linux.ts";
import { asTyped } from "../cli/program-name.ts";
import { HostNode } from "../cluster/add/host-node.ts";
import { memberCache } from "../connection/connect.ts";
import { expireMembers } from "../connection/known-members.ts";
import { withClient } from "../connection/with-client.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { findMissingGroups } from "../doctor/check-groups.ts";
import { WORKER_DIR_ARG, workerDirectory } from "./worker-directory.ts";
import { WorkerStart } from "./worker-start.ts";

/** The settings that matter to jobs with `here`. */
const SETTINGS = ["slots", "min-free", "label", "shared", "allow"] as const;

export const workerUp = command({
  name: "up",
  summary: "Start a worker that runs your jobs with --here under your account on this machine",
  operation: "Cluster.CreateJoinToken",
  examples: ["nl worker up", "nl worker up --yes --slots 2"],
  args: {
    dir: WORKER_DIR_ARG,
    ...settingArgs(SETTINGS),
    slots: valueFlag("N", "Maximum concurrent tasks (default 1 per core)"),
    timeout: valueFlag("TIME", "Time allowed for the test job (default 2m)"),
  },
  async run(args, baseWorld) {
    requireLinux();
    const world = ignoringClosedPipe(baseWorld);
    const context = { args, world };
    const timeoutMillis = givenDuration("timeout", args.timeout ?? "2m");
    const given = SETTINGS.flatMap((name) =>
      args[name] === undefined ? [] : [[name, args[name]]],
    );
    const dir = workerDirectory(context);
    // Its jobs use no sandbox, so the machine needs none, and none is probed.
    const host = HostNode.personal({ ...Object.fromEntries(given), dir, driver: "plain" }, world);
    // The client must outlive the loss of a server, as the worker does.
    expireMembers(memberCache(args, world));
    await withClient(context, (client) =>
      withRootLock(dir, world, () =>
        new WorkerStart({ ...context, client, host, timeoutMillis }).run(),
      ),
    );
    for (const { detail, fix } of findMissingGroups([dir]))
      world.err(`  ! ${detail}\n    ${asTyped(fix, world.env)}\n`);
  },
});
