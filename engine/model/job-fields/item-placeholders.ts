/** The placeholders of `nl map`, with the meanings that they have in GNU parallel. */

const PLACEHOLDER = /\{(|\.|\/|\/\/|\/\.|#)\}/g;

export const placeholderIn = (word: string): string | undefined => word.match(PLACEHOLDER)?.[0];

/** Each word stays one word, and text that came from the item is not searched again. */
export const withItem = (command: readonly string[], item: string, index: number): string[] =>
  command.map((word) => word.replace(PLACEHOLDER, (_, form: string) => partOf(item, index, form)));

function partOf(item: string, index: number, form: string): string {
  if (form === "#") return `${index + 1}`;
  if (form === "//") return directoryOf(item);
  const name = form.includes("/") ? item.slice(item.lastIndexOf("/") + 1) : item;
  const dot = name.lastIndexOf(".");
  return form.includes(".") && dot > name.lastIndexOf("/") ? name.slice(0, dot) : name;
}

/** As dirname(1). */
function directoryOf(path: string): string {
  let end = path.length;
  while (end > 0 && path[end - 1] === "/") end--;
  while (end > 0 && path[end - 1] !== "/") end--;
  while (end > 0 && path[end - 1] === "/") end--;
  return path.slice(0, end) || (path.startsWith("/") ? "/" : ".");
}
