import { unreachable } from "../../engine/lib/assert.ts";
import type { Block } from "../../engine/lib/text/markdown.ts";

/** roff would interpret these, or print a typographic form that a shell does not understand. */
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\e",
  "-": "\\-",
  "'": "\\(aq",
  '"': "\\(dq",
  "`": "\\(ga",
  "^": "\\(ha",
  "~": "\\(ti",
};

export const literal = (text: string): string =>
  text.replace(/./g, (character) => ESCAPES[character] ?? character).replace(/^\./gm, "\\&.");

export const heading = (text: string): string => `.SH "${literal(text.toUpperCase())}"`;

export const example = (text: string): string => `.IP "" 2\n.EX\n${literal(text)}\n.EE`;

export const definition = (term: string, text: string): string =>
  `.TP\n${bold(term)}\n${literal(text)}`;

/** Converts a block of the manual to the macros of man(7). */
export function blockToRoff(block: Block): string {
  switch (block.kind) {
    case "heading":
      return `${block.level > 2 ? ".SS" : ".SH"} "${inline(block.text)}"`;
    case "paragraph":
      return `.PP\n${inline(block.text)}`;
    case "list":
      return block.items.map((item) => `.IP \\(bu 2\n${inline(item)}`).join("\n");
    case "steps":
      return block.items.map((item, at) => `.IP ${at + 1}. 4\n${inline(item)}`).join("\n");
    case "code":
      return example(block.text);
    case "table":
      return tableAsList(block.rows);
    default:
      return unreachable(block);
  }
}

/** Cells hold sentences, which do not fit side by side in 80 columns. */
function tableAsList([titles = [], ...rows]: readonly (readonly string[])[]): string {
  const label = (column: number): string => (titles.length > 2 ? `${titles[column]}: ` : "");
  const entries = rows.map(([term = "", ...cells]) => {
    const lines = cells.flatMap((cell, at) => (cell === "" ? [] : inline(label(at + 1) + cell)));
    return `.TP\n\\&${inline(term)}\n\\&${lines.join("\n.br\n")}`;
  });
  const caption = titles.filter(Boolean).join(" / ").replaceAll("`", "");
  return [`.PP\n\\fI${literal(caption)}\\fR`, ...entries].join("\n");
}

/** Odd-numbered parts are code or bold text. */
const inline = (markdown: string): string =>
  markdown
    .split(/(`[^`]+`|\*\*[^*]+\*\*)/)
    .map((part, at) => {
      if (at % 2 === 0) return literal(part.replace(/\[([^\]]+)\]\(([^)]+)\)/g, "$1 <$2>"));
      return bold((part.startsWith("`") ? part : part.slice(2, -2)).replaceAll("`", ""));
    })
    .join("");

const bold = (text: string): string => `\\fB${literal(text)}\\fR`;
