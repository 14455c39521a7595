import type { CommandDef } from "citty";
import { GUIDE, SUBJECTS } from "../help/topics.ts";
import { type Flag, GLOBAL_ARGS } from "./args.ts";
import { commandSynonyms, isLeaf, type NlCommand, resolve } from "./command.ts";
import { groupFlags } from "./flag-groups.ts";
import { FIRST_COMMANDS, SECTIONS } from "./help-sections.ts";

type HelpOptions = {
  readonly path: readonly string[];
  readonly columns: number;
  /** List every flag and example. For the root command, list every command and page. */
  readonly isComplete?: boolean | undefined;
  /** Replaces `nl` in a line with the name that the program was started by. */
  readonly asTyped: (line: string) => string;
};

/** Renders `--help`: the summary, then examples and flags, or the subcommands of a group. */
export async function renderHelp(command: CommandDef, options: HelpOptions): Promise<string> {
  const meta = await resolve(command.meta ?? {});
  const lines = [...wrap(meta.description ?? "", options.columns), ""];
  if (isLeaf(command)) lines.push(...leafHelp(command, options));
  else if (options.path.length === 1 && !options.isComplete) lines.push(...briefHelp(options));
  else lines.push(...(await groupHelp(command, options)));
  return `${lines.join("\n").trimEnd()}\n`;
}

export function usageLine(command: NlCommand, path: readonly string[]): string {
  const { positionals, takesCommand } = command.strict;
  const words = [...path, "[flags]"];
  if (positionals.max > 0) {
    // A name with spaces already lists every argument.
    const many = positionals.max > 1 && !positionals.name.includes(" ") ? "..." : "";
    words.push(positionals.min > 0 ? `${positionals.name}${many}` : `[${positionals.name}${many}]`);
  }
  if (takesCommand) words.push("[-- CMD...]");
  return words.join(" ");
}

function leafHelp(command: NlCommand, options: HelpOptions): readonly string[] {
  const all = [...groupFlags(command.args)];
  const isBrief = all.length > 1 && !options.isComplete;
  const groups = isBrief ? all.slice(0, 1) : all;
  const examples = command.strict.examples.slice(0, isBrief ? BRIEF_EXAMPLES_MAX : undefined);
  const omitted = all.slice(groups.length).map(([title]) => title);
  const more = `${options.path.join(" ")} --help --all also lists: ${omitted.join(", ")}`;
  return [
    "Usage",
    options.asTyped(`  ${usageLine(command, options.path)}`),
    "",
    ...(examples.length > 0
      ? ["Examples", ...examples.map((line) => options.asTyped(`  ${line}`)), ""]
      : []),
    ...groups.flatMap(([title, flags]) => [title, ...flagLines(flags, options), ""]),
    ...(isBrief ? wrap(options.asTyped(more), options.columns) : []),
    options.asTyped("Global flags: -o FORMAT, -q, -y, --context NAME and others; see nl help"),
  ];
}

function briefHelp({ columns, asTyped }: HelpOptions): readonly string[] {
  const groups = Object.entries(FIRST_COMMANDS).flatMap(([title, commands]) => [
    title,
    ...Object.entries(commands).flatMap(([name, text]) =>
      row(name, asTyped(text), { left: NAME_COLUMNS, columns }),
    ),
  ]);
  return [
    asTyped("Usage: nl COMMAND [flags]"),
    "",
    ...groups,
    "",
    asTyped("First steps: nl help getting-started"),
    asTyped("A command's flags: nl COMMAND --help"),
    asTyped("All commands and the manual: nl help"),
  ];
}

const BRIEF_EXAMPLES_MAX = 6;
const FLAG_COLUMNS = 30;
const NAME_COLUMNS = 18;

function flagLines(
  args: readonly (readonly [string, Flag])[],
  { columns }: HelpOptions,
): readonly string[] {
  return args.flatMap((flag) => row(...describeFlag(...flag), { left: FLAG_COLUMNS, columns }));
}

