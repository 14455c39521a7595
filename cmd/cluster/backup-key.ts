import { readFileSync } from "node:fs";
import type { BackupKey } from "../../engine/offline/backup-file.ts";
import { type Args, listFlag, valueFlag } from "../cli/args.ts";
import { inputText } from "../cli/input/input-text.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";

type BackupKeyArgs = Args<typeof DECRYPT_ARGS & typeof ENCRYPT_ARGS>;

/** No flag takes the passphrase itself: command lines are visible to other users. */
export const ENCRYPT_ARGS = {
  "passphrase-file": valueFlag(
    "FILE|-",
    "Save a complete backup, encrypted with the passphrase in this file; - prompts",
  ),
  recipient: listFlag(
    "KEY",
    "Save a complete backup, encrypted to this age public key; may be repeated",
  ),
} as const;

export const DECRYPT_ARGS = {
  "passphrase-file": valueFlag(
    "FILE|-",
    "File with the passphrase of a complete backup; - prompts",
  ),
  identity: valueFlag("FILE|-", "File with the age private key of a complete backup"),
} as const;

const INPUT_BYTES_MAX = 64 * 1024;

/** Null when no flag asks for a complete backup. */
export async function encryptionKey(args: BackupKeyArgs, world: World): Promise<BackupKey | null> {
  rejectBoth(args, "recipient");
  if (args.recipient !== undefined) return { kind: "keys", keys: args.recipient };
  const key = await passphraseOf(args, world);
  const wasTyped = args["passphrase-file"] === "-" && world.inIsTerminal;
  if (wasTyped && (await readHidden("Repeat the passphrase: ", world)) !== key?.passphrase) {
    throw new UsageError("the passphrases do not match", "nothing was saved");
  }
  return key;
}

export async function decryptionKey(args: BackupKeyArgs, world: World): Promise<BackupKey | null> {
  rejectBoth(args, "identity");
  const file = args.identity;
  if (file === undefined) return passphraseOf(args, world);
  const lines = (await readKeyFile(file, "Private key: ", world)).split("\n");
  const keys = lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  return { kind: "keys", keys };
}

function rejectBoth(args: BackupKeyArgs, flag: "recipient" | "identity"): void {
  if (args[flag] === undefined || args["passphrase-file"] === undefined) return;
  throw new UsageError(`--${flag} cannot be used with --passphrase-file`, "choose one of them");
}

async function passphraseOf(args: BackupKeyArgs, world: World) {
  const file = args["passphrase-file"];
  if (file === undefined) return null;
  const passphrase = (await readKeyFile(file, "Passphrase: ", world)).replace(/[\r\n]+$/, "");
  // The age program must be able to open the backup, and it reads one typed line.
  if (passphrase === "" || /[\r\n]/.test(passphrase) || !passphrase.isWellFormed()) {
    const source = file === "-" ? "standard input" : file;
    throw new UsageError(`${source}: the passphrase must be one line of text, and not empty`);
  }
  return { kind: "passphrase", passphrase } as const;
}

async function readKeyFile(file: string, prompt: string, world: World): Promise<string> {
  if (file !== "-") return inputText(readFileSync(file));
  return world.inIsTerminal ? readHidden(prompt, world) : world.readInput(INPUT_BYTES_MAX);
}

/** Reads one line from the terminal without echo. */
async function readHidden(prompt: string, world: World): Promise<string> {
  const { keys, giveBack } = world.forwardKeys(() => {});
  world.err(prompt);
  const decoder = new TextDecoder();
  let typed = "";
  try {
    for await (const bytes of keys) {
      typed += decoder.decode(bytes, { stream: true });
      if (typed.includes(CTRL_C) || typed.includes(CTRL_D)) break;
      const end = typed.search(/[\r\n]/);
      if (end >= 0) return withoutErased(typed.slice(0, end));
    }
    throw new Interrupted("nothing was changed");
  } finally {
    giveBack();
    world.err("\n");
  }
}

function withoutErased(line: string): string {
  const kept: string[] = [];
  for (const key of line.slice(line.lastIndexOf(CTRL_U) + 1)) {
    if (key === "\x7f" || key === "\b") kept.pop();
    else kept.push(key);
  }
  return kept.join("");
}

const [CTRL_C, CTRL_D, CTRL_U] = ["\x03", "\x04", "\x15"];
