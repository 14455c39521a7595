import { GLOBAL_ARGS, valueFlag } from "../cli/args.ts";
import { type CommandNode, command, type NlCommand, resolve } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { isForPeople, outputFormat, printRows } from "../print/print.ts";
import { TOPICS } from "./topics.ts";

type Line = {
  /** What to type after `nl help`: a page of the manual or a command. */
  readonly page: string;
  readonly heading: string;
  readonly line: string;
};

/** `nl help --search WORD`, over the manual and the commands below `root`. */
export const searchCommand = (root: CommandNode): NlCommand =>
  command({
    name: "help",
    summary: "Search the manual, command summaries and flags",
    operation: "local",
    examples: ["nl help --search webhook", "nl help --search 'exit code'"],
    args: {
      search: valueFlag("WORD", "Text to find, in any case"),
    },
    ignoresContext: true,
    async run(args, world) {
      const text = (args.search ?? "").trim().replace(/\s+/g, " ");
      if (text === "") throw new UsageError("--search needs a word", "nl help --search webhook");
      const matches = await searchHelp(root, text);
      if (matches.length === 0) {
        const message = `no manual page, command or flag mentions "${text}"`;
        throw nlFailure("not_found", message, "list commands and pages: nl help");
      }
      if (isForPeople(outputFormat(args))) {
        world.out(formatMatches(matches, (line) => asTyped(line, world.env)));
      } else {
        const printing = { columns: [], data: (one: Line) => one, name: (one: Line) => one.page };
        printRows(matches, printing, { args, world });
      }
    },
  });

/** The lines that contain `text`, ignoring case. Pages with the text in their title come first. */
async function searchHelp(root: CommandNode, text: string): Promise<readonly Line[]> {
  const wanted = text.toLowerCase();
  const pages = await Promise.all(
    [...TOPICS].map(async ([name, load]) => pageLines(name, await load(root))),
  );
  const isAbout = ([title]: readonly Line[]): boolean =>
    `${title?.page} ${title?.line}`.toLowerCase().includes(wanted);
  const manual = pages.toSorted((a, b) => Number(isAbout(b)) - Number(isAbout(a))).flat();
  return [
    ...manual.filter(({ line }, at) => startsIn(line, manual[at + 1]?.line ?? "", wanted)),
    ...(await commandLines(root, [])).filter(({ line }) => line.toLowerCase().includes(wanted)),
  ];
}

/** Paragraphs are wrapped, so a phrase can continue on the next line. */
function startsIn(line: string, next: string, wanted: string): boolean {
  const at = `${line} ${next}`.toLowerCase().indexOf(wanted);
  return at >= 0 && at < line.length;
}

function pageLines(page: string, markdown: string): readonly Line[] {
  const lines: Line[] = [];
  let heading = "";
  let isCode = false;
  for (const source of markdown.split("\n")) {
    if (source.startsWith("```")) isCode = !isCode;
    else if (!isCode && /^#+ /.test(source)) {
      heading = source.replace(/^#+ /, "");
      lines.push({ page, heading, line: heading });
    } else if (!/^[|-]*$/.test(source)) {
      lines.push({ page, heading, line: source.replace(/^\| | \|$/g, "").trim() });
    }
  }
  return lines;
}

async function commandLines(definition: CommandNode, path: readonly string[]): Promise<Line[]> {
  const { description = "", hidden } = await resolve(definition.meta ?? {});
  if (hidden === true) return [];
  const page = path.join(" ");
  // Every command has the global flags: they are listed once, for `nl status`.
  const flags = Object.entries(await resolve(definition.args ?? {})).filter(
    ([name]) => page === "status" || !Object.hasOwn(GLOBAL_ARGS, name),
  );
  const lines = flags.map(([name, flag]) => ({
    page,
    heading: Object.hasOwn(GLOBAL_ARGS, name) ? "Global flags" : "Flags",
    line: `--${name}  ${flag.description ?? ""}`,
  }));
  if (page !== "") lines.unshift({ page, heading: "Command", line: `nl ${page}  ${description}` });
  for (const [name, child] of Object.entries(await resolve(definition.subCommands ?? {}))) {
    lines.push(...(await commandLines(await resolve<CommandNode>(child), [...path, name])));
  }
  return lines;
}

/** Groups the matches under the command that shows them and their heading. */
function formatMatches(matches: readonly Line[], typed: (line: string) => string): string {
  const groups = Map.groupBy(
    matches,
    ({ page, heading }) => `${typed(`nl help ${page}`)}: ${heading}`,
  );
  return [...groups]
    .map(([title, lines]) => {
      const body = lines.filter(({ heading, line }) => line !== heading);
      return [title, ...body.map(({ line }) => `  ${line}`), ""].join("\n");
    })
    .join("\n");
}
