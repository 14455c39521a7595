/** The eight standard terminal colours, in the order of SGR codes 30 to 37. */
const PALETTE = "#484f58 #ff7b72 #3fb950 #d29922 #58a6ff #bc8cff #39c5cf #b1bac4".split(" ");
const FOREGROUND = "#e6edf3";
export const BACKGROUND = "#0d1117";

export type Style = { color: string; bold: boolean; dim: boolean; inverse: boolean };
export type Span = { readonly text: string; readonly style: Readonly<Style> };

export const FONT = "'DejaVu Sans Mono', Menlo, Consolas, monospace";

const PLAIN: Style = { color: FOREGROUND, bold: false, dim: false, inverse: false };
const CHANGES: Readonly<Record<number, Partial<Style>>> = {
  0: PLAIN,
  1: { bold: true },
  2: { dim: true },
  7: { inverse: true },
  22: { bold: false, dim: false },
  27: { inverse: false },
  39: { color: FOREGROUND },
};

/** Parses the output of `tmux capture-pane -e`. A style continues in the next row. */
export function styledRows(screen: string): readonly (readonly Span[])[] {
  const style = { ...PLAIN };
  const spanOf = (part: string, index: number): Span => {
    const end = index === 0 ? -1 : part.indexOf("m");
    const codes = end < 0 ? [] : part.slice(0, end).split(";").map(Number);
    for (const code of codes) Object.assign(style, sgrStyleChange(code));
    return { text: part.slice(end + 1), style: { ...style } };
  };
  return screen
    .replace(/\n$/, "")
    .split("\n")
    .map((row) => row.split("\u001b[").map(spanOf));
}

function sgrStyleChange(code: number): Partial<Style> {
  const color = PALETTE[code >= 90 ? code - 90 : code - 30];
  return color === undefined ? (CHANGES[code] ?? {}) : { color };
}