/** A flag's spellings with its value, and its description. */
export function describeFlag(name: string, definition: Flag): readonly [string, string] {
  const aliases = definition.alias ?? [];
  const short = aliases.find((alias) => alias.length === 1);
  const hint = definition.type === "boolean" ? "" : ` ${definition.valueHint ?? "VALUE"}`;
  const [written, does] = displayedFlag(name, definition);
  const left = `${short === undefined ? "    " : `-${short}, `}--${written}${hint}`;
  return [left, does];
}

/** A flag that is on by default is shown in its `--no-` form. */
function displayedFlag(name: string, definition: Flag): readonly [string, string] {
  const off = "negativeDescription" in definition ? definition.negativeDescription : undefined;
  return off === undefined ? [name, definition.description] : [`no-${name}`, off];
}

async function groupHelp(command: CommandDef, options: HelpOptions): Promise<readonly string[]> {
  const { path, columns } = options;
  const { aliases = {} } = commandSynonyms(command);
  const rows = new Map<string, readonly string[]>();
  for (const [name, entry] of Object.entries(await resolve(command.subCommands ?? {}))) {
    const { hidden, description = "" } = await resolve(
      (await resolve<CommandDef>(entry)).meta ?? {},
    );
    if (hidden === true) continue;
    const others = Object.keys(aliases).filter((alias) => aliases[alias] === name);
    const also = others.length === 0 ? "" : ` (also: ${others.join(", ")})`;
    rows.set(name, row(name, `${description}${also}`, { left: NAME_COLUMNS, columns }));
  }
  const isRoot = path.length === 1;
  return [
    "Usage",
    options.asTyped(`  ${path.join(" ")} COMMAND [flags]`),
    "",
    ...(isRoot ? inSections(rows) : ["Commands", ...[...rows.values()].flat(), ""]),
    ...(isRoot ? ["Global flags", ...flagLines(Object.entries(GLOBAL_ARGS), options), ""] : []),
    options.asTyped(`More: ${path.join(" ")} COMMAND --help`),
    ...(isRoot ? await manualLines(command, options) : []),
  ];
}

function inSections(rows: ReadonlyMap<string, readonly string[]>): readonly string[] {
  const listed = Object.values(SECTIONS).flat();
  const others = [...rows.keys()].filter((name) => !listed.includes(name));
  return Object.entries({ ...SECTIONS, "Other commands": others }).flatMap(([title, names]) => [
    title,
    ...names.flatMap((name) => rows.get(name) ?? []),
    "",
  ]);
}

/** The guide with the title of each page, and the names of the reference's pages. */
async function manualLines(
  tree: CommandDef,
  { columns, asTyped }: HelpOptions,
): Promise<readonly string[]> {
  const guide = await Promise.all(
    [...GUIDE].map(async ([name, load], at) => {
      const [title = ""] = (await load(tree)).slice("# ".length).split("\n", 1);
      return row(`${`${at + 1}`.padStart(2)} ${name}`, title, { left: NAME_COLUMNS, columns });
    }),
  );
  return [
    "",
    asTyped("Manual: nl help PAGE, or nl help --search WORD"),
    "",
    "Guide, in reading order",
    ...guide.flat(),
    "",
    "Reference",
    ...Object.entries(SUBJECTS).flatMap(([subject, pages]) =>
      row(subject, pages.map(([name]) => name).join(" "), { left: NAME_COLUMNS, columns }),
    ),
  ];
}

/** Formats a name and its description as two columns, and wraps the description. */
function row(
  name: string,
  text: string,
  { left, columns }: { readonly left: number; readonly columns: number },
): readonly string[] {
  const indent = left + 3;
  const [first = "", ...rest] = wrap(text, Math.max(20, columns - indent));
  const head = `  ${name.padEnd(left)} ${first}`;
  return [head, ...rest.map((line) => `${" ".repeat(indent)}${line}`)];
}

const wrap = (text: string, columns: number): readonly string[] =>
  Bun.wrapAnsi(text, columns).split("\n");
