type Listed = { readonly owner?: string | undefined };

/** Without personal workers, which count towards neither the health nor the capacity of a cluster. */
export const withoutPersonal = <Node extends Listed>(nodes: Iterable<Node>): Node[] =>
  [...nodes].filter(({ owner }) => owner === undefined);

/** The user name of a personal worker's owner; empty for any other node. */
export const ownerName = ({ owner = "" }: Listed): string => owner.replace(/^user\//, "");

/** Not a valid address, so no node dials it. Servers use the worker's own connection. */
export const PERSONAL_ADDRESS = "tunnel";
