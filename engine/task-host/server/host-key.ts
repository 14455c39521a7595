/** Identifies this directory's host among those on the machine, in container and cgroup names. */
export const hostKeyOf = (directory: string): string =>
  Bun.hash.xxHash64(directory).toString(36).padStart(13, "0");
