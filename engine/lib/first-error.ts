/** `using` wraps the error of a write if closing the file fails too, as it does on NFS. */
export const firstError = (thrown: unknown): unknown =>
  thrown instanceof SuppressedError ? firstError(thrown.suppressed) : thrown;
