import { link, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { syncDirectory } from "../storage/small-files/sync-directory.ts";
import { writeAll } from "../storage/small-files/write-all.ts";

type Fill<T> = (append: (bytes: Uint8Array) => Promise<void>) => Promise<Result<T, NlError>>;

const FILE_MODE = 0o600;

/** The file appears only if `fill` succeeds, and once it is durable. Throws file system errors. */
export async function writeWholeFile<T>(
  path: string,
  { mayReplace }: { readonly mayReplace: boolean },
  fill: Fill<T>,
): Promise<Result<T, NlError>> {
  const unfinished = `${path}.unfinished-${process.pid}`;
  await rm(unfinished, { force: true });
  try {
    const written = await writeUnfinished(unfinished, fill);
    if (!written.ok) return written;
    if (mayReplace) await rename(unfinished, path);
    else await appear(unfinished, path);
    await syncDirectory(dirname(path));
    return written;
  } finally {
    await rm(unfinished, { force: true });
  }
}

async function writeUnfinished<T>(path: string, fill: Fill<T>): Promise<Result<T, NlError>> {
  await using file = await open(path, "wx", FILE_MODE);
  let offset = 0;
  const filled = await fill(async (bytes) => {
    await writeAll(file, bytes, offset);
    offset += bytes.length;
  });
  if (filled.ok) await file.sync();
  return filled;
}

/** Hard links are unsupported on FAT and on many network shares. */
const HAS_NO_LINKS = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** Unlike a rename, a link never overwrites a file that appeared meanwhile. */
async function appear(unfinished: string, path: string): Promise<void> {
  try {
    await link(unfinished, path);
  } catch (error) {
    if (!HAS_NO_LINKS.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    // Without hard links, claim the name with an empty file first.
    await (await open(path, "wx", FILE_MODE)).close();
    await rename(unfinished, path);
  }
}
