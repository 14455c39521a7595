import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { TOOL_CACHE } from "../../support/requirements.ts";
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
  {
    commit: "0429140387b50cf3dcb9673d07d7ba1626a0736b",
    featureLevel: 9,
    hostProtocol: 8,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "0fa82e27c440af961858a86c6792993d770c4b3a",
    featureLevel: 10,
    hostProtocol: 9,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "5a1c3f384c61386de4f6f1cc3ce99dd90dbb9afa",
    featureLevel: 11,
    hostProtocol: 10,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "c45592d6eb37baf3b994b768dfd1c2e0984a836c",
    featureLevel: 12,
    hostProtocol: 11,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "8805f84189e62c836b64d32a68ba24b2c996500d",
    featureLevel: 13,
    hostProtocol: 12,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "bc66d7c2679f792a13587b685937919e7433b526",
    featureLevel: 14,
    hostProtocol: 13,
    driverFlags: ["--allow", "plain"],
  },
  {
    commit: "5a293b77889b98bd4ee18fc87cdd7e7a397772c9",
    featureLevel: 15,
    hostProtocol: 14,
    driverFlags: ["--allow", "plain"],
  },
] as const satisfies readonly Release[];

export const RELEASE_1_1: Release = RELEASES[4];
export const RELEASE_1_3: Release = RELEASES[6];
export const RELEASE_1_5: Release = RELEASES[9];
export const RELEASE_1_6: Release = RELEASES[10];
export const LAST_RELEASE: Release = RELEASES.at(-1) ?? RELEASES[0];

const repository = join(import.meta.dir, "..", "..", "..");

/** False in a shallow clone, and without a repository. */
export const isInHistory = async ({ commit }: Release): Promise<boolean> =>
  (await run(["git", "cat-file", "-e", `${commit}^{commit}`], repository)).ok;

/** Puts a release's binary in the lab, and returns its argv. */
export async function oldBuild(lab: Lab, release: Release): Promise<readonly string[]> {
  return [await buildRelease(release, lab.path("old-nl"))];
}

/**
 * Puts a release's binary in a new directory, and returns its path. Each release is built once per
 * machine and Bun version. Callers get a copy, because other accounts cannot read the cache.
 */
export async function buildRelease(release: Release, directory: string): Promise<string> {
  const key = `${release.commit}-bun-${Bun.version}-${process.platform}-${process.arch}`;
  const cached = join(TOOL_CACHE, "releases", key);
  const binary = join(directory, "nl");
  mkdirSync(directory);
  if (existsSync(cached)) {
    copyFileSync(cached, binary);
  } else {
    await extractRelease(release, directory);
    await compileSource(directory, binary);
    copyAtomically(binary, cached);
  }
  return binary;
}

/** Without `paths`, it extracts all files. */
export async function extractRelease(
  release: Release,
  directory: string,
  paths: readonly string[] = [],
): Promise<void> {
  const { commit } = release;
  if (!(await isInHistory(release))) {
    throw new Error(`git cannot read commit ${commit} in this clone: git fetch --unshallow`);
  }
  const archive = join(directory, "nl.tar");
  await must(["git", "archive", "--output", archive, commit, ...paths], repository);
  await must(["tar", "-xf", archive], directory);
}

/** Builds a copy of the source, of any release, with its own build script. */
export async function compileSource(directory: string, binary: string): Promise<void> {
  await addDependencies(directory);
  await must([process.execPath, "scripts/build.ts", binary], directory);
}

/** Test files that run concurrently may each build a release; none may read a partial copy. */
function copyAtomically(from: string, to: string): void {
  const partial = `${to}.${crypto.randomUUID()}.partial`;
  mkdirSync(dirname(to), { recursive: true });
  try {
    copyFileSync(from, partial);
    renameSync(partial, to);
  } finally {
    rmSync(partial, { force: true });
  }
}

/** Reuses the current dependencies if the lock file is the same; otherwise installs its own. */
export async function addDependencies(directory: string): Promise<void> {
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
