/** Names the host of this directory among those of other nodes on the machine: containers, cgroups. */
export const hostKeyOf = (directory: string): string =>
  Bun.hash.xxHash64(directory).toString(36).padStart(13, "0");
