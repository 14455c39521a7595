import { existsSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";

const root = join(import.meta.dir, "../..");

/** The Bun runtime for this platform's binary, downloaded once and verified. */
export async function fetchRuntime(platform: string): Promise<string> {
  const name = platform.replace("arm64", "aarch64");
  const file = join(root, ".bun", Bun.version, `bun-${name}`);
  if (!existsSync(file)) await $`${root}/scripts/fetch-bun ${name} ${file}`;
  return file;
}
