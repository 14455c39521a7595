import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { $ } from "bun";
import { parseWords, reject } from "./command-line.ts";
import { staleZoneRules } from "./release/check-zone-rules.ts";
import { fetchRuntime } from "./release/fetch-runtime.ts";
import { thirdPartyLicences } from "./release/licences.ts";

/**
 * Builds every artifact of a release from a commit, in dist/release or `--out DIRECTORY`. Two
 * builds of a commit are identical. `--platform NAME` limits the binaries and Debian packages.
 */

/** Named as in `scripts/install.sh`, with the Debian architecture. macOS can only be a client. */
const PLATFORMS: ReadonlyMap<string, string | null> = new Map([
  ["linux-x64", "amd64"],
  ["linux-x64-musl", null],
  ["linux-arm64", "arm64"],
  ["linux-arm64-musl", null],
  ["darwin-x64", null],
  ["darwin-arm64", null],
]);

const root = join(import.meta.dir, "..");
const { values } = parseWords({
  options: {
    platform: { type: "string", multiple: true },
    commit: { type: "string" },
    out: { type: "string" },
  },
});
const platforms = values.platform ?? [...PLATFORMS.keys()];
const unknown = platforms.find((platform) => !PLATFORMS.has(platform));
if (unknown !== undefined) {
  reject(`unknown platform "${unknown}"; use one of ${[...PLATFORMS.keys()].join(", ")}`);
}
const missing = ["git", "npm", "gzip", "sha256sum", "dpkg-deb"].filter((name) => !Bun.which(name));
if (missing.length > 0) reject(`a release needs ${missing.join(", ")}; install and run this again`);

const commit = await selectCommit(values.commit);
// An earlier commit is rebuilt as it was.
const stale = values.commit === undefined ? await staleZoneRules() : null;
if (stale !== null) reject(stale);
const out = resolve(values.out ?? join(root, "dist", "release"));
if (values.out === undefined) rmSync(out, { recursive: true, force: true });
mkdirSync(out, { recursive: true });
if (readdirSync(out).length > 0) reject(`${out} is not empty; name a new directory`);

// Below the root, so that imports resolve to its node_modules, by the same path in every clone.
mkdirSync(join(root, "dist"), { recursive: true });
const source = mkdtempSync(join(root, "dist", "source-"));
try {
  await $`git -C ${root} -c tar.umask=022 archive ${commit} | tar -xpC ${source}`;
  await buildArtifacts();
} finally {
  rmSync(source, { recursive: true });
}
for (const file of readdirSync(out).sort()) console.log(join(out, file));

async function selectCommit(name: string | undefined): Promise<string> {
  const git = (...words: readonly string[]) => $`git -C ${root} ${words}`.quiet().nothrow();
  const resolved = await git("rev-parse", "--verify", `${name ?? "HEAD"}^{commit}`);
  if (resolved.exitCode !== 0) reject(`${name ?? "HEAD"} is not a commit of a clone at ${root}`);
  const hash = resolved.text().trim();
  if (name === undefined && (await git("status", "--porcelain")).text() !== "") {
    reject("the checkout has changes; commit them, or build without them with --commit HEAD");
  }
  if ((await git("diff", "--quiet", hash, "--", "bun.lock", "scripts/bun")).exitCode !== 0) {
    reject(`${name} has other dependencies than this checkout; check it out first`);
  }
  return hash;
}

async function buildArtifacts(): Promise<void> {
  const { version } = await Bun.file(join(source, "package.json")).json();
  const time = (await $`git -C ${root} show -s --format=%ct ${commit}`.text()).trim();
  const env = { ...process.env, SOURCE_DATE_EPOCH: time, LC_ALL: "C", NL_BUN: process.execPath };
  const licences = join(out, "THIRD-PARTY-LICENSES.txt");
  await Bun.write(licences, thirdPartyLicences(root));
  for (const platform of platforms) {
    console.error(`building ${platform} …`);
    const binary = join(source, "dist", "nl");
    const target = ["--target", `bun-${platform}`, "--runtime", await fetchRuntime(platform)];
    await $`${process.execPath} scripts/build.ts ${target} ${binary} > /dev/null`.cwd(source);
    await $`gzip -nc ${binary} > ${join(out, `nl-${platform}.gz`)}`;
    const architecture = PLATFORMS.get(platform);
    if (architecture == null) continue;
    const file = join(out, `nl_${version}_${architecture}.deb`);
    await $`${source}/scripts/debian/build ${binary} ${architecture} ${file} ${licences} > /dev/null`.env(
      env,
    );
  }
  await $`npm pack --silent --pack-destination ${out} > /dev/null`.cwd(source);
  await $`cp scripts/install.sh LICENSE ${out}`.cwd(source);
  const sums = await $`sha256sum ${readdirSync(out).sort()}`.cwd(out).text();
  await Bun.write(join(out, "SHA256SUMS"), sums);
}
