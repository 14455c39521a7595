/**
 * Rises with every field that a task host must obey: of a spec, or of the request around it. A host
 * of an earlier version would drop it in silence, so each has a folder of its own.
 */
export const HOST_PROTOCOL = 4;

/** The first whose hosts speak for their agent while it is away. */
export const STANDS_IN_SINCE = 3;

/** In the directory of a node; the first one had no number. */
export const hostFolder = (protocol = HOST_PROTOCOL): string =>
  protocol === 1 ? "tasks" : `tasks-${protocol}`;

export const isHostFolder = (name: string): boolean => hostProtocolOf(name) !== null;

/** Null: it is no host's folder. */
export function hostProtocolOf(name: string): number | null {
  const found = /^tasks(?:-(\d+))?$/.exec(name);
  return found === null ? null : Number(found[1] ?? 1);
}

/** Where a host keeps what an attempt has written and left. */
export const outputFolder = (host: string, attemptId: string): string =>
  `${attemptFolder(host, attemptId)}/output`;

export const attemptFolder = (host: string, attemptId: string): string =>
  `${host}/${ATTEMPTS_FOLDER}/${attemptId}`;

/** In the folder of a host. */
export const ATTEMPTS_FOLDER = "tasks";

/** In the directory of a node, beside the folders of its hosts, which unpack them. */
export const UPLOADS_FOLDER = "uploads";

/** There, too: what attempts on other nodes have left. */
export const COPIES_FOLDER = "copies";
