import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { debianMirror } from "../support/debian-mirror.ts";
import { TOOL_CACHE } from "../support/requirements.ts";

/** In the image: packages that are downloaded but not installed, for the systems that want them. */
export const SPARE_PACKAGES = "/var/cache/spare";

const download = (group: string, packages: string): string =>
  `--customize-hook=mkdir -p "$1${SPARE_PACKAGES}/${group}/partial" && ` +
  `APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install --yes --download-only ` +
  `-o "Dir::Cache::archives=$1${SPARE_PACKAGES}/${group}" ${packages}`;

/** The variant of Debian's container image, with git and npm. */
const DEBIAN = [
  ...["--variant=minbase", "--format=tar", "--include=git,npm", "--dpkgopt=force-unsafe-io"],
  ...["doc", "man", "locale"].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
  download("server", "bubblewrap procps iproute2"),
  download("busybox", "busybox"),
  '--customize-hook=chroot "$1" useradd --create-home --skel /dev/null --uid 24680 user',
  "trixie",
];

const CONDA = ["bash", "coreutils", "util-linux", "grep", "sed", "gawk", "gzip", "findutils"];

/** The name of a Docker image of Debian 13. Building it needs root. */
export async function debianImage(): Promise<string> {
  const image = `nl-test-system:${keyOf(DEBIAN)}`;
  if ((await $`docker image inspect ${image}`.quiet().nothrow()).exitCode === 0) return image;
  const archive = await cached(`debian-${keyOf(DEBIAN)}.tar`, async (path) => {
    // In a mount namespace of its own, so that a failure leaves nothing mounted.
    await $`unshare --mount mmdebstrap --quiet ${DEBIAN} ${path} ${await debianMirror()} >/dev/null`;
  });
  await $`docker import ${archive} ${image}`.quiet();
  return image;
}

/** A directory of programs that bring their own libraries, and work at any path. */
export function relocatablePrograms(): Promise<string> {
  return cached(`programs-${keyOf(CONDA)}`, async (path) => {
    await $`micromamba create --yes --quiet --prefix ${path} --channel conda-forge ${CONDA}`;
  });
}

const keyOf = (recipe: readonly string[]): string => Bun.hash(recipe.join("\n")).toString(36);

async function cached(name: string, build: (path: string) => Promise<void>): Promise<string> {
  const path = join(TOOL_CACHE, name);
  if (existsSync(path)) return path;
  console.error(`building ${path} (first run only) …`);
  const partial = `${path}.partial`;
  mkdirSync(TOOL_CACHE, { recursive: true });
  rmSync(partial, { recursive: true, force: true });
  await build(partial);
  renameSync(partial, path);
  return path;
}
