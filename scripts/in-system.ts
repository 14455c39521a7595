import { chmodSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { $ } from "bun";
import { RunningSystem } from "../tests/systems/running-system.ts";
import { ACCOUNTS, SYSTEMS } from "../tests/systems/systems.ts";
import { reject } from "./command-line.ts";

/** Runs a shell command in a fresh clone of HEAD, in one of the systems of tests/systems. */

const AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt";

const [name, accountName, script, ...rest] = process.argv.slice(2);
const system = SYSTEMS.find((one) => one.name === name);
const account = ACCOUNTS.find((one) => one === accountName);
if (system === undefined || account === undefined || script === undefined || rest.length > 0) {
  const names = SYSTEMS.map((one) => one.name).join("|");
  reject(`usage: scripts/bun scripts/in-system.ts ${names} ${ACCOUNTS.join("|")} 'COMMAND'`);
}

const clone = mkdtempSync(join(tmpdir(), "nl-clone-"));
process.on("exit", () => rmSync(clone, { recursive: true }));
process.on("SIGINT", () => process.exit(130));
await $`git clone --quiet --no-local --single-branch ${join(import.meta.dir, "..")} ${clone}`;
chmodSync(clone, 0o755);

// The first install reaches the package registry as this machine does.
const trust = [`--volume=${AUTHORITIES}:/srv/ca.crt:ro`, "--env=NODE_EXTRA_CA_CERTS=/srv/ca.crt"];
const running = await RunningSystem.start(system, [
  ...["HTTPS_PROXY", "https_proxy", "NPM_CONFIG_REGISTRY"].map((variable) => `--env=${variable}`),
  ...(existsSync(AUTHORITIES) ? trust : []),
  `--volume=${clone}:/srv/clone:ro`,
]);
const argv = running.shell(account, `cp -R /srv/clone nl; cd nl\n${script}`);
const exitCode = await Bun.spawn(argv, { stdout: "inherit", stderr: "inherit" }).exited;
await running.stop();
process.exit(exitCode);
