import { type NlError, nlError } from "../model/error-code.ts";
import type { StorageError } from "../platform/log-store.ts";

/** Why a node cannot start from its stored data. The detail already includes the safe remedy. */
export function storageStartError({ kind, detail }: StorageError): NlError {
  if (kind === "io") return nlError("disk_failed", detail);
  if (kind === "full") return nlError("low_disk", detail);
  const isCorrupt = kind === "corrupt";
  const hint = isCorrupt
    ? "to see what can be recovered: nl cluster repair --dir DIR"
    : "nothing was changed";
  return nlError("refused", detail, hint);
}
