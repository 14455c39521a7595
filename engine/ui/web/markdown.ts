/** The subset of Markdown that the manual uses, as blocks of plain text. */
export type Block =
  | { readonly kind: "heading"; readonly level: number; readonly text: string }
  | { readonly kind: "paragraph"; readonly text: string }
  | { readonly kind: "list" | "steps"; readonly items: readonly string[] }
  | { readonly kind: "code"; readonly text: string }
  | { readonly kind: "table"; readonly rows: readonly (readonly string[])[] };

export function blocksOf(markdown: string): readonly Block[] {
  const blocks: Block[] = [];
  const parts = markdown.split(/^```\w*\n(.*?)^```$/gms);
  for (const [at, part] of parts.entries()) {
    // Odd-numbered parts were inside code fences.
    if (at % 2 === 1) blocks.push({ kind: "code", text: part.trimEnd() });
    else blocks.push(...part.split(/\n{2,}/).flatMap(blockOf));
  }
  return blocks;
}

function blockOf(text: string): readonly Block[] {
  const block = text.replace(/^\n+|\s+$/g, "");
  if (block === "") return [];
  const [, marks = "", title = ""] = /^(#{1,3}) (.*)$/.exec(block) ?? [];
  if (marks !== "") return [{ kind: "heading", level: marks.length, text: title }];
  if (block.startsWith("|")) return [{ kind: "table", rows: rowsOf(block) }];
  if (block.startsWith("- ")) {
    return [{ kind: "list", items: block.slice(2).split(/\n- /).map(joined) }];
  }
  if (block.startsWith("1. ")) {
    return [
      {
        kind: "steps",
        items: block
          .slice(3)
          .split(/\n\d+\. /)
          .map(joined),
      },
    ];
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
