import { BACKGROUND, FONT, type Span, styledRows } from "./styled-rows.ts";

/** A screen from `tmux capture-pane -e`, and the time from which it is shown. */
export type Frame = { readonly atMillis: number; readonly screen: string };

export type Recording = {
  readonly frames: readonly Frame[];
  readonly durationMillis: number;
  readonly columns: number;
  readonly title: string;
};

const CELL = { width: 8.4, height: 18, baseline: 14 };
const PADDING = 14;

/**
 * An SVG that repeats the recording. It has no script, so browsers play it as an image. Each distinct
 * row is stored once, with the times at which it is visible.
 */
export function terminalSvg({ frames, durationMillis, columns, title }: Recording): string {
  const screens = frames.map(({ screen }) => styledRows(screen).map(rowSvg));
  const rows = Math.max(...screens.map(({ length }) => length));
  const animated = [...new Set(screens.flat())].map((row) => {
    const changes = frames
      .map(({ atMillis }, at) => ({ atMillis, isVisible: screens[at]?.includes(row) }))
      .filter(({ isVisible }, at, all) => at === 0 || all[at - 1]?.isVisible !== isVisible);
    const values = changes.map(({ isVisible }) => (isVisible ? "inline" : "none"));
    const times = changes.map(({ atMillis }) => round(atMillis / durationMillis, 4));
    const animation =
      `<animate attributeName="display" calcMode="discrete" values="${values.join(";")}" ` +
      `keyTimes="${times.join(";")}" dur="${durationMillis}ms" repeatCount="indefinite"/>`;
    return `<g display="${values[0]}">${row}${changes.length > 1 ? animation : ""}</g>`;
  });
  const width = round(columns * CELL.width + 2 * PADDING);
  const height = rows * CELL.height + 2 * PADDING;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<title>${Bun.escapeHTML(title)}</title>`,
    `<style>text{font:14px ${FONT};white-space:pre}.b{font-weight:700}</style>`,
    `<rect width="100%" height="100%" rx="8" fill="${BACKGROUND}"/>`,
    `<g transform="translate(${PADDING} ${PADDING})">`,
    ...animated,
    "</g></svg>\n",
  ].join("\n");
}

/** Each span has a fixed position and length, so that columns line up in any font. */
function rowSvg(spans: readonly Span[], row: number): string {
  const top = row * CELL.height;
  let column = 0;
  const parts = spans.map(({ text, style }) => {
    const [x, width] = [column, Bun.stringWidth(text)].map((cells) => round(cells * CELL.width));
    column += Bun.stringWidth(text);
    const box = `<rect x="${x}" y="${top}" width="${width}" height="${CELL.height}" fill="${style.color}"/>`;
    const attributes =
      `fill="${style.inverse ? BACKGROUND : style.color}"` +
      `${style.bold ? ' class="b"' : ""}${style.dim ? ' opacity=".6"' : ""}`;
    const letters = `<text x="${x}" y="${top + CELL.baseline}" textLength="${width}" ${attributes}>${Bun.escapeHTML(text)}</text>`;
    return (style.inverse && text !== "" ? box : "") + (text.trim() === "" ? "" : letters);
  });
  return parts.join("");
}

const round = (value: number, digits = 1): number => Number(value.toFixed(digits));
