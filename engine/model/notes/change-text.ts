/** One kind of difference between a failed job and its last success. It never has a value. */
export type Change = {
  /** One of `CHANGE_KINDS`. A newer server may send others. */
  readonly kind: string;
  /** 0 if the kind has nothing to count, or the number is unknown. */
  readonly count: number;
  /** The first few; empty for a caller that may not read the job. For `node`: before, and after. */
  readonly names: readonly string[];
};

/** What is counted, or else what has changed. */
const NOUNS = {
  command: "command",
  image: "image",
  "image-digest": "image digest",
  upload: "uploaded file",
  variables: "variable",
  secrets: "secret",
  fields: "job field",
  dependencies: "earlier step",
  node: "node",
} as const;

export type ChangeKind = keyof typeof NOUNS;
export const CHANGE_KINDS: readonly string[] = Object.keys(NOUNS);

/** `command`, `2 uploaded files: a.sh, b.sh` or `node: n1 → n2`. The names are not escaped. */
export function changeText({ kind, count, names }: Change): string {
  const noun = (NOUNS as Readonly<Record<string, string>>)[kind] ?? kind;
  const uncounted = kind === "upload" ? kind : noun;
  const subject = count === 0 ? uncounted : `${count} ${noun}${count === 1 ? "" : "s"}`;
  if (names.length === 0) return subject;
  const listed = count > names.length ? [...names, "…"] : names;
  return `${subject}: ${listed.join(kind === "node" ? " → " : ", ")}`;
}
