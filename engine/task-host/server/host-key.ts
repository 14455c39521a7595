import { dirname } from "node:path";

/** Identifies this directory's host among those on the machine, in container and cgroup names. */
export const hostKeyOf = (directory: string): string =>
  Bun.hash.xxHash64(directory).toString(36).padStart(13, "0");

/** Likewise for the node that a host's directory belongs to. */
export const nodeKeyOf = (hostDirectory: string): string => hostKeyOf(dirname(hostDirectory));
