import { existsSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Args, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { clusterFile, readClusterFile } from "../data-root/cluster-file.ts";
import { joinedDirectory } from "../data-root/data-root.ts";
import { ownerFlag } from "../up/owner-flag.ts";
import { JOIN_ARGS, joinOrMove } from "./join-or-move.ts";
import { type Manager, serviceUnit, unitDirectory } from "./service-unit.ts";
import { findUser, ownUser } from "./settings/account-flags.ts";
import { nodeSettings } from "./settings/node-settings.ts";
import {
  CONFIG_ARG,
  SETTING_ARGS,
  SETTINGS,
  type Setting,
  settingValue,
} from "./settings/settings.ts";

const FLAGS = {
  config: { ...CONFIG_ARG, description: "YAML configuration file of the node (nl help config)" },
  user: valueFlag("NAME", "User that runs a system service (default root)"),
  "unit-dir": valueFlag(
    "DIR",
    "Directory for the unit file (default /etc/systemd/system; without root, ~/.config/systemd/user)",
  ),
  ...JOIN_ARGS,
  ...SETTING_ARGS,
};

type ServiceInstallArgs = Args<typeof FLAGS>;

export const serviceInstall = command({
  name: "install",
  summary: "Install a systemd unit for a node; jobs survive restarts of the service",
  operation: "local",
  examples: [
    "nl service install --dir /var/lib/nl/n1",
    "nl service install --dir /var/lib/nl/w1 --config /etc/nl/node.yaml --user nl",
    "nl service install --join TOKEN --addr 10.0.0.1:7181 --roles worker --label gpu=a100",
  ],
  args: FLAGS,
  async run(typed, world) {
    const { args, config: settings } = await nodeSettings(typed, world);
    const manager = chooseManager(typed);
    const node = await prepareNode(args, world);
    const { config } = typed;
    const file = config === undefined ? [] : ["--config", resolve(config)];
    const path = resolve(typed["unit-dir"] ?? unitDirectory(manager, world.env), "nl.service");
    const user = typed.user ?? null;
    const drainMillis = settings.drainOnExitMillis;
    const uid = user === null ? null : (findUser(user)?.uid ?? null);
    if (user !== null && uid === null) {
      world.err(
        `! no account ${user}: create it and run this again, or process jobs get no limits\n`,
      );
    }
    const serviceUid = manager === "user" ? ownUser().uid : user === null ? 0 : uid;
    const owner = settings.profile === "development" ? ownerFlags(node, serviceUid, args) : [];
    const words = selfCommand("agent", "--dir", node, ...file, ...settingsIn(typed), ...owner);
    write(path, serviceUnit({ manager, command: words, user, uid, drainMillis }));
    world.err(`wrote ${path}\nstart it: ${startCommand(manager, user, node)}\n`);
  },
});

/** Returns the directory of the node. */
async function prepareNode(args: ServiceInstallArgs, world: World): Promise<string> {
  const joins = args.join !== undefined;
  const directory = args.dir ?? (joins ? joinedDirectory(world.env) : null);
  if (directory === null)
    throw new UsageError("--dir is missing", "specify the node's data directory");
  const node = resolve(directory);
  // Join before writing the unit, so that the unit needs no token.
  if (joins) await joinOrMove(node, args, world);
  if (!existsSync(join(node, "node.json"))) {
    const hint =
      "create it first with nl cluster init, or with the command that nl cluster join prints";
    throw nlFailure("not_found", `${node} is not a node's data directory`, hint);
  }
  return node;
}

function chooseManager(typed: ServiceInstallArgs): Manager {
  const directory = typed["unit-dir"];
  const hasUser = typed.user !== undefined;
  if (directory === undefined) return hasUser || process.getuid?.() === 0 ? "system" : "user";
  if (!resolve(directory).endsWith("/systemd/user")) return "system";
  if (!hasUser) return "user";
  throw new UsageError(
    `--user cannot be used with ${directory}: its units run as the user whose manager loads them`,
    "remove --user or --unit-dir",
  );
}

/** A node that `nl up` created keeps running its owner's `--here` jobs under their account. */
function ownerFlags(
  node: string,
  serviceUid: number | null,
  given: ServiceInstallArgs,
): readonly string[] {
  const root = dirname(node);
  const cluster = readClusterFile(root);
  const isChosen = given.owner !== undefined || given.account !== undefined;
  if (isChosen || !cluster.ok || cluster.value === null) return [];
  const flag = ownerFlag(root, cluster.value);
  const { uid } = statSync(clusterFile(root));
  if (uid === serviceUid) return flag;
  // `--owner` would give them the service's account instead of their own.
  const [, owner] = flag;
  const account = serviceUid === 0 ? findUser(`${uid}`) : null;
  return owner === undefined || account === null ? [] : ["--account", `${owner}=${account.name}`];
}

function startCommand(manager: Manager, user: string | null, node: string): string {
  const systemctl = manager === "user" ? "systemctl --user" : "systemctl";
  return [
    // Without lingering, a user's manager runs only while the user is logged in.
    ...(manager === "user" ? ["loginctl enable-linger"] : []),
    ...(user === null ? [] : [`chown -R ${user}: ${shellWord(node)}`]),
    `${systemctl} daemon-reload`,
    `${systemctl} enable --now nl`,
  ].join(" && ");
}

/** The agent's flags as typed, adjusted for the service's different working directory. */
const settingsIn = (typed: ServiceInstallArgs): readonly string[] =>
  Object.entries<Setting>(SETTINGS)
    .filter(([name]) => name !== "dir")
    .flatMap(([name, { valueHint }]) => {
      const given = settingValue(typed, name) ?? false;
      if (typeof given === "boolean") return given ? [`--${name}`] : [];
      const values = [given].flat();
      return values.flatMap((value) => [
        `--${name}`,
        valueHint === "FILE" ? resolve(value) : value,
      ]);
    });

function write(path: string, text: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: 0o644 });
  } catch (cause) {
    const hint = "run as root, or choose another directory: --unit-dir DIR";
    throw nlFailure("refused", `cannot write ${path}: ${String(cause)}`, hint);
  }
}
