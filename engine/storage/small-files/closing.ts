import { closeSync } from "node:fs";

/** For `using`: closes the file descriptor at the end of the block. */
export const closing = (fd: number): Disposable & { readonly fd: number } => ({
  fd,
  [Symbol.dispose]: () => closeSync(fd),
});
