import { closeSync, constants, openSync } from "node:fs";
import { join } from "node:path";

const SOCKET_NAME = "task-host.sock";

/** The kernel limits socket paths to 107 bytes, and some of nl's directories are longer. */
const PATH_BYTES_MAX = 107;

export type SocketAddress = {
  /** For gRPC: `unix:<path>`. Valid until `close`. */
  readonly target: string;
  close(): void;
};

export const socketFile = (directory: string): string => join(directory, SOCKET_NAME);

/**
 * The address of the task host of `directory`. A path that is too long is reached through an open
 * file descriptor of its directory, which is always short.
 */
export function socketAddress(directory: string): SocketAddress {
  const path = socketFile(directory);
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) {
    return { target: `unix:${path}`, close: () => undefined };
  }
  const fd = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  return {
    target: `unix:/proc/self/fd/${fd}/${SOCKET_NAME}`,
    close: () => closeSync(fd),
  };
}
