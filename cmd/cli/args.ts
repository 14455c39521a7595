import type { HELP_GROUPS } from "../../engine/model/job-fields/field.ts";
import type { SETTING_GROUPS } from "../../engine/model/node/setting-row.ts";
import { UsageError } from "./usage-error.ts";

type Range = { readonly min: number; readonly max: number };

/** Where help lists a flag of a command that has many. */
type HelpPosition = {
  readonly helpGroup?: keyof typeof HELP_GROUPS | keyof typeof SETTING_GROUPS | undefined;
  /** The position in that group. Flags without one follow, in the order of their declaration. */
  readonly helpOrder?: number | undefined;
};

type Common = HelpPosition & {
  readonly description: string;
  /** The one-letter form, and other spellings. */
  readonly alias?: string[];
  /** What help shows for the value. */
  readonly valueHint?: string;
  readonly repeats?: true;
  readonly range?: Range;
  /** `--flag=` is accepted, and removes a saved value. */
  readonly removable?: true;
};

export type SwitchFlag = Common & {
  readonly type: "boolean";
  /** For a flag that is on by default, which help shows in its `--no-` form. */
  readonly negativeDescription?: string;
};
export type ValueFlag = Common & { readonly type: "string" };
export type ListFlag = ValueFlag & { readonly repeats: true };
type IntegerFlag = ValueFlag & { readonly range: Range };

export type Flag = SwitchFlag | ValueFlag;

/** Declarations by the name of the flag, without its dashes. */
export type Flags = Readonly<Record<string, Flag>>;

export type NoFlags = Record<never, never>;

/** A value as it is written in a command line, a variable or a file. */
export type FlagValue = string | boolean | readonly string[];

type ValueOf<F> = F extends { readonly type: "boolean" }
  ? boolean
  : F extends { readonly repeats: true }
    ? readonly string[]
    : F extends { readonly range: Range }
      ? number
      : string;

/** The values of declared flags. One that was not given is undefined, and `--no-NAME` is false. */
export type Values<D> = { readonly [Name in keyof D]?: ValueOf<D[Name]> | undefined };

type Words = {
  readonly positionals: readonly string[];
  /** The job's command and its arguments. */
  readonly jobCommand: readonly string[];
};

type GlobalValues = Values<typeof GLOBAL_ARGS>;

/** The parsed and checked arguments of a command that declares the flags `D`. */
export type Args<D = NoFlags> = Values<D> & GlobalValues & Words;

/** How to print a result. */
export type FormatArgs = Pick<GlobalValues, "output" | "quiet">;

/** Which cluster to call, and as whom. */
export type ConnectionArgs = Pick<
  GlobalValues,
  "addr" | "context" | "data" | "ca-cert" | "cert" | "key" | "request-timeout"
> & {
  /** `addr` as a context has supplied it. */
  readonly contextAddresses?: string;
};

/** A flag without a value. `alias` is its one-letter form. */
export function switchFlag(description: string, alias?: string): SwitchFlag {
  return { type: "boolean", ...(alias && { alias: [alias] }), description };
}

/** A flag that takes a value, which help shows as `valueHint`. */
export function valueFlag(valueHint: string, description: string, alias?: string): ValueFlag {
  return { type: "string", ...(alias && { alias: [alias] }), valueHint, description };
}

/** A flag that may be given more than once. */
export function listFlag(valueHint: string, description: string, alias?: string): ListFlag {
  return { ...valueFlag(valueHint, description, alias), repeats: true };
}

/** A flag that takes a whole number. Another value is rejected before the command starts. */
export function integerFlag(description: string, range: Range, alias?: string): IntegerFlag {
  return { ...valueFlag("N", description, alias), range };
}

export const inGroup = <F extends Flag>(
  helpGroup: HelpPosition["helpGroup"],
  flag: F,
  helpOrder?: number,
): F => ({ ...flag, helpGroup, helpOrder });

/** The same flags, for a command that saves their values. */
export const removable = <D extends Flags>(flags: D): D =>
  Object.fromEntries(
    Object.entries(flags).map(([name, flag]) => [name, { ...flag, removable: true }]),
  ) as D;

/** Accepted by every command, before or after its name. */
export const GLOBAL_ARGS = {
  addr: valueFlag("LIST", "Comma-separated node addresses (env NL_ADDR)", "a"),
  context: valueFlag("NAME", "Context to use; see nl context (env NL_CONTEXT)"),
  output: valueFlag("FORMAT", "Format: table, wide, json, jsonl, yaml or name", "o"),
  quiet: switchFlag("Print only ids", "q"),
  data: valueFlag("DIR", "Directory of the local cluster"),
  "ca-cert": valueFlag("FILE", "The cluster's CA certificate"),
  cert: valueFlag("FILE", "Client certificate"),
  key: valueFlag("FILE", "Private key of the client certificate"),
  "request-timeout": valueFlag("TIME", "How long to retry a request (default 60s)"),
  color: { ...switchFlag("Use colour"), negativeDescription: "Disable colour (env NO_COLOR)" },
  yes: switchFlag("Answer yes to all prompts", "y"),
  help: switchFlag("Show this help", "h"),
};

export const flagNames = <D extends object>(flags: D): readonly (keyof D & string)[] =>
  Object.keys(flags) as (keyof D & string)[];

/** The first of these flags that was given. */
export const givenFlag = <A, Name extends keyof A>(
  args: A,
  names: readonly Name[],
): Name | undefined => names.find((name) => args[name] !== undefined);

export const isAnyGiven = <A>(args: A, names: readonly (keyof A)[]): boolean =>
  givenFlag(args, names) !== undefined;

/** The argument of a command that takes exactly one. */
export function firstArgument({ positionals: [first] }: Words): string {
  if (first === undefined) throw new UsageError("missing argument");
  return first;
}

/** The value of a flag without which the command cannot run. */
export function requiredValue(name: string, text: string | undefined, hint: string): string {
  if (text === undefined) throw new UsageError(`--${name} is missing`, hint);
  return text;
}

/** For a number that `integerFlag` cannot declare: it may be a word, or come from a file. */
export function integerValue(
  name: string,
  text: string | undefined,
  { min, max }: Range,
): number | undefined {
  if (text === undefined) return undefined;
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new UsageError(`--${name} must be an integer from ${min} to ${max}, not "${text}"`);
}
