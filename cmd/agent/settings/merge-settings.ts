import { existsSync } from "node:fs";
import { assert } from "../../../engine/lib/assert.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { nearest } from "../../../engine/lib/text/nearest.ts";
import type { FlagValue } from "../../cli/args.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { inputName } from "../../jobs/submit/locate-error.ts";
import { parseDocument, readText } from "../../jobs/submit/spec-file.ts";
import { applicableSettings, inheritedFile } from "./inherited-settings.ts";
import { readSetting } from "./read-node-config.ts";
import { envVariableName, SETTINGS, type SettingValues, settingValue } from "./settings.ts";

/** A setting's value and its source. */
export type GivenSetting = {
  readonly name: string;
  readonly value: FlagValue;
  /** Such as `--slots`, `NL_SLOTS` or `node.yaml, line 3`. */
  readonly origin: string;
  /** The setting's name in that source. */
  readonly called: string;
};

export type MergedSettings<A = SettingValues> = {
  /**
   * All flags, including those that are not settings, plus values from the environment and file.
   */
  readonly args: A & SettingValues;
  readonly givenSettings: ReadonlyMap<string, GivenSetting>;
  readonly errors: readonly SettingError[];
};

/** A validation error; `sentence` includes its location. */
export type SettingError = { readonly sentence: string; readonly hint: string };

/**
 * The order of precedence is: flags, the environment, the file, and inherited settings. A command
 * that needs only some settings lists their `names`.
 */
export async function mergeSettings<A extends SettingValues>(
  args: A,
  world: World,
  names: readonly string[] = Object.keys(SETTINGS),
): Promise<MergedSettings<A>> {
  const flags = settingsFromFlags(args);
  const variables = settingsFromEnv(world.env);
  const file = args.config ?? world.env["NL_CONFIG"] ?? "";
  const { fields, errors } = file === "" ? NO_FILE : await readSettingsFile(file, world);
  const own = [...flags, ...variables, ...fields].filter(({ name }) => names.includes(name));
  const inherited = await readInherited(own, world);
  const all = [...own, ...applicableSettings(inherited.fields, own)];
  const givenSettings = new Map(all.toReversed().map((given) => [given.name, given]));
  return {
    args: {
      ...args,
      ...Object.fromEntries([...givenSettings].map(([name, { value }]) => [name, value])),
    },
    givenSettings,
    errors: [...all.flatMap(settingErrors), ...errors, ...inherited.errors].toSorted(
      (a, b) => lineIn(a) - lineIn(b),
    ),
  };
}

/** The line of an error in the file. Errors from other sources have line 0 and sort first. */
const lineIn = ({ sentence }: SettingError): number =>
  Number(/, line (\d+): /.exec(sentence)?.[1] ?? 0);

/** Prints all errors, then fails the command. */
export function failOnErrors(errors: readonly SettingError[], world: World): void {
  const [first, ...others] = errors;
  if (first === undefined) return;
  if (others.length === 0) throw new UsageError(first.sentence, first.hint);
  for (const { sentence } of errors) world.err(`${cleanLine(sentence)}\n`);
  throw new UsageError(`${errors.length} settings are invalid`, HINT);
}

const HINT = "for all settings, see: nl help config";

const settingsFromFlags = (args: SettingValues): readonly GivenSetting[] =>
  Object.keys(SETTINGS).flatMap((name) => {
    const value = settingValue(args, name);
    if (value === undefined) return [];
    return [{ name, value, origin: `--${name}`, called: `--${name}` }];
  });

const settingsFromEnv = (env: World["env"]): readonly GivenSetting[] =>
  Object.entries(SETTINGS).flatMap(([name, { repeats, valueHint }]) => {
    const called = envVariableName(name);
    const text = env[called] ?? "";
    if (text === "") return [];
    const single = valueHint === undefined ? (SWITCHES[text.toLowerCase()] ?? text) : text;
    return [{ name, value: repeats ? text.split(",") : single, origin: called, called }];
  });

const SWITCHES: Readonly<Record<string, boolean>> = {
  "1": true,
  true: true,
  yes: true,
  on: true,
  "0": false,
  false: false,
  no: false,
  off: false,
};

type FileFields = {
  readonly fields: readonly GivenSetting[];
  readonly errors: readonly SettingError[];
};
const NO_FILE: FileFields = { fields: [], errors: [] };

async function readInherited(own: readonly GivenSetting[], world: World): Promise<FileFields> {
  const directory = own.find(({ name }) => name === "dir")?.value;
  const file = typeof directory === "string" ? inheritedFile(directory) : null;
  return file !== null && existsSync(file) ? readSettingsFile(file, world) : NO_FILE;
}

