import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import {
  closeSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { writePermissions } from "../../engine/task-host/server/permissions-file.ts";
import { findSpace, withStoreLimit } from "./check-space.ts";

const MIB = 1024 * 1024;
const top = mkdtempSync(join(tmpdir(), "nl-space-"));
const root = join(top, "data");
afterAll(() => Bun.spawnSync(["rm", "-rf", top]));

function create(path: string, mebibytes: number): string {
  const full = join(root, path);
  mkdirSync(dirname(full), { recursive: true });
  writeFileSync(full, randomBytes(mebibytes * MIB));
  return full;
}

for (const [path, mebibytes] of Object.entries({
  "cluster.json": 0,
  "n1/node.json": 0,
  "n2/node.json": 0,
  "n1/store/a": 2,
  "n2/uploads/b": 1,
  "n1/log.sqlite": 4,
  "n1/tasks-9/tasks/a.1/tmp/c": 1,
  "user-cache/ann/packages": 2,
  "forgotten/d": 5,
  "../models/e": 6,
})) {
  create(path, mebibytes);
}
linkSync(join(root, "n1/store/a"), join(root, "n1/tasks-9/tasks/a.1/linked"));
symlinkSync(join(top, "models"), join(root, "n1/tasks-9/tasks/a.1/elsewhere"));
writeFileSync(Buffer.from(`${root}/n1/tasks-9/tasks/a.1/caf\xe9`, "latin1"), randomBytes(MIB));
// The volume contains the data directory.
writePermissions(join(root, "n1/tasks-9"), { ...NO_PERMISSIONS, volumes: { all: top } });

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** In MiB. The whole disk is the part `on the disk of …`. */
function partsOf(directory: string): Readonly<Record<string, number>> {
  const found = findSpace(directory)[0]?.detail.matchAll(/([\d.]+) (\w*B) ([a-z ]+)/g) ?? [];
  return Object.fromEntries(
    [...found].map(([, amount, unit = "", name]) => [
      name,
      (Number(amount) * 1024 ** UNITS.indexOf(unit)) / MIB,
    ]),
  );
}

const about = (mebibytes: number) => expect.closeTo(mebibytes, 0);

test("counts each file of the data directory and the volumes once", () => {
  expect(partsOf(root)).toMatchObject({
    "job data": about(3),
    tasks: about(2),
    caches: about(2),
    volumes: about(6),
    "log and reserve": about(4),
    "other files in the data directory": about(5),
  });
});

test("the parts add up to the file system", () => {
  const { "on the disk of n": size = 0, ...parts } = partsOf(root);

  const total = Object.values(parts).reduce((a, b) => a + b, 0);

  expect(total / size).toBeCloseTo(1, 1.7);
});

test("for one node of nl up, also measures what it shares with the others", () => {
  expect(partsOf(join(root, "n1"))).toMatchObject({
    "job data": about(2),
    caches: about(2),
    "other nodes": about(1),
  });
});

test("finds open deleted files, and counts the unpack cache among the caches", () => {
  const paths = [create("n1/tasks-9/input-1", 3), create("n1/tasks-9/tasks/a.1/tmp/spill", 7)];
  const descriptors = [...paths, ...paths].map((path) => openSync(path, "r"));
  for (const path of paths) rmSync(path);

  const parts = partsOf(root);

  for (const descriptor of descriptors) closeSync(descriptor);
  // Other tests may have such files on this disk too.
  expect(parts["open deleted files"]).toBeGreaterThanOrEqual(7);
  expect(parts).toMatchObject({ caches: about(5), tasks: about(2) });
});

test("counts a kept /work among the caches", () => {
  const path = create("n1/tasks-9/kept-work/a/file", 3);

  const parts = partsOf(root);

  rmSync(path);
  expect(parts).toMatchObject({ caches: about(5), tasks: about(2) });
});

test("names a task that it cannot read, but not the task's own files", () => {
  const task = join(root, "n1/tasks-9/tasks/deep.1");
  mkdirSync(task);
  // Not even root can read a path of this length.
  const nest = "for i in $(seq 25); do mkdir $0; cd -P $0; done";
  Bun.spawnSync(["sh", "-c", nest, "x".repeat(200)], { cwd: task });

  const [finding] = findSpace(root);

  Bun.spawnSync(["rm", "-rf", task]);
  expect(finding?.detail).toEndWith(` free; cannot read ${task}`);
});

test("names what it had no time to measure", () => {
  expect(findSpace(root, -1)[0]?.detail).toMatch(/ free; too many files to measure in \/.* more$/);
});

test("adds the limit only if every node reports one", async () => {
  const nodes = [
    { nodeId: "n1", storeLimitBytes: 36 * MIB },
    { nodeId: "n2" },
    { nodeId: "n3", storeLimitBytes: 37 * MIB },
  ];
  const client = { getLiveUsage: async () => ok({ nodes }) } as unknown as Client;
  const findings = findSpace(root);

  const [limited] = await withStoreLimit(findings, client, ["n1"]);
  const [shared] = await withStoreLimit(findings, client, ["n1", "n3"]);

  expect(limited?.detail).toContain(" job data (limit 36.0 MiB), ");
  expect(shared?.detail).toContain(" job data (limit 36.0 MiB per node), ");
  expect(await withStoreLimit(findings, client, ["n1", "n2"])).toEqual(findings);
});
