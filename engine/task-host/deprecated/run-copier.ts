import { openSync, readFileSync, writeFileSync } from "node:fs";
import { deserialize, serialize } from "node:v8";
import { assert } from "../../lib/assert.ts";
import type { Ids } from "../files/job-directory.ts";
import { type Copying, copyChanges } from "./copy-changes.ts";
import type { Search } from "./find-matches.ts";
import { type Listing, listMatches } from "./sort-matches.ts";

/** What the task host asks of the copier, as JSON on its standard input. */
export type CopierRequest = Search & {
  /** Null if the job has nl's own account. */
  readonly user: (Ids & { readonly groups: readonly number[] }) | null;
  readonly listingFile: string;
  /** Null before the attempt, when the copier only writes the listing. */
  readonly copy: Omit<Copying, keyof Search | "before" | "watch" | "onProgress"> | null;
  /** Its file descriptor 3 is an inotify instance. */
  readonly hasWatch: boolean;
};

const PROGRESS_MILLIS = 1000;

/**
 * The process that reads a job's `here` directory, with the rights of the job's account. It prints
 * the bytes that it has copied, a line at a time, and then the gaps of the copy. After a listing, it
 * prints the number of watches.
 */
export async function runCopier(request: CopierRequest): Promise<void> {
  const { listingFile, copy, user, hasWatch, ...rest } = request;
  const search = { ...rest, watch: hasWatch ? 3 : null };
  let printedAt = performance.now();
  const onProgress = (bytes = 0): void => {
    if (performance.now() - printedAt < PROGRESS_MILLIS) return;
    printedAt = performance.now();
    // This throws once the task host has died.
    writeFileSync(1, `${bytes}\n`);
  };
  // The account cannot enter the node's directory, so whatever is there is opened first.
  if (copy === null) {
    const fd = openSync(listingFile, "w", 0o600);
    become(user);
    const listing = await listMatches(search, onProgress);
    writeFileSync(fd, serialize(listing));
    return answer(listing.watches.size);
  }
  const before: Listing = deserialize(readFileSync(listingFile));
  const target = `/proc/self/fd/${openSync(copy.target, "r")}/.`;
  become(user);
  return answer(await copyChanges({ ...search, ...copy, before, target, onProgress }));
}

async function answer(value: unknown): Promise<void> {
  await Bun.write(Bun.stdout, `=${serialize(value).toString("base64")}\n`);
}

/** The C library changes every thread, and the kernel then denies the account a debugger. */
function become(user: CopierRequest["user"]): void {
  if (user === null) return;
  process.setgroups?.([...user.groups]);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
  assert(process.geteuid?.() === user.uid, "the copier has the job's account");
}
