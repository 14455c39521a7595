import { createReadStream, existsSync } from "node:fs";
import { SECRET_BYTES_MAX } from "../../engine/model/job-spec.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { readUpTo } from "../cli/input/read-up-to.ts";
import { newNameNote, unknownUserWarnings } from "../cli/name-notes.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";

export const secretSet = command({
  name: "set",
  summary: "Set a secret from a file or standard input; it cannot be read back",
  operation: "Secrets.SetSecret",
  examples: [
    "nl secret set db-password password.txt",
    "pass show db | nl secret set db-password",
    "nl secret set deploy-key ~/.ssh/id_deploy --users alice,ci",
  ],
  args: {
    users: valueFlag(
      "NAMES",
      "Users whose jobs can use the secret (default: unchanged, or only you)",
    ),
  },
  positionals: { name: "NAME [FILE]", min: 1, max: 2 },
  run: async (args, world) => {
    const [name = "", file = "-"] = args.positionals;
    const users = (args.users ?? "").split(",").filter((user) => user !== "");
    const value = await readValue(file, world);
    return withClient({ args, world }, async (client) => {
      const listed = await client.listSecrets();
      const before = listed.ok ? listed.value.secrets : null;
      const { existed } = orFail(await client.setSecret({ name, value, users }));
      const others = existed ? null : (before?.map((one) => one.name) ?? null);
      const formerUsers = before?.find((one) => one.name === name)?.users ?? [];
      const notes =
        newNameNote("secret", name, others) +
        leftOutWarning(name, formerUsers, users) +
        (await unknownUserWarnings(client, users));
      const use = `${programName(world.env)} run --secret ${name}`;
      world.err(
        `secret ${name} is ${existed ? "updated for jobs that start from now on" : "set"}: ` +
          `${use}\n${notes}`,
      );
    });
  },
});

/** A user who loses the secret of her receiver cannot be notified of that, or of any failure. */
function leftOutWarning(name: string, before: readonly string[], after: readonly string[]): string {
  const leftOut = before.filter((user) => !after.includes(user));
  if (after.length === 0 || leftOut.length === 0) return "";
  return (
    `warning: secret ${name} no longer lists ${leftOut.join(", ")}, whose jobs and notifications ` +
    `can fail without it; to keep them, set it again with --users ${[...after, ...leftOut].join(",")}\n`
  );
}

/** Reads the value byte for byte. A pipe has no size, so the bytes are counted while reading. */
async function readValue(file: string, world: World): Promise<Uint8Array> {
  if (file === "-" && world.inIsTerminal)
    world.err("type the value, then press Ctrl-D on a new line:\n");
  if (file !== "-" && !existsSync(file)) {
    // The argument is not quoted, because it is probably the value.
    const hint = `to give the value itself: printf %s "$VALUE" | nl secret set NAME`;
    throw nlFailure("invalid_argument", "the second argument must be a file that exists", hint);
  }
  const input = file === "-" ? world.input() : createReadStream(file);
  const value = await readUpTo(input, SECRET_BYTES_MAX);
  if (value.length <= SECRET_BYTES_MAX) return value;
  const sentence = `a secret can be at most ${SECRET_BYTES_MAX / 1024} KiB`;
  throw nlFailure(
    "too_large",
    sentence,
    "store an encryption key as the secret, and keep the encrypted data elsewhere",
  );
}
