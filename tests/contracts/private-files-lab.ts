import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { stat } from "node:fs/promises";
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
  const files = "public nl/key data/table a/b/c/* bin/* latin/*/* acl /etc/ssl/private/key";
  const script = `cd /usr/local; id -u; ./execute-only runs; cat ${files}`;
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

/** No server answers for this file system. Closing the descriptor disconnects it. */
function mountFuse(name: string, options: string): number {
  const fd = openSync("/dev/fuse", "r+");
  const flags = ["-i", "-t", "fuse", "-o", `fd=0,rootmode=40000,${options}`];
  mkdirSync(`/usr/local/${name}`);
  Bun.spawnSync(["mount", ...flags, name, `/usr/local/${name}`], { stdin: fd });
  return fd;
}

/** A job with its own IDs waits for the file system, but must leave the host a thread for files. */
async function readWithOutage(): Promise<readonly string[]> {
  const fd = mountFuse("remote", "user_id=0,group_id=0,allow_other");
  const waiting = read(1, 65_534);
  const unanswered = await read(65_534, 65_534);
  await stat("/");
  closeSync(fd);
  return [unanswered, await waiting];
}

/** Only its user may enter such a mount, so root cannot search it. */
async function listForeignMount(): Promise<string> {
  closeSync(mountFuse("foreign", "user_id=1,group_id=1"));
  const list = sh("ls -A /usr/local/foreign && echo empty");
  return lab.run(list, { user: "1:1" }, { uid: 1, gid: 1 }).then(({ stdout }) => stdout, String);
}

const seen = {
  nobody: await read(65_534, 65_534),
  user: await read(1, 65_534),
  group: await read(65_534, 1),
  element: await read(1, 1, "array"),
  later: await readLaterMounts(),
  outage: await readWithOutage(),
  foreign: await listForeignMount(),
};
await lab.driver.close?.();
lab.remove();
console.log(JSON.stringify(seen));
