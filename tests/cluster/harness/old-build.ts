import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

/** The first release: feature level 1, storage format 1. */
const COMMIT = "0f29857e22a1cd54baf285f2311779f99d212dbf";

const repository = join(import.meta.dir, "..", "..", "..");

/** Extracts that release from the git history into the lab and returns its argv. */
export async function oldBuild(lab: Lab): Promise<readonly string[]> {
  const directory = lab.path("old-nl");
  mkdirSync(directory);
  const inHistory = await run(["git", "cat-file", "-e", `${COMMIT}^{commit}`], repository);
  if (!inHistory.ok) {
    throw new Error(`this clone lacks commit ${COMMIT}: git fetch --unshallow (${inHistory.said})`);
  }
  const archive = join(directory, "nl.tar");
  await must(["git", "archive", "--output", archive, COMMIT], repository);
  await must(["tar", "-xf", archive], directory);
  await addDependencies(directory);
  const config = `--config=${join(directory, "bunfig.toml")}`;
  return [process.execPath, config, "--no-env-file", join(directory, "cmd", "nl.ts")];
}

/** Reuses the current dependencies if the lock file is the same; otherwise installs its own. */
async function addDependencies(directory: string): Promise<void> {
  const lockOf = (root: string): string => readFileSync(join(root, "bun.lock"), "utf8");
  if (lockOf(directory) === lockOf(repository)) {
    symlinkSync(join(repository, "node_modules"), join(directory, "node_modules"));
  } else {
    await must([process.execPath, "install", "--frozen-lockfile"], directory);
  }
}

async function must(argv: readonly string[], cwd: string): Promise<void> {
  const { ok, said } = await run(argv, cwd);
  if (!ok) throw new Error(`${argv.join(" ")} failed: ${said}`);
}

async function run(argv: readonly string[], cwd: string) {
  const child = Bun.spawn([...argv], { cwd, stdin: "ignore", stdout: "ignore", stderr: "pipe" });
  const [said, code] = await Promise.all([child.stderr.text(), child.exited]);
  return { ok: code === 0, said: said.trim() };
}
