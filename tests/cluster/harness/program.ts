import { copyFileSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { selfCommand } from "../../../cmd/cli/process/self-command.ts";
import type { Limits } from "../../../engine/model/limits.ts";

/** The binary that `scripts/test` built for all files; it starts five times faster than source. */
const built = process.env["NL_TEST_PROGRAM"];

/** The argv of the nl that is tested; from source when a file is run by hand. */
export const program = (...words: readonly string[]): readonly string[] =>
  built === undefined ? selfCommand(...words) : [built, ...words];

/** Copies or builds the binary to `path`. One with other `limits` is always built. */
export async function installBinary(path: string, limits?: Partial<Limits>): Promise<void> {
  mkdirSync(dirname(path), { recursive: true });
  if (built !== undefined && limits === undefined) return copyFileSync(built, path);
  const script = join(import.meta.dir, "../../../scripts/build.ts");
  const flags = limits === undefined ? [] : ["--limits", JSON.stringify(limits)];
  const build = Bun.spawn([process.execPath, script, path, ...flags], {
    stdout: "ignore",
    stderr: "pipe",
  });
  const output = await build.stderr.text();
  if ((await build.exited) !== 0 || output !== "") throw new Error(`nl cannot be built: ${output}`);
}
