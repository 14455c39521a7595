import { copyFileSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { selfCommand } from "../../../cmd/cli/process/self-command.ts";

/** The binary that `scripts/test` built for all files; it starts five times faster than source. */
const built = process.env["NL_TEST_PROGRAM"];

/** The argv of the nl that is tested; from source when a file is run by hand. */
export const program = (...words: readonly string[]): readonly string[] =>
  built === undefined ? selfCommand(...words) : [built, ...words];

/** Copies or builds the binary to `path`. */
export async function installBinary(path: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true });
  if (built !== undefined) return copyFileSync(built, path);
  const script = join(import.meta.dir, "../../../scripts/build.ts");
  const build = Bun.spawn([process.execPath, script, path], { stdout: "ignore", stderr: "pipe" });
  const output = await build.stderr.text();
  if ((await build.exited) !== 0 || output !== "") throw new Error(`nl cannot be built: ${output}`);
}
