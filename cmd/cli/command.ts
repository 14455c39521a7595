import {
  type ArgsDef,
  type CommandDef,
  defineCommand,
  type Resolvable,
  type SubCommandsDef,
} from "citty";
import type { OperationName } from "../../engine/model/operations.ts";
import { type Args, type Flags, GLOBAL_ARGS, type NoFlags } from "./args.ts";
import type { World } from "./world.ts";

/** A command or a group of commands. */
export type CommandNode = CommandDef;

export type SubCommands = SubCommandsDef;

export type Positionals<Name extends string = string> = {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** Flags that can be given instead of the positional arguments. */
  readonly orFlags?: readonly Name[];
};

/** A command returns its exit code. One that can only succeed or throw returns nothing. */
export type Ending = Promise<number> | Promise<void>;

export type CommandOptions<D = Flags> = {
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
  /** The flags, from which the type of the values for `run` follows. */
  readonly args?: D;
  readonly positionals?: Positionals<NoInfer<keyof D & string>>;
  /** Short flags that mean a boolean flag unless an address follows: `-a` is `--all` in `nl ps`. */
  readonly alone?: Readonly<Record<string, NoInfer<keyof D & string>>>;
  /** Flags of other tools that this command rejects, each with a hint. `--` is `ID -- CMD`. */
  readonly foreign?: Readonly<Record<string, string>>;
  /** Words after `--` (or after the first positional) are a command to run. */
  readonly takesCommand?: boolean;
  /** The command acts on this machine or selects its own cluster, so contexts do not apply. */
  readonly ignoresContext?: boolean;
  readonly run: (args: Args<NoInfer<D>>, world: World) => Ending;
};

/** The parts of a declaration that citty has no field for. */
export type Strictness = Required<
  Pick<CommandOptions, "examples" | "alone" | "foreign" | "takesCommand" | "ignoresContext">
> & {
  readonly positionals: Positionals;
};

export type NlCommand<D = NoFlags> = Omit<CommandDef, "args"> & {
  readonly args: Flags;
  readonly operation: CommandOptions["operation"];
  readonly strict: Strictness;
  start(args: Args<D>, world: World): Promise<number>;
};

const NO_POSITIONALS: Positionals = { name: "", min: 0, max: 0 };

/** Defines a citty command that accepts the global flags as well as its own. */
export function command<D extends Flags = NoFlags>(options: CommandOptions<D>): NlCommand<D> {
  const args: Flags = { ...options.args, ...GLOBAL_ARGS };
  const definition = defineCommand<ArgsDef>({
    meta: { name: options.name, description: options.summary },
    args,
  });
  const strict: Strictness = {
    examples: options.examples,
    alone: options.alone ?? {},
    foreign: options.foreign ?? {},
    positionals: options.positionals ?? NO_POSITIONALS,
    takesCommand: options.takesCommand ?? false,
    ignoresContext: options.ignoresContext ?? false,
  };
  const start = async (given: Args<D>, world: World) => (await options.run(given, world)) ?? 0;
  return { ...definition, args, operation: options.operation, strict, start };
}

export const isLeaf = (definition: CommandDef): definition is NlCommand => "strict" in definition;

/** Loads one of citty's lazy values, such as a subcommand. */
export async function resolve<T>(value: Resolvable<T>): Promise<T> {
  return typeof value === "function" ? (value as () => T | Promise<T>)() : value;
}

/** An entry of the tree that help and completion omit. Completion knows that without loading it. */
export function hidden(load: () => CommandDef | Promise<CommandDef>): () => Promise<CommandDef> {
  const entry = async (): Promise<CommandDef> => {
    const loaded = await load();
    return { ...loaded, meta: { ...(await resolve(loaded.meta)), hidden: true } };
  };
  return Object.assign(entry, { isHidden: true });
}

export const isHidden = (entry: Resolvable<CommandDef>): boolean => "isHidden" in entry;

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
