import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { command } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { UsageError } from "../cli/usage-error.ts";
import { joinedDirectory } from "./join-defaults.ts";
import { JOIN_ARGS, joinOrMove } from "./join-or-move.ts";
import { serviceUnit } from "./service-unit.ts";
import { findUser } from "./settings/account-flags.ts";
import { nodeSettings } from "./settings/node-settings.ts";
import { SETTING_ARGS, SETTINGS, SETTINGS_REPEAT, type Setting } from "./settings/settings.ts";

const UNIT_DIRECTORY = "/etc/systemd/system";

export const serviceInstall = command({
  name: "install",
  summary: "Install a systemd unit for a node; jobs survive restarts of the service",
  operation: "local",
  examples: [
    "nl service install --dir /var/lib/nl/n1",
    "nl service install --dir /var/lib/nl/w1 --config /etc/nl/node.yaml --user nl",
    "nl service install --join TOKEN --addr 10.0.0.1:7181 --roles worker --label gpu=a100",
  ],
  args: {
    config: {
      type: "string",
      valueHint: "FILE",
      description: "YAML configuration file of the node (nl help config)",
    },
    user: {
      type: "string",
      valueHint: "NAME",
      description: "User that runs the service (default root)",
    },
    "unit-dir": {
      type: "string",
      valueHint: "DIR",
      description: `Directory for the unit file (default ${UNIT_DIRECTORY})`,
    },
    ...JOIN_ARGS,
    ...SETTING_ARGS,
  },
  repeat: SETTINGS_REPEAT,
  async run(typed, world) {
    const { invocation, config: settings } = await nodeSettings(typed, world);
    const joins = invocation.isGiven("join");
    const directory = invocation.text("dir") ?? (joins ? joinedDirectory(world.env) : null);
    if (directory === null)
      throw new UsageError("--dir is missing", "specify the node's data directory");
    const node = resolve(directory);
    // Join before writing the unit, so that the unit needs no token.
    if (joins) await joinOrMove(node, invocation, world);
    if (!existsSync(join(node, "node.json"))) {
      const hint =
        "create it first with nl cluster init, or with the command that nl cluster join prints";
      throw nlFailure("not_found", `${node} is not a node's data directory`, hint);
    }
    const config = typed.text("config");
    const file = config === null ? [] : ["--config", resolve(config)];
    const words = selfCommand("agent", "--dir", node, ...file, ...settingsIn(typed));
    const unitDirectory = resolve(invocation.text("unit-dir") ?? UNIT_DIRECTORY);
    const path = join(unitDirectory, "nl.service");
    const user = typed.text("user");
    const drainMillis = settings.drainOnExitMillis;
    const uid = user === null ? null : (findUser(user)?.uid ?? null);
    if (user !== null && uid === null) {
      world.err(
        `! no account ${user}: create it and run this again, or process jobs get no limits\n`,
      );
    }
    write(unitDirectory, path, serviceUnit({ command: words, user, uid, drainMillis }));
    const owned = user === null ? "" : `chown -R ${user}: ${node} && `;
    const start = `${owned}systemctl daemon-reload && systemctl enable --now nl`;
    world.err(`wrote ${path}\nstart it: ${start}\n`);
    return 0;
  },
});

/** The agent's flags as typed, adjusted for the service's different working directory. */
const settingsIn = (typed: Invocation): readonly string[] =>
  Object.entries<Setting>(SETTINGS)
    .filter(([name]) => name !== "dir")
    .flatMap(([name, { valueHint }]) => {
      if (typed.isSet(name)) return [`--${name}`];
      const text = typed.text(name);
      const values = text === null ? typed.list(name) : [text];
      return values.flatMap((value) => [
        `--${name}`,
        valueHint === "FILE" ? resolve(value) : value,
      ]);
    });

function write(directory: string, path: string, text: string): void {
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, text, { mode: 0o644 });
  } catch (cause) {
    const hint = "run as root, or choose another directory: --unit-dir DIR";
    throw nlFailure("refused", `cannot write ${path}: ${String(cause)}`, hint);
  }
}
