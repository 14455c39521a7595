/** The dashboard keeps this one, because a browser has no cells and lays out text itself. */
let measure = (text: string): number => text.length;

/** A program that prints to a terminal passes `Bun.stringWidth`, as Ink uses it, before it formats text. */
export function measureCellsWith(width: (text: string) => number): void {
  measure = width;
}

/** Width in terminal cells. */
export const cellWidth = (text: string): number => measure(text);
