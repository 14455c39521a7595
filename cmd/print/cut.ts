/**
 * Truncates a line to `columns` terminal cells, ending with an ellipsis. `Bun.sliceAnsi` is not used
 * because it keeps a wide character that straddles the limit, and the line would then wrap.
 */
export function cut(line: string, columns: number): string {
  if (Bun.stringWidth(line) <= columns) return line;
  let kept = "";
  for (const character of line) {
    if (Bun.stringWidth(kept + character) > columns - 1) break;
    kept += character;
  }
  return `${kept}…`;
}
