import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";
import { SANDBOXES } from "./sandboxes.ts";

/**
 * Runs in a mount namespace of its own, where /usr/local and /etc/ssl hold only marker files. Prints
 * what the jobs of the sandbox that its argument names could read or write, as JSON.
 */

const [, create] = SANDBOXES.find(([name]) => name === process.argv[2]) ?? SANDBOXES[0];
const lab = new DriverLab(
  (hostDirectory) => new ProcessDriver({ sandbox: create(), cgroups: null, hostDirectory }),
);
const sh = (script: string): readonly string[] => ["sh", "-c", script];

async function read(uid: number, gid: number, array = ""): Promise<string> {
  const script = "cd /usr/local; id -u; cat public nl/key data/table a/b/c/* /etc/ssl/private/key";
  const launch = { uid, gid, array, sealed: ["/usr/local/nl"] };
  const { stdout } = await lab.run(sh(script), { user: `${uid}:${gid}` }, launch);
  return stdout.trim().replaceAll("\n", " ");
}

/** The job waits for its input, which ends after the mounts. */
async function readLaterMounts(): Promise<string> {
  const mounted = Promise.withResolvers<void>();
  async function* stdin(): AsyncGenerator<Uint8Array> {
    await mounted.promise;
    yield Buffer.from("\n");
  }
  const script = "echo started; read _; cat /ro/new/file /usr/local/new/file /rw/new/file";
  const mounts = ["ro", "rw"].map((name) => ({
    source: `/mnt/${name}`,
    target: `/${name}`,
    readOnly: name === "ro",
  }));
  const parents = ["/mnt/ro", "/mnt/rw", "/usr/local"];
  for (const parent of parents) mkdirSync(join(parent, "new"), { recursive: true });
  const started = await lab.start(sh(script), {}, { mounts, stdin: stdin() });
  await firstOutput(started);
  for (const parent of parents) {
    await $`mount -t tmpfs later ${parent}/new`;
    writeFileSync(join(parent, "new/file"), `${parent}\n`);
  }
  mounted.resolve();
  return (await lab.end(started)).stdout;
}

const seen = {
  nobody: await read(65_534, 65_534),
  user: await read(1, 65_534),
  group: await read(65_534, 1),
  element: await read(1, 1, "array"),
  later: await readLaterMounts(),
};
await lab.driver.close?.();
lab.remove();
console.log(JSON.stringify(seen));
