/**
 * Breaks a line at spaces, and indents what follows. It prefers the end of a clause, so that a
 * command in a hint stays on one line. A word that is too long, such as a path, stays whole.
 */
export function wrapLine(line: string, columns: number, indent: string): string {
  const lines: string[] = [];
  let rest = line;
  while (rest.length > columns) {
    const head = rest.slice(0, columns + 1);
    const clause = Math.max(head.lastIndexOf("; "), head.lastIndexOf(": ")) + 1;
    const word = head.lastIndexOf(" ");
    const fitting = clause > columns / 3 ? clause : word;
    const at = fitting > indent.length ? fitting : rest.indexOf(" ", columns);
    if (at < 0) break;
    lines.push(rest.slice(0, at).trimEnd());
    rest = indent + rest.slice(at).trimStart();
  }
  return [...lines, rest].join("\n");
}
