/** Groups of synonymous verbs. The first one that a command group has is suggested. */
const SAME = [
  ["create", "add", "set", "issue", "apply", "save", "run", "join", "new", "make", "put", "submit"],
  ["rm", "revoke", "drop", "leave", "delete", "remove", "del"],
  ["ls", "list"],
  ["get", "show", "inspect", "ls", "describe", "status", "info"],
] as const;

/** The synonym of `word` among `known`, or null. */
export function verbSynonyms(word: string, known: readonly string[]): string | null {
  const verbs = SAME.find((same) => same.some((verb) => verb === word));
  return verbs?.find((verb) => known.includes(verb)) ?? null;
}
