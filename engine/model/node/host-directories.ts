/**
 * Rises with every field that a task host must obey: of a spec, or of the request around it. A host
 * of an earlier version would drop it in silence, so each has a directory of its own.
 */
export const HOST_PROTOCOL = 4;

/** The first whose hosts speak for their agent while it is away. */
export const LEASE_PROXY_SINCE = 3;

/** In the directory of a node; the first one had no number. */
export const hostDirectory = (protocol = HOST_PROTOCOL): string =>
  protocol === 1 ? "tasks" : `tasks-${protocol}`;

export const isHostDirectory = (name: string): boolean => hostProtocolOf(name) !== null;

/** Null: it is no host's directory. */
export function hostProtocolOf(name: string): number | null {
  const found = /^tasks(?:-(\d+))?$/.exec(name);
  return found === null ? null : Number(found[1] ?? 1);
}

/** Where a host keeps what an attempt has written and left. */
export const outputDirectory = (host: string, attemptId: string): string =>
  `${attemptDirectory(host, attemptId)}/output`;

export const attemptDirectory = (host: string, attemptId: string): string =>
  `${host}/${ATTEMPTS_DIRECTORY}/${attemptId}`;

/** In the directory of a host. */
export const ATTEMPTS_DIRECTORY = "tasks";

/** In the directory of a node, beside the directories of its hosts, which unpack them. */
export const UPLOADS_DIRECTORY = "uploads";

/** There, too: what attempts on other nodes have left. */
export const COPIES_DIRECTORY = "copies";
