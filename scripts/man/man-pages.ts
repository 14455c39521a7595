import { type Flag, GLOBAL_ARGS } from "../../cmd/cli/args.ts";
import { isLeaf, type NlCommand } from "../../cmd/cli/command.ts";
import { groupFlags } from "../../cmd/cli/flag-groups.ts";
import { describeFlag, usageLine } from "../../cmd/cli/render-help.ts";
import { GUIDE, REFERENCE } from "../../cmd/help/topics.ts";
import { tree } from "../../cmd/tree.ts";
import { assert } from "../../engine/lib/assert.ts";
import { blocksOf } from "../../engine/lib/text/markdown.ts";
import { version } from "../../package.json";
import { listCommands, type TreeEntry } from "../../tests/surface/command-tree.ts";
import { blockToRoff, definition, example, heading, literal } from "./roff.ts";

type Title = { readonly name: string; readonly section: 1 | 7; readonly summary: string };
type Page = Title & { readonly body: readonly string[] };

/**
 * The roff source of each page by its path: commands in section 1, and the manual in section 7. The
 * index is nl(7), because nl(1) belongs to coreutils.
 */
export async function manPages(): Promise<ReadonlyMap<string, string>> {
  const all = await listCommands();
  const hidden = all.filter(({ isHidden }) => isHidden);
  const commands = all
    .slice(1)
    .filter(({ path }) => !hidden.some((one) => `${path} `.startsWith(`${one.path} `)));
  const pagesOf = (part: typeof GUIDE) =>
    Promise.all([...part].map(async ([name, load]) => topicPage(name, await load(tree))));
  const manual = { Guide: await pagesOf(GUIDE), Reference: await pagesOf(REFERENCE) };
  const pages = [
    indexPage(commands, manual),
    ...commands.map((entry) => commandPage(entry, commands)),
    ...Object.values(manual).flat(),
  ];
  return new Map(
    pages.map((page) => [`man${page.section}/${page.name}.${page.section}`, render(page)]),
  );
}

function topicPage(name: string, markdown: string): Page {
  const [title, ...blocks] = blocksOf(markdown);
  assert(title?.kind === "heading", "a page of the manual starts with its title");
  const opening = blocks[0]?.kind === "heading" ? [] : [heading("Description")];
  const body = [...opening, ...blocks.map(blockToRoff)];
  return { name: `nl-${name}`, section: 7, summary: title.text.replaceAll("`", ""), body };
}

const indexPage = (
  commands: readonly TreeEntry[],
  manual: Readonly<Record<string, readonly Title[]>>,
): Page => ({
  name: "nl",
  section: 7,
  summary: "A terminal-first distributed job scheduler",
  body: [
    ...groupBody("nl", commands),
    ...flagList("Global flags", Object.entries(GLOBAL_ARGS)),
    ...Object.entries(manual).flatMap(([part, pages]) => [heading(part), ...pages.map(reference)]),
  ],
});

const commandPage = (entry: TreeEntry, commands: readonly TreeEntry[]): Page => ({
  ...titleOf(entry),
  body: isLeaf(entry.definition)
    ? leafBody(entry.path, entry.definition)
    : groupBody(entry.path, commands),
});

function leafBody(path: string, leaf: NlCommand): readonly string[] {
  const { examples } = leaf.strict;
  return [
    heading("Synopsis"),
    literal(usageLine(leaf, [path])),
    ...[...groupFlags(leaf.args)].flatMap(([title, flags]) => flagList(title, flags)),
    ...(examples.length === 0 ? [] : [heading("Examples"), example(examples.join("\n"))]),
  ];
}

function groupBody(path: string, commands: readonly TreeEntry[]): readonly string[] {
  const children = commands.filter((entry) => entry.path.replace(/ \S+$/, "") === path);
  return [
    heading("Synopsis"),
    literal(`${path} COMMAND [flags]`),
    heading("Commands"),
    ...children.map(titleOf).map(reference),
  ];
}

const flagList = (
  title: string,
  flags: readonly (readonly [string, Flag])[],
): readonly string[] => [
  heading(title),
  ...flags.map((flag) => {
    const [spelling, description] = describeFlag(...flag);
    return definition(spelling.trim(), description);
  }),
];

const titleOf = ({ path, summary }: TreeEntry): Title => ({
  name: path.replaceAll(" ", "-"),
  section: 1,
  summary,
});

const reference = ({ name, section, summary }: Title): string =>
  definition(`${name}(${section})`, summary);

const render = ({ name, section, summary, body }: Page): string =>
  [
    `.TH ${literal(name.toUpperCase())} ${section} "" "nl ${version}" "nl manual"`,
    // Hyphenation and justification would distort flags and paths. groff restores both from these.
    ".nr HY 0\n.nh\n.ds AD l\n.ad l",
    heading("Name"),
    literal(`${name} - ${summary}`),
    ...body,
    heading("See also"),
    name === "nl"
      ? definition("nl(1)", "The program of coreutils that numbers lines")
      : definition("nl(7)", "All commands, the global flags and the manual"),
    "",
  ].join("\n");
