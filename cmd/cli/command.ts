import {
  type ArgsDef,
  type BooleanArgDef,
  type CommandDef,
  defineCommand,
  type Resolvable,
  type StringArgDef,
} from "citty";
import type { OperationName } from "../../engine/model/operations.ts";
import type { Invocation } from "./invocation.ts";
import type { World } from "./world.ts";

export type Positionals = {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** Flags that can be given instead of the positional arguments. */
  readonly orFlags?: readonly string[];
};

/** A command returns its exit code. One that can only succeed or throw returns nothing. */
export type Ending = Promise<number> | Promise<void>;

export type CommandOptions = {
  readonly name: string;
  /** One line that starts with a verb. */
  readonly summary: string;
  /**
   * The API operation whose roles decide who may use the command, for `nl help roles`. A command
   * with several modes names one for each, by its flag; `""` is the command without one. `local`:
   * it works on this machine's files and processes, which no role protects.
   */
  readonly operation: OperationName | Readonly<Record<string, OperationName>> | "local";
  readonly examples: readonly string[];
  readonly args?: ArgsDef;
  /** Flags of `args` that may be given more than once. */
  readonly repeat?: readonly string[];
  /** Flags for which `--flag=` removes a saved value. */
  readonly removable?: readonly string[];
  readonly positionals?: Positionals;
  /** Short flags that mean a boolean flag unless an address follows: `-a` is `--all` in `nl ps`. */
  readonly alone?: Readonly<Record<string, string>>;
  /** Flags of other tools that this command rejects, each with a hint. `--` is `ID -- CMD`. */
  readonly foreign?: Readonly<Record<string, string>>;
  /** Words after `--` (or after the first positional) are a command to run. */
  readonly takesCommand?: boolean;
  readonly hidden?: boolean;
  /** The command acts on this machine or selects its own cluster, so contexts do not apply. */
  readonly ignoresContext?: boolean;
  readonly run: (invocation: Invocation, world: World) => Ending;
};

/** The parts of a declaration that citty has no field for. */
export type Strictness = Required<
  Pick<
    CommandOptions,
    "examples" | "repeat" | "removable" | "alone" | "foreign" | "takesCommand" | "ignoresContext"
  >
> & {
  readonly positionals: Positionals;
};

export type NlCommand = CommandDef & {
  readonly args: ArgsDef;
  readonly operation: CommandOptions["operation"];
  readonly strict: Strictness;
  readonly start: (invocation: Invocation, world: World) => Promise<number>;
};

const NO_POSITIONALS: Positionals = { name: "", min: 0, max: 0 };

/** Defines a citty command that accepts the global flags as well as its own. */
export function command(options: CommandOptions): NlCommand {
  const args: ArgsDef = { ...options.args, ...GLOBAL_ARGS };
  const definition = defineCommand({
    meta: { name: options.name, description: options.summary, hidden: options.hidden ?? false },
    args,
  });
  const strict: Strictness = {
    examples: options.examples,
    repeat: options.repeat ?? [],
    removable: options.removable ?? [],
    alone: options.alone ?? {},
    foreign: options.foreign ?? {},
    positionals: options.positionals ?? NO_POSITIONALS,
    takesCommand: options.takesCommand ?? false,
    ignoresContext: options.ignoresContext ?? false,
  };
  const start: NlCommand["start"] = async (invocation, world) =>
    (await options.run(invocation, world)) ?? 0;
  return { ...definition, args, operation: options.operation, strict, start };
}

export const isLeaf = (definition: CommandDef): definition is NlCommand => "strict" in definition;

/** Loads one of citty's lazy values, such as a subcommand. */
export async function resolve<T>(value: Resolvable<T>): Promise<T> {
  return typeof value === "function" ? (value as () => T | Promise<T>)() : value;
}

/** Other names for the subcommands of a group. */
export type Synonyms = {
  /** Accepted names: alias → subcommand. */
  readonly aliases?: Readonly<Record<string, string>>;
  /** Rejected names that get a suggestion: word → what to type instead. */
  readonly guesses?: Readonly<Record<string, string>>;
  /** Rejected names that no single command replaces: word → the whole hint. */
  readonly hints?: Readonly<Record<string, string>>;
};

export type NlGroup = CommandDef & { readonly words: Synonyms };

/** Defines a command that only has subcommands. */
export const group = (definition: CommandDef, words: Synonyms = {}): NlGroup => ({
  ...defineCommand(definition),
  words,
});

export const commandSynonyms = (definition: CommandDef): Synonyms =>
  "words" in definition ? (definition as NlGroup).words : {};

/** A flag that takes a value, which help shows as `valueHint`. `alias` is its one-letter form. */
export function valueFlag(valueHint: string, description: string, alias?: string): StringArgDef {
  return { type: "string", ...(alias && { alias: [alias] }), valueHint, description };
}

/** A flag without a value. */
export function switchFlag(description: string, alias?: string): BooleanArgDef {
  return { type: "boolean", ...(alias && { alias: [alias] }), description };
}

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
  color: {
    type: "boolean",
    negativeDescription: "Disable colour (env NO_COLOR)",
    description: "Use colour",
  },
  yes: switchFlag("Answer yes to all prompts", "y"),
  help: switchFlag("Show this help", "h"),
} as const satisfies ArgsDef;
