const ENTITIES: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
};

/** The contents of the elements with this name. S3 nests no element in one of the same name. */
export const xmlElements = (xml: string, name: string): readonly string[] =>
  xml
    .split(`</${name}>`)
    .slice(0, -1)
    .map((before) => before.slice(before.indexOf(">", before.lastIndexOf(`<${name}>`)) + 1));

/** The text of the first element with this name; empty if there is none. */
export const xmlText = (xml: string, name: string): string =>
  (xmlElements(xml, name)[0] ?? "").replace(
    /&(?:(\w+)|#(\d{1,5}|x[\da-f]{1,4}));/gi,
    (entity, word: string, code: string | undefined) =>
      code === undefined ? (ENTITIES[word] ?? entity) : String.fromCodePoint(Number(`0${code}`)),
  );
