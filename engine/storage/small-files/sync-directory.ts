import { open } from "node:fs/promises";

/** Makes the creation or renaming of a file in this directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, "r");
  await directory.sync();
}
