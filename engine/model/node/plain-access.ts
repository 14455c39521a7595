type NodeLabels = Readonly<Record<string, string>>;

/**
 * Whose jobs a node runs without a sandbox. `admins` and a single user (`user/alice`, its owner) both
 * require a credential with the admin role.
 */
export type PlainAccess = "nobody" | "everyone" | "admins" | `user/${string}`;

const LABEL = "nl.plain";

/** The node label that a job requires or prefers. */
export const PLAIN_FOR_EVERYONE = `${LABEL}=everyone`;

export const plainLabels = (access: PlainAccess): NodeLabels =>
  access === "nobody" ? {} : { [LABEL]: access };

/** A record stored by an old release has no such label: its node offered plain to everyone. */
export const isPlainReserved = (labels: NodeLabels): boolean =>
  (labels[LABEL] ?? "everyone") !== "everyone";

/** `principal` is empty for a restricted job (`privilegedPrincipal`). */
export function mayRunPlain(access: PlainAccess, principal: string): boolean {
  if (access === "admins") return principal !== "";
  return access === "everyone" || access === principal;
}
