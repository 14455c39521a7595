/** A longer line is not useful as a suggestion. */
const LENGTH_MAX = 200;

/** `name: value`, with or without the name, after the dashes of a list. */
const LINE = /^\s*(?:- +)*(?:([^\s:'"{[][^:]*): +)?(\S.*?)\s*$/;

/** The line at this offset with its value quoted; empty if that might change its meaning. */
export function quotedLine({
  text,
  offset,
}: {
  readonly text: string;
  readonly offset: number;
}): string {
  const start = text.lastIndexOf("\n", offset - 1) + 1;
  const [line = ""] = text.slice(start).split("\n", 1);
  if (line.length > LENGTH_MAX) return "";
  const [, name, value = ""] = LINE.exec(line) ?? [];
  if (value === "" || value.includes(" #") || /^[|>]/.test(value)) return "";
  const quoted = `'${value.replaceAll("'", "''")}'`;
  return name === undefined ? quoted : `${name}: ${quoted}`;
}
