import { succeeds } from "../../lib/result.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import type { Lease } from "../../platform/task-host.ts";
import { replaceFile } from "../../storage/small-files/replace-file.ts";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";
import { bootId } from "./boot-clock.ts";

/** Relative to the host's directory. */
export const LEASE_FILE = "lease.json";

/**
 * Stores the latest lease for the next host after a crash: containers outlive their host, so their
 * deadline must too. Not synced, because no container survives a power failure.
 */
export class LeaseFile {
  readonly #path: string;
  readonly #bootId = bootId();

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns null if there is no lease from the current boot. */
  read(): Lease | null {
    const stored = tryParseJson(tryReadFile(this.#path) ?? "");
    if (!isStored(stored) || stored.bootId !== this.#bootId) return null;
    return { servers: [], ...stored.lease };
  }

  write(lease: Lease): void {
    const stored: Stored = { bootId: this.#bootId, lease };
    // The disk is full. The next host then uses an older lease, which is safe.
    succeeds(() => replaceFile(this.#path, JSON.stringify(stored)));
  }
}

/** The first release stored no servers. */
type Stored = {
  readonly bootId: string;
  readonly lease: Omit<Lease, "servers"> & Partial<Pick<Lease, "servers">>;
};

function isStored(value: unknown): value is Stored {
  return typeof value === "object" && value !== null && "bootId" in value && "lease" in value;
}
