import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tarHeader } from "../../lib/files/tar-header.ts";
import type { AttemptEnd } from "../../model/jobs/run-facts.ts";
import { LIMITS } from "../../model/limits.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { measureFileSystem } from "../../storage/disk/free-space.ts";
import { archivePath } from "../files/archive-path.ts";
import { unpackWork } from "../files/unpack-work.ts";
import { KeptWork } from "./kept-work.ts";
import { tracksChanges } from "./stamp-tree.ts";
import { WorkReuse } from "./work-reuse.ts";

/** Random edits and damage are in tests/uploads. */

let [root, hostDirectory, nowMillis] = ["", "", 0];
let keptWork: KeptWork;
beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), "nl-kept-"));
  hostDirectory = join(root, "host");
  fs.mkdirSync(join(root, "uploads"));
  const space = measureFileSystem(root);
  keptWork = new KeptWork(hostDirectory, () => ({ space, minFreeBytes: 0, nowMillis }));
});
afterEach(async () => {
  await keptWork.clear();
  fs.rmSync(root, { recursive: true, force: true });
});

/** Stores the files that the script creates, and returns the hash. */
function archive(script: string): string {
  const cwd = fs.mkdtempSync(join(root, "source-"));
  const { stdout } = Bun.spawnSync(["sh", "-ec", `${script}; tar -c $(find * ! -type d)`], { cwd });
  return store(stdout);
}

function store(tar: Uint8Array): string {
  const hash = Bun.CryptoHasher.hash("sha256", tar, "hex");
  fs.writeFileSync(archivePath(hostDirectory, hash), tar);
  return hash;
}

/** Returns the script's output, or why it has not started. */
async function run(archives: string[], script = "", end: AttemptEnd = "exited"): Promise<string> {
  const directory = fs.mkdtempSync(join(root, "task-"));
  const [path, user] = [join(directory, "upload"), { uid: 1, gid: 1 }];
  const reuse = new WorkReuse(keptWork, { path, owner: "alice", user });
  const { signal } = new AbortController();
  const node = { hostDirectory, keptWork, hasFreeSpace: () => true };
  const unpacked = await unpackWork({
    ...node,
    directory,
    hash: "",
    archives,
    user,
    reuse,
    signal,
  });
  if (!unpacked.ok) return unpacked.error;
  const { stdout } = Bun.spawnSync(["sh", "-c", script], { cwd: path });
  reuse.keep(end);
  return stdout.toString().trim();
}

test("a later archive replaces the files of an earlier one, whichever of them was kept", async () => {
  const [one, two] = [archive("echo 1 >f"), archive("echo 2 >f")];

  expect(await run([one], "cat f")).toBe("1");
  expect(await run([two, one], "cat f")).toBe("1");
  expect(await run([one, two], "cat f")).toBe("2");
  expect(await run([one, two, one], "cat f")).toBe("1");
});

test("no archive writes through the kept link of another", async () => {
  const [link, below] = [archive(`ln -s ${root} d`), archive("mkdir d; echo 1 >d/f")];
  await run([link]);

  expect(await run([link, below])).toContain(`${privateName("d")} is a symbolic link`);
});

test("the limit on expansion applies to all archives together, kept or not", async () => {
  const small = archive("echo 1 >f");
  const entry = {
    name: "g",
    link: "",
    size: 4 * 1024 ** 3,
    isExecutable: false,
    modifiedMillis: 0,
  };
  const large = store(Buffer.concat([...tarHeader(entry)]));
  expect(await run([small, large])).toContain("expands to more than 4 GiB");

  await run([small]);

  expect(await run([small, large])).toContain("expands to more than 4 GiB");
});

test("hard links stay linked", async () => {
  const linked = archive("echo 1 >f; ln f g");
  await run([linked], "rm f");

  expect(await run([linked], "echo 2 >f; cat g")).toBe("2");
});

describe.skipIf(!tracksChanges(tmpdir()))("a kept directory", () => {
  test("spares the reading of an archive until a job changes one of its files", async () => {
    const [data, code] = [archive("mkdir d; echo 1 >d/f"), archive("echo 2 >g")];
    await run([data, code], "rm g; touch d/new");
    fs.writeFileSync(archivePath(hostDirectory, data), "damaged");

    expect(await run([data, code], "cat d/* g; echo 3 >d/f")).toBe("1\n2");
    await expect(run([data, code])).rejects.toThrow("the upload on this node is damaged");
  });

  test("loses the job's own files without waiting for another attempt", async () => {
    await run([archive("echo 1 >f")], "echo 2 >secret");

    const find = ["find", hostDirectory, "-type", "f", "-printf", "%f"];
    while (Bun.spawnSync(find).stdout.toString() !== "f") await Bun.sleep(1);

    expect(keptWork.isEmpty).toBe(false);
  });

  test("serves one attempt at a time", async () => {
    const data = archive("echo 1 >f; echo 2 >g");
    await run([data]);

    const outputs = await Promise.all([1, 2, 3].map(() => run([data], "cat f; rm f")));

    expect(outputs).toEqual(["1", "1", "1"]);
  });

  test("is not left by an attempt whose processes may still run", async () => {
    await run([archive("echo 1 >f")], "", "agent-fault");

    expect(keptWork.isEmpty).toBe(true);
  });

  test.each(["expires", "is deleted with its upload"])("%s", async (how) => {
    const data = archive("echo 1 >f");
    await run([data]);
    expect(keptWork.isEmpty).toBe(false);

    nowMillis += how === "expires" ? LIMITS.keptWorkMillis : 60_000;
    if (how !== "expires") fs.rmSync(archivePath(hostDirectory, data));
    keptWork.sweep();

    expect(keptWork.isEmpty).toBe(true);
  });
});
