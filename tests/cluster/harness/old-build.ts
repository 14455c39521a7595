import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

export type Release = {
  readonly commit: string;
  readonly featureLevel: number;
  readonly hostProtocol: number;
  /** Let a node run jobs without a sandbox and, if the release has artifacts, also with one. */
  readonly driverFlags: readonly string[];
};

/** Oldest first. */
export const RELEASES = [
  {
    commit: "0f29857e22a1cd54baf285f2311779f99d212dbf",
    featureLevel: 1,
    hostProtocol: 1,
    driverFlags: ["--driver", "plain"],
  },
  {
    commit: "a5f305d43cb1440c21569e88d0268554d102f9cd",
    featureLevel: 3,
    hostProtocol: 3,
    driverFlags: [],
  },
  {
    commit: "e7a266bdc5849d444ed1f80a454f728f772e2e21",
    featureLevel: 6,
    hostProtocol: 5,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "9ac9ab76da406961e4651bea3f5a66dbf7201ebc",
    featureLevel: 7,
    hostProtocol: 6,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "a5135ec8d30b68ead7eb2b04f91b1e857026495f",
    featureLevel: 8,
    hostProtocol: 7,
    driverFlags: ["--allow", "plain"],
  },
] as const satisfies readonly Release[];

export const RELEASE_1_1: Release = RELEASES[4];
export const LAST_RELEASE: Release = RELEASES.at(-1) ?? RELEASES[0];

const repository = join(import.meta.dir, "..", "..", "..");

/** False in a shallow clone, and without a repository. */
export const isInHistory = async ({ commit }: Release): Promise<boolean> =>
  (await run(["git", "cat-file", "-e", `${commit}^{commit}`], repository)).ok;

/** Builds a release from the git history in the lab, and returns its argv. */
export async function oldBuild(lab: Lab, release: Release): Promise<readonly string[]> {
  return [await buildRelease(release, lab.path("old-nl"))];
}

/** Builds a release in a new directory, and returns the path of its binary. */
export async function buildRelease(release: Release, directory: string): Promise<string> {
  const { commit } = release;
  mkdirSync(directory);
  if (!(await isInHistory(release))) {
    throw new Error(`git cannot read commit ${commit} in this clone: git fetch --unshallow`);
  }
  const archive = join(directory, "nl.tar");
  await must(["git", "archive", "--output", archive, commit], repository);
  await must(["tar", "-xf", archive], directory);
  await addDependencies(directory);
  const binary = join(directory, "nl");
  await must([process.execPath, "scripts/build.ts", binary], directory);
  return binary;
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
  const { ok, output } = await run(argv, cwd);
  if (!ok) throw new Error(`${argv.join(" ")} failed: ${output}`);
}

async function run(argv: readonly string[], cwd: string) {
  const child = Bun.spawn([...argv], { cwd, stdin: "ignore", stdout: "ignore", stderr: "pipe" });
  const [output, code] = await Promise.all([child.stderr.text(), child.exited]);
  return { ok: code === 0, output: output.trim() };
}
