/** Verbs that tools have for the same thing; the first that a noun has is the one to suggest. */
const SAME = [
  ["create", "add", "set", "issue", "apply", "save", "run", "join", "new", "make", "put", "submit"],
  ["rm", "revoke", "drop", "leave", "delete", "remove", "del"],
  ["ls", "list"],
  ["get", "show", "inspect", "ls", "describe", "status", "info"],
] as const;

/** What `word` is called among `known`; null where nothing there means the same. */
export function verbSynonyms(word: string, known: readonly string[]): string | null {
  const verbs = SAME.find((same) => same.some((verb) => verb === word));
  return verbs?.find((verb) => known.includes(verb)) ?? null;
}
