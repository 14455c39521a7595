import type { Result } from "../lib/result.ts";
import type { Index } from "../model/ids.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { Boot, SnapshotMeta } from "../raft/types.ts";
import { packEntries, unpackEntries } from "./entry-pack.ts";
import type { ExpectedOwner } from "./open-log.ts";

/** Messages between the threads. Every request except "truncate" gets one reply, in order. */
export type Request =
  /** Jobs to write (`job-pack.ts`). */
  | Uint8Array
  | {
      readonly kind: "boot";
      readonly directory: string;
      readonly expected: ExpectedOwner | null;
    }
  | {
      readonly kind: "entries";
      readonly lo: Index;
      readonly hi: Index;
      readonly maxBytes: number;
    }
  | { readonly kind: "record"; readonly snapshot: SnapshotMeta }
  | { readonly kind: "truncate"; readonly before: Index }
  | { readonly kind: "close" };

/** `tail` is packed separately. */
type PackedBoot = Omit<Boot, "tail">;

export type Reply =
  | { readonly kind: "failed"; readonly error: StorageError }
  /** A failure in background work; not a reply to any request. */
  | { readonly kind: "background-failure"; readonly error: StorageError }
  /** A bug in the worker. Not a reply to any request, and the worker's last message. */
  | { readonly kind: "broken"; readonly reason: string }
  | {
      readonly kind: "booted";
      readonly boot: PackedBoot;
      readonly tail: Uint8Array<ArrayBuffer>;
    }
  | { readonly kind: "entries"; readonly entries: Uint8Array<ArrayBuffer> }
  | { readonly kind: "compacted" }
  | { readonly kind: "done" };

export function packBoot(boot: Boot): Extract<Reply, { kind: "booted" }> {
  const { tail, ...rest } = boot;
  return { kind: "booted", boot: rest, tail: packEntries(tail) };
}

export function unpackBoot(reply: Extract<Reply, { kind: "booted" }>): Boot {
  return { ...reply.boot, tail: unpackEntries(reply.tail) };
}

export function toReply<T>(result: Result<T, StorageError>, pack: (value: T) => Reply): Reply {
  return result.ok ? pack(result.value) : { kind: "failed", error: result.error };
}