async function readSettingsFile(file: string, world: World): Promise<FileFields> {
  const text = await readText(file, world);
  const { value, written, lineOf } = await parseDocument(
    text.trim() ? text : "{}",
    inputName(file),
  );
  // Every line of the file may be commented out.
  if (value === null) return NO_FILE;
  if (typeof value !== "object" || Array.isArray(value)) {
    const sentence = `${file}: expected one setting per line, such as "slots: 4"`;
    return { fields: [], errors: [{ sentence, hint: HINT }] };
  }
  const fields: GivenSetting[] = [];
  const errors: SettingError[] = [];
  for (const [name, content] of Object.entries(value)) {
    const line = lineOf([name]);
    const origin = line === 0 ? file : `${file}, line ${line}`;
    const found = filled(
      name,
      read(name, content, (path) => written([name, ...path])),
      world.env,
    );
    if ("error" in found) errors.push({ sentence: `${origin}: ${found.error}`, hint: HINT });
    else fields.push({ name, value: found.value, origin, called: name });
  }
  return { fields, errors };
}

type Written = (path: readonly string[]) => string | null;
type Read = { readonly value: FlagValue } | { readonly error: string };

const VARIABLE = /\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}/g;
/** This setting is a shell command, so its variables are left for the shell to expand. */
const SHELL_LINE = "notify-command";

/** Expands `${NAME}` and `${NAME:-default}`. */
function filled(name: string, found: Read, env: World["env"]): Read {
  if ("error" in found || typeof found.value === "boolean" || name === SHELL_LINE) return found;
  const unset: string[] = [];
  const fill = (text: string): string =>
    text.replaceAll(VARIABLE, (_, variable: string, otherwise?: string) => {
      const value = env[variable] || otherwise;
      if (value === undefined) unset.push(variable);
      return value ?? "";
    });
  const value = typeof found.value === "string" ? fill(found.value) : found.value.map(fill);
  return unset.length === 0 ? { value } : { error: `${name}: ${unset[0]} is not set` };
}

/** Converts a file value to its command-line form; `08` and `1.10` keep their spelling. */
function read(name: string, content: unknown, written: Written): Read {
  const setting = Object.hasOwn(SETTINGS, name) ? SETTINGS[name] : undefined;
  if (setting === undefined) {
    const meant = nearest(name, Object.keys(SETTINGS));
    return { error: `unknown setting ${name}${meant === null ? "" : `: did you mean ${meant}?`}` };
  }
  if (setting.valueHint === undefined) {
    return typeof content === "boolean"
      ? { value: content }
      : { error: `${name} must be true or false` };
  }
  const isJson = setting.valueHint === "JSON" && typeof content === "object";
  return isJson ? { value: JSON.stringify(content) } : readTexts(name, content, written);
}

function readTexts(name: string, content: unknown, written: Written): Read {
  const repeats = SETTINGS[name]?.repeats === true;
  // A LIST setting is comma-separated on the command line.
  const isList = repeats || SETTINGS[name]?.valueHint === "LIST";
  if (Array.isArray(content) && !isList) return { error: `${name} takes one value` };
  const texts = valueTexts(content, written);
  if (texts.includes(null)) return { error: `${name} needs a value` };
  const values = texts.filter((text) => text !== null);
  return { value: repeats ? values : values.join() };
}

/** An item is null if it is not a scalar. */
function valueTexts(content: unknown, written: Written): readonly (string | null)[] {
  const isList = Array.isArray(content);
  const items: readonly unknown[] = isList ? content : [content];
  return items.map((item, at) => {
    if (typeof item === "string") return item;
    if (item === null || typeof item === "object") return null;
    return written(isList ? [`${at}`] : []) ?? String(item);
  });
}

/** Validates each value with the setting's reader, and words the errors for the value's source. */
function settingErrors({ name, value, origin, called }: GivenSetting): readonly SettingError[] {
  const setting = SETTINGS[name];
  assert(setting !== undefined, "only known settings are merged");
  if (setting.valueHint === undefined && typeof value !== "boolean") {
    return [{ sentence: `${origin} must be 1 or 0, not "${String(value)}"`, hint: HINT }];
  }
  const values: readonly FlagValue[] = Array.isArray(value) ? value.map((one) => [one]) : [value];
  return values.flatMap((one) => {
    try {
      readSetting({ ...setting.companions, [name]: one }, setting.field);
      return [];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const { message, hint } = error;
      if (called.startsWith("--")) return [{ sentence: message, hint }];
      const sentence = message.replaceAll(`--${name}`, called);
      return [{ sentence: sentence.includes(origin) ? sentence : `${origin}: ${sentence}`, hint }];
    }
  });
}
