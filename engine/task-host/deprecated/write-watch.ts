import { close, readSync, statfsSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import { addInotifyWatch, createInotify } from "../libc.ts";

/**
 * Finds the files that were written again with the same size and times, as by `cp -p`. Their change
 * time alone does not show that, because `chmod` moves it too.
 *
 * The task host holds an inotify instance, and reads its events while the attempt runs. The copier
 * adds the watches before the attempt, and reads the last events after it.
 */

/** `isComplete` is false if another machine can write there, which causes no event. */
export type Watch = { readonly id: number; readonly isComplete: boolean };

/** Whether a name was written. Undefined if a write may have been missed. */
export type WasWritten = (watch: Watch | undefined, name: string) => boolean | undefined;

/** All programs of an account share the kernel's limit, which can be as low as 8,192. */
export const WATCHES_MAX = 1_024;

export const DRAIN_MILLIS = 50;
/** More written names than this count as an overflow of the queue. */
const EVENTS_MAX = 1_000_000;
const OVERFLOW = "overflow";

/** An account has 128 instances by default, and its other programs fail without one. */
const INSTANCES_MAX = 64;
let instanceCount = 0;

/** IN_MODIFY, IN_MOVED_TO and IN_CREATE. SQLite causes IN_CLOSE_WRITE also when it only reads. */
const WRITES = 0x2 | 0x80 | 0x100;
const [IN_Q_OVERFLOW, IN_IGNORED] = [0x4000, 0x8000];
const EVENT_BYTES = 16;
/** The types of ext4, XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs. */
const LOCAL_FILE_SYSTEMS = [
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x01021994, 0x794c7630,
];

/** Null at nl's limit or the kernel's. */
export function openInstance(): number | null {
  const instance = instanceCount < INSTANCES_MAX ? createInotify() : null;
  if (instance !== null) instanceCount += 1;
  return instance;
}

export function closeInstance(instance: number): void {
  instanceCount -= 1;
  // The kernel takes milliseconds to remove watches, so another thread waits for that.
  close(instance, () => undefined);
}

/** Watches a directory or a file, also behind a link. Undefined at the kernel's limit. */
export function addWatch(instance: number, path: Buffer): Watch | undefined {
  const id = addInotifyWatch(instance, path, WRITES);
  if (id < 0) return undefined;
  const type = orNull(() => statfsSync(path).type >>> 0) ?? 0;
  return { id, isComplete: LOCAL_FILE_SYSTEMS.includes(type) };
}

/** Moves the kernel's queue, which holds only 16,384 events, to `events`. */
export function drainEvents(instance: number | null, events: Set<string>): Set<string> {
  for (const { id, mask, name } of instance === null ? [] : queuedEvents(instance)) {
    if (mask & IN_Q_OVERFLOW || events.size >= EVENTS_MAX) events.add(OVERFLOW);
    else events.add(mask & IN_IGNORED ? `${id}` : `${id}/${name}`);
  }
  return events;
}

export const hasOverflowed = (events: ReadonlySet<string>): boolean => events.has(OVERFLOW);

/** Names are in Latin-1, and empty for the watch of a file. */
export function writesIn(events: ReadonlySet<string>): WasWritten {
  return (watch, name) => {
    if (watch === undefined) return undefined;
    if (events.has(`${watch.id}/${name}`)) return true;
    const isRemoved = events.has(`${watch.id}`);
    return watch.isComplete && !hasOverflowed(events) && !isRemoved ? false : undefined;
  };
}

function* queuedEvents(instance: number) {
  const events = Buffer.allocUnsafe(64 * 1024);
  // The instance does not block, so a read fails once the queue is empty.
  const read = (): number => orNull(() => readSync(instance, events)) ?? 0;
  for (let size = read(); size > 0; size = read()) {
    for (let at = 0; at < size; ) {
      const end = at + EVENT_BYTES + events.readUInt32LE(at + 12);
      const [name = ""] = events.toString("latin1", at + EVENT_BYTES, end).split("\0", 1);
      yield { id: events.readInt32LE(at), mask: events.readUInt32LE(at + 4), name };
      at = end;
    }
    // The queue is empty for now. A busy job must not keep the task host in this loop.
    if (size < events.length / 2) return;
  }
}
