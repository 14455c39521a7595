/** The subset of Markdown that the manual uses, as blocks of plain text. */
export type Block =
  | { readonly kind: "heading"; readonly level: number; readonly text: string }
  | { readonly kind: "paragraph"; readonly text: string }
  | { readonly kind: "list" | "steps"; readonly items: readonly string[] }
  | { readonly kind: "code"; readonly text: string }
  | { readonly kind: "table"; readonly rows: readonly (readonly string[])[] };

/** A block with its text as written, including the blank lines after it. */
export type SourceBlock = { readonly block: Block; readonly source: string };

export const blocksOf = (markdown: string): readonly Block[] =>
  parseMarkdown(markdown).map(({ block }) => block);

export function parseMarkdown(markdown: string): readonly SourceBlock[] {
  // Odd-numbered parts are fenced code.
  return markdown.split(/(^```\w*\n.*?^```$\n*)/ms).flatMap((part, at) => {
    const sources = at % 2 === 1 ? [part] : part.split(/(?<=\n\n)(?!\n)/);
    return sources.flatMap((source) => blockOf(source).map((block) => ({ block, source })));
  });
}

function blockOf(text: string): readonly Block[] {
  const block = text.replace(/^\n+|\s+$/g, "");
  if (block === "") return [];
  if (block.startsWith("```")) {
    return [{ kind: "code", text: block.split("\n").slice(1, -1).join("\n").trimEnd() }];
  }
  const [, marks = "", title = ""] = /^(#{1,3}) (.*)$/.exec(block) ?? [];
  if (marks !== "") return [{ kind: "heading", level: marks.length, text: title }];
  if (block.startsWith("|")) return [{ kind: "table", rows: rowsOf(block) }];
  if (block.startsWith("- ")) {
    return [{ kind: "list", items: block.slice(2).split(/\n- /).map(joined) }];
  }
  if (block.startsWith("1. ")) {
    const items = block.slice(3).split(/\n\d+\. /);
    return [{ kind: "steps", items: items.map(joined) }];
  }
  if (block.startsWith("    ")) return [{ kind: "code", text: block.replace(/^ {4}/gm, "") }];
  return [{ kind: "paragraph", text: joined(block) }];
}

const joined = (text: string): string => text.replace(/\s*\n\s*/g, " ");

const rowsOf = (block: string): readonly (readonly string[])[] =>
  block
    .split("\n")
    .filter((line) => !/^[|\s:-]+$/.test(line))
    .map((line) =>
      line
        .replace(/^\||\|$/g, "")
        .split(/(?<!\\)\|/)
        .map((cell) => cell.trim().replaceAll("\\|", "|")),
    );
