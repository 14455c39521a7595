import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PrivateDocker } from "../tests/support/private-docker.ts";
import { NEW_DOCKER } from "../tests/support/requirements.ts";
import { reject } from "./command-line.ts";

/**
 * Runs the Docker tests, or the given files, against the daemon of Debian unstable with the
 * containerd image store. They run in the daemon's namespaces, so their registries are on its
 * loopback, and the machine's own daemon is out of reach.
 */

const VERSION_MIN = 28;
const FILES = [
  "tests/contracts/docker-leftovers.test.ts",
  "tests/contracts/docker-registry.test.ts",
  "tests/contracts/docker-sandbox.test.ts",
  "tests/contracts/reused-containers.test.ts",
  "tests/contracts/reused-host.test.ts",
  "tests/contracts/task-driver.test.ts",
  "tests/contracts/task-host-lifecycle.test.ts",
  "tests/integrations/docker-images.test.ts",
  "tests/integrations/docker-restarts.test.ts",
];

if (!existsSync(NEW_DOCKER.daemon))
  reject(
    "Docker is not unpacked: run scripts/bun scripts/install-test-tools.ts release new-docker",
  );

const { DOCKER_HOST: _, ...inherited } = process.env;
const env = { ...inherited, PATH: [...NEW_DOCKER.path, process.env["PATH"]].join(":") };
const directory = mkdtempSync(join(tmpdir(), "nl-new-docker-"));
const daemon = await PrivateDocker.create(directory, env);
try {
  // The bridge is in the daemon's own network namespace.
  await daemon.start({ bridge: "" });
  const format = "{{.ServerVersion}} {{.DriverStatus}}";
  const description = (await daemon.docker("info", "--format", format)).trim();
  console.log(`Docker ${description}`);
  if (!(Number.parseInt(description, 10) >= VERSION_MIN && description.includes("io.containerd")))
    throw new Error(`Docker ${VERSION_MIN} or later with the containerd image store is needed`);
  await daemon.addTestImage();
  const files = process.argv.length > 2 ? process.argv.slice(2) : FILES;
  const command = [...daemon.enter, join(import.meta.dir, "test"), ...files];
  process.exitCode = await Bun.spawn(command, { env, stdout: "inherit", stderr: "inherit" }).exited;
} finally {
  await daemon.close();
  rmSync(directory, { recursive: true, force: true });
}
