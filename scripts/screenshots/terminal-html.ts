/** The eight standard terminal colours, in the order of SGR codes 30 to 37. */
const PALETTE = "#484f58 #ff7b72 #3fb950 #d29922 #58a6ff #bc8cff #39c5cf #b1bac4".split(" ");
const FOREGROUND = "#e6edf3";
const BACKGROUND = "#0d1117";

type Style = { color: string; bold: boolean; dim: boolean; inverse: boolean };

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

/** Renders the output of `tmux capture-pane -e` as a page with one `<pre>` element. */
export function terminalHtml(screen: string, columns: number): string {
  const style = { ...PLAIN };
  const spans = screen
    .trimEnd()
    .split("\u001b[")
    .map((part, index) => {
      const end = index === 0 ? -1 : part.indexOf("m");
      const codes = end < 0 ? [] : part.slice(0, end).split(";").map(Number);
      for (const code of codes) Object.assign(style, sgrStyleChange(code));
      return `<span style="${cssOf(style)}">${Bun.escapeHTML(part.slice(end + 1))}</span>`;
    });
  const font = "font: 14px/1.3 'DejaVu Sans Mono', monospace";
  const box = `width: ${columns}ch; margin: 0; padding: 14px`;
  const pre = `<pre style="${font}; ${box}">${spans.join("")}</pre>`;
  return `<body style="background: ${BACKGROUND}">${pre}</body>`;
}

function sgrStyleChange(code: number): Partial<Style> {
  const color = PALETTE[code >= 90 ? code - 90 : code - 30];
  return color === undefined ? (CHANGES[code] ?? {}) : { color };
}

function cssOf({ color, bold, dim, inverse }: Style): string {
  const colors = inverse ? `color: ${BACKGROUND}; background: ${color}` : `color: ${color}`;
  return `${colors}; font-weight: ${bold ? 700 : 400}; opacity: ${dim ? 0.6 : 1}`;
}
