/** The placeholders of `nl map`, with the meanings that they have in GNU parallel. */

const PLACEHOLDER = /\{(|\.|\/|\/\/|\/\.|#)\}/g;

export const placeholderIn = (word: string): string | undefined => word.match(PLACEHOLDER)?.[0];

/** The first placeholder that stands for text of the item. `{#}` is only a number. */
export const itemPlaceholderIn = (word: string): string | undefined =>
  word.match(PLACEHOLDER)?.find((placeholder) => placeholder !== "{#}");

/**
 * Each word stays one word, and text that came from the item is not searched again. The result can
 * have gigabytes: check `bytesWithItem` first.
 */
export function withItem(command: readonly string[], item: string, index: number): string[] {
  const part = perForm((form) => partOf(item, index, form));
  return command.map((word) => word.replace(PLACEHOLDER, (_, form: string) => part(form)));
}

/** The size of each word of `withItem`, in time proportional to the command plus the item. */
export function bytesWithItem(command: readonly string[], item: string, index: number): number[] {
  const growth = perForm((form) => Buffer.byteLength(partOf(item, index, form)) - form.length - 2);
  return command.map((word) =>
    word
      .matchAll(PLACEHOLDER)
      .reduce((bytes, [, form = ""]) => bytes + growth(form), Buffer.byteLength(word)),
  );
}

/** Computes each form once, because that reads the whole item. */
function perForm<T>(compute: (form: string) => T): (form: string) => T {
  const known = new Map<string, T>();
  return (form) => {
    const value = known.get(form) ?? compute(form);
    known.set(form, value);
    return value;
  };
}

function partOf(item: string, index: number, form: string): string {
  if (form === "#") return `${index + 1}`;
  if (form === "//") return parentDirectory(item);
  const name = form.includes("/") ? item.slice(item.lastIndexOf("/") + 1) : item;
  const dot = name.lastIndexOf(".");
  return form.includes(".") && dot > name.lastIndexOf("/") ? name.slice(0, dot) : name;
}

/** As dirname(1). */
function parentDirectory(path: string): string {
  let end = path.length;
  while (end > 0 && path[end - 1] === "/") end--;
  while (end > 0 && path[end - 1] !== "/") end--;
  while (end > 0 && path[end - 1] === "/") end--;
  return path.slice(0, end) || (path.startsWith("/") ? "/" : ".");
}
