import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  ENVIRONMENTS,
  findTool,
  NEW_DOCKER,
  TOOLS,
  type Tool,
} from "../tests/support/requirements.ts";
import { PARTS, partsNamed } from "./testing/parts.ts";

/**
 * Installs the outside programs that tests run. With `release [PART…]`, it adds those of the release
 * tier's parts, such as QEMU. `scripts/test skipped` reports what is still missing.
 */

/** Needed by the harness, the benchmarks and this script rather than by one test. */
const DEBIAN_BASE = ["etcd-server", "libpam0g-dev", "mmdebstrap", "procps", "python3-venv"];
/** The release tier compares nl's time zone rules with the machine's, so those must be current. */
const UPDATED_FOR_RELEASE = ["tzdata"];

/** Defines `apt` with its own sources and lists, so the machine never sees Debian unstable. */
const UNSTABLE_APT = `work=$(mktemp -d); trap 'rm -r "$work"' EXIT; cd "$work"; mkdir -p lists/partial
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
  apt() {
    apt-get -qq -o "Dir::Etc::SourceList=$work/list" -o Dir::Etc::SourceParts=- \\
      -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o APT::Sandbox::User=root "$@"
  }
  update() {
    echo "$1 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >list
    apt update
  }`;

const [tier, ...names] = process.argv.slice(2);
const parts = tier !== "release" ? [] : names.length === 0 ? PARTS : names.flatMap(partsNamed);
const partPackages = parts.flatMap(({ programs = {} }) => Object.values(programs));
const tools: readonly Tool[] = Object.values(TOOLS);
const results = [
  installDebian(),
  unpackDebian(),
  compile(),
  unpackDocker(),
  installPython(),
  installConda(),
];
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

function compile(): boolean {
  if (tools.every((tool) => tool.from !== "compiled" || findTool(tool) !== null)) return true;
  const packages = packagesFrom("compiled");
  if (Bun.which("apt-get") === null) {
    console.log(`not compiled (needs apt-get): ${packages.join(" ")}`);
    return true;
  }
  console.log(`compiling ${packages.join(" ")} in ${ENVIRONMENTS.compiled}`);
  // cronie declares functions with empty parentheses, which mean "no parameters" in GCC's default, C23.
  const script = `${UNSTABLE_APT}
    update deb-src; apt source --download-only "$@"; mkdir -p "$0/bin"
    for name; do (
      tar xf "$name"_*.orig.tar.*; cd "$name"-*/
      ./configure --quiet --prefix=/usr --sysconfdir=/etc --localstatedir=/var --with-pam \\
        --with-inotify --with-editor=vi CFLAGS='-O2 -std=gnu17'
      make --quiet install DESTDIR="$work/root"
    ); done
    cp root/usr/*bin/* "$0/bin"`;
  return run("sh", "-ec", script, ENVIRONMENTS.compiled, ...packages);
}

/** It is unpacked, because installing it would replace the machine's Docker. */
function unpackDocker(): boolean {
  const { packages, directory, daemon } = NEW_DOCKER;
  if (!parts.some(({ name }) => name === "new-docker") || existsSync(daemon)) return true;
  console.log(`unpacking ${packages.join(" ")} of Debian unstable in ${directory}`);
  const script = `${UNSTABLE_APT}
    update deb; apt download "$@"; mkdir -p "$0"
    for file in *.deb; do dpkg-deb --extract "$file" "$0"; done`;
  return run("sh", "-ec", script, directory, ...packages);
}

function installPython(): boolean {
  const pip = join(ENVIRONMENTS.python, "bin", "pip");
  // Compiling an indirect dependency that has no wheel for this Python yet can take many minutes.
  const options = ["--quiet", "--disable-pip-version-check", "--prefer-binary"];
  console.log(`installing ${packagesFrom("python").join(" ")} in ${ENVIRONMENTS.python}`);
  return (
    (existsSync(pip) || run("python3", "-m", "venv", ENVIRONMENTS.python)) &&
    run(pip, "install", ...options, ...packagesFrom("python"))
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
