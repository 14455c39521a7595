import { existsSync } from "node:fs";
import { join } from "node:path";
import { ENVIRONMENTS, findTool, TOOLS, type Tool } from "../tests/support/requirements.ts";
import { PARTS, partsNamed } from "./testing/parts.ts";

/**
 * Installs the outside programs that tests run. With `release [PART…]`, it adds those of the release
 * tier's parts, such as QEMU. `scripts/test skipped` reports what is still missing.
 */

/** Needed by the harness, the benchmarks and this script rather than by one test. */
const DEBIAN_BASE = ["etcd-server", "mmdebstrap", "procps", "python3-venv"];
/** The release tier compares nl's time zone rules with the machine's, so those must be current. */
const UPDATED_FOR_RELEASE = ["tzdata"];

const [tier, ...names] = process.argv.slice(2);
const parts = tier !== "release" ? [] : names.length === 0 ? PARTS : names.flatMap(partsNamed);
const partPackages = parts.flatMap(({ programs = {} }) => Object.values(programs));
const tools: readonly Tool[] = Object.values(TOOLS);
const results = [installDebian(), unpackDebian(), installPython(), installConda()];
process.exit(results.includes(false) ? 1 : 0);

function installDebian(): boolean {
  const lacking = [...new Set([...DEBIAN_BASE, ...packagesFrom("debian"), ...partPackages])].filter(
    (name) => !isInstalled(name) || (tier === "release" && UPDATED_FOR_RELEASE.includes(name)),
  );
  if (lacking.length === 0) return true;
  if (process.getuid?.() !== 0 || Bun.which("apt-get") === null) {
    console.log(`not installed (needs root and apt-get): ${lacking.join(" ")}`);
    return true;
  }
  console.log(`installing ${lacking.join(" ")}`);
  return (
    run("apt-get", "update", "-qq") &&
    run("apt-get", "install", "-y", "-qq", "--no-install-recommends", ...lacking)
  );
}

function isInstalled(name: string): boolean {
  return Bun.which("dpkg") !== null && Bun.spawnSync(["dpkg", "-s", name]).success;
}

function unpackDebian(): boolean {
  if (tools.every((tool) => tool.from !== "unpacked" || findTool(tool) !== null)) return true;
  const packages = packagesFrom("unpacked");
  if (Bun.which("apt-get") === null) {
    console.log(`not unpacked (needs apt-get): ${packages.join(" ")}`);
    return true;
  }
  console.log(`unpacking ${packages.join(" ")} in ${ENVIRONMENTS.unpacked}`);
  const script = `mkdir -p "$0" && cd "$0" &&
    { apt-get download -qq "$@" || { apt-get update -qq && apt-get download -qq "$@"; }; } &&
    for file in *.deb; do dpkg-deb --extract "$file" . && rm "$file" || exit; done`;
  return run("sh", "-c", script, ENVIRONMENTS.unpacked, ...packages);
}

function installPython(): boolean {
  const pip = join(ENVIRONMENTS.python, "bin", "pip");
  console.log(`installing ${packagesFrom("python").join(" ")} in ${ENVIRONMENTS.python}`);
  return (
    (existsSync(pip) || run("python3", "-m", "venv", ENVIRONMENTS.python)) &&
    run(pip, "install", "--quiet", "--disable-pip-version-check", ...packagesFrom("python"))
  );
}

function installConda(): boolean {
  if (tools.every((tool) => tool.from !== "conda" || findTool(tool) !== null)) return true;
  const packages = packagesFrom("conda");
  if (Bun.which("micromamba") === null) {
    console.log(`not installed (needs micromamba): ${packages.join(" ")}`);
    return true;
  }
  console.log(`installing ${packages.join(" ")} in ${ENVIRONMENTS.conda}`);
  const into = ["--prefix", ENVIRONMENTS.conda, "--channel", "conda-forge"];
  return run("micromamba", "create", "--yes", "--quiet", ...into, ...packages);
}

function packagesFrom(source: Tool["from"]): readonly string[] {
  return tools.filter(({ from }) => from === source).flatMap(({ packages }) => packages);
}

function run(...command: readonly string[]): boolean {
  if (Bun.which(command[0] ?? "") === null) {
    console.log(`${command[0]} is not installed`);
    return false;
  }
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  return Bun.spawnSync([...command], { env, stdout: "ignore", stderr: "inherit" }).success;
}
