import { existsSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import {
  contentFiles,
  isCopied,
  isMailSetting,
  MAIL_PASSWORD,
  type SettingContents,
} from "../../../engine/model/node/shared-settings.ts";
import { type GivenSettings, isGivenSettings } from "../../../engine/model/wire/backup-manifest.ts";
import { replaceFile } from "../../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { connectAsNode } from "../../agent/drain-on-exit.ts";
import { inheritedFile } from "../../agent/settings/inherited-settings.ts";
import { SETTINGS } from "../../agent/settings/settings.ts";
import { asFailure, NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { NodeFlags, Replies, Requests } from "./messages.ts";

/**
 * The host's part of copying the settings of another server (ADR-0124).
 *
 * Invariants: values travel only between the two servers, and are stored only in private files.
 * If the source cannot be read, or the copy conflicts with the server's own settings, the files stay
 * as they are. What is stored is valid by itself.
 *
 * Example: n1 has `notify-host`, and a `notify-command` whose program this machine lacks. The file
 * gets `notify-host`, and the reply warns of the command without quoting it.
 */

type Source = {
  readonly settings: GivenSettings;
  readonly contents: SettingContents;
  readonly mailPassword?: string | undefined;
};

type Heir = {
  readonly directory: string;
  /** The saved ones, and those of this command. One with an empty value is not copied either. */
  readonly flags: NodeFlags;
  /** Throws if the server would not start with its present files. */
  readonly check: () => Promise<void>;
};

const PASSWORD_FILE = "inherited-smtp-password";
const TIMEOUT_MILLIS = 15_000;
const INTERPRETER = /(?:^|\/)(?:(?:ba|da|z)?sh|python[\d.]*|perl|ruby|node|bun)$/;

export async function inheritSettings(
  { address }: Requests["inherit"],
  heir: Heir,
): Promise<Replies["inherited"]> {
  const source = await (address === null
    ? storedSettings(heir.directory)
    : fetchSettings(heir.directory, address)
  ).catch(asFailure);
  return source instanceof NlFailure ? notCopied(source.message) : storeSettings(source, heir);
}

export async function storeSettings(
  source: Source,
  { directory, flags, check }: Heir,
): Promise<Replies["inherited"]> {
  const { names, warnings } = chooseSettings(source, flags);
  const passwordFile = join(directory, PASSWORD_FILE);
  const isUnreadable = MAIL_PASSWORD in source.settings && source.mailPassword === undefined;
  if (isUnreadable && existsSync(passwordFile))
    return notCopied("the mail password is unavailable");
  const values: GivenSettings = { ...source.settings, [MAIL_PASSWORD]: passwordFile };
  // JSON is valid YAML.
  const text = `${JSON.stringify(values, [...names], 2)}\n`;
  const removed = Object.keys(flags).filter((name) => String(flags[name]) === "");
  const contents = { ...source.contents, ...Object.fromEntries(removed.map((name) => [name, ""])) };
  const files = new Map([
    [passwordFile, (names.includes(MAIL_PASSWORD) ? source.mailPassword : null) ?? null],
    [inheritedFile(directory), names.length === 0 ? null : text],
    // A node reads each of these from a file of its own.
    ...contentFiles(contents).map(([file, content]) => [join(directory, file), content] as const),
  ]);
  const before = new Map(files.keys().map((path) => [path, tryReadFile(path)]));
  const isChanged = update(files);
  try {
    await check();
  } catch (error) {
    update(before);
    if (!(error instanceof UsageError)) throw error;
    return notCopied(`with its own settings, ${error.message}`);
  }
  return {
    copied: [...names, ...Object.keys(contents).filter((name) => contents[name])],
    warnings: [...warnings, ...overrideWarnings(names, source, flags)],
    isChanged,
  };
}

/** Without these, the user would copy the settings again and again, and they would still differ. */
const overrideWarnings = (
  names: readonly string[],
  { settings }: Source,
  flags: NodeFlags,
): readonly string[] =>
  names
    .filter((name) => name in flags && name !== MAIL_PASSWORD)
    .filter((name) => String(flags[name]) !== String(settings[name]))
    .map((name) => `its own --${name} overrides the copy; to remove it, run this with --${name}=`);

const notCopied = (reason: string): Replies["inherited"] => ({
  copied: [],
  warnings: [`no settings were copied (${reason}); fix that, and repeat this command`],
  isChanged: false,
});

async function fetchSettings(directory: string, rpcAddress: string): Promise<Source> {
  const client = await connectAsNode({ directory, rpcAddress }, { bindHost: null })(TIMEOUT_MILLIS);
  try {
    const { json, ...rest } = orFail(await client.readSettings());
    return { settings: parseSettings(json), ...rest };
  } finally {
    client.close();
  }
}

async function storedSettings(directory: string): Promise<Source> {
  const file = inheritedFile(directory);
  return {
    settings: existsSync(file) ? parseSettings(tryReadFile(file) ?? "") : {},
    contents: {},
    mailPassword: tryReadFile(join(directory, PASSWORD_FILE)) ?? undefined,
  };
}

function parseSettings(json: string): GivenSettings {
  const settings = tryParseJson(json);
  if (isGivenSettings(settings)) return settings;
  throw nlFailure("wrong_state", "they cannot be read");
}

function chooseSettings(
  { settings, mailPassword }: Source,
  flags: NodeFlags,
): { readonly names: readonly string[]; readonly warnings: readonly string[] } {
  const offered = Object.keys(SETTINGS).filter((name) => isCopied(name) && name in settings);
  const omitted = new Set(offered.filter((name) => String(flags[name]) === ""));
  const warnings: string[] = [];
  const omit = (name: string, warning: string): void => {
    omitted.add(name);
    if (!(name in flags)) warnings.push(warning);
  };
  if ("notify-command" in settings && !hasProgram(String(settings["notify-command"]))) {
    omit(
      "notify-command",
      "notify-command was not copied, because its program is not on this host; install it, and repeat this command",
    );
  }
  if (MAIL_PASSWORD in settings && mailPassword === undefined) {
    omit(
      MAIL_PASSWORD,
      "the mail settings were not copied, because their server cannot read its password file; fix that, and repeat this command",
    );
  }
  const lacksMail = [...omitted].some(isMailSetting);
  const names = offered.filter((name) => (isMailSetting(name) ? !lacksMail : !omitted.has(name)));
  return { names, warnings };
}

/** Finds the first program of a shell line, and an interpreter's script, without running the line. */
function hasProgram(line: string): boolean {
  const words = (line.match(/(?:"[^"]*"|'[^']*'|[^\s"';|&<>(])+/g) ?? []).map((word) =>
    word.replaceAll(/["']/g, "").replace(/^(?:~|\$HOME|\$\{HOME\})(?=\/)/, homedir),
  );
  const [program = "", script = "-"] = words.filter((word) => !/^(?:\w+=|exec$|env$)/.test(word));
  if (INTERPRETER.test(program) && !script.startsWith("-") && !existsSync(script)) return false;
  if (program.includes("/")) return Bun.which(program) !== null;
  // The shell also knows its keywords and built-in commands.
  return Bun.spawnSync(["sh", "-c", 'command -v -- "$0"', program]).success;
}

/** Null deletes a file. Returns whether any has changed. */
function update(files: ReadonlyMap<string, string | null>): boolean {
  const changed = [...files].filter(([path, text]) => tryReadFile(path) !== text);
  for (const [path, text] of changed) {
    if (text === null) rmSync(path);
    else replaceFile(path, text);
  }
  return changed.length > 0;
}
