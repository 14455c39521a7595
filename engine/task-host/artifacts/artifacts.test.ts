import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { omissionNote } from "../../model/blobs/omitted-artifacts.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { BATCH_SCRIPT_PATH } from "../../model/jobs/spec-kinds.ts";
import { DEPTH_MAX } from "../files/job-directory.ts";
import { UPLOAD_DIRECTORY } from "../files/unpack-upload.ts";
import { makeArtifactDirectories } from "./artifact-directories.ts";
import { collectArtifacts } from "./collect-artifacts.ts";
import { readArtifacts } from "./read-artifacts.ts";
import { recordUnpackedTime } from "./unpacked-time.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-artifacts-"));
  mkdirSync(join(directory, "output"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const specOf = (spec: Partial<JobSpec>): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: "",
  command: ["x"],
  image: "",
  env: {},
  labels: {},
  ...spec,
});

/** Writes files as the task would, by the paths that it sees. */
function leave(spec: JobSpec, paths: readonly string[]): void {
  const mounts = makeArtifactDirectories(spec, directory);
  for (const path of paths) {
    const position = mounts.find(({ target }) => path.startsWith(`${target}/`));
    if (position === undefined) throw new Error(`${path} is on no disk`);
    const file = join(position.source, path.slice(position.target.length));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, path);
  }
}

async function kept(path = ""): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const chunk of readArtifacts(join(directory, "output"), { path, list: false })) {
    found[chunk.path] = `${found[chunk.path] ?? ""}${Buffer.from(chunk.data).toString()}`;
  }
  return found;
}

const collect = async (spec: JobSpec): Promise<string> =>
  (await collectArtifacts(spec, { directory, target: join(directory, "output") })).note;

test("collects matching files and whole directories, and reports unmatched patterns", async () => {
  const spec = specOf({ artifacts: ["*.csv", "out", "/tmp/r-*/x", "none/*"] });
  const wanted = ["/work/a b.csv", "/work/out/deep/é", "/tmp/r-1/x"];
  leave(spec, [...wanted, "/work/deep/b.csv", "/tmp/other"]);

  const output = await collect(spec);

  expect(output).toBe("artifacts: no files match none/*");
  expect(await kept()).toEqual({
    out: "",
    "out/deep": "",
    "/tmp/r-1/x": "/tmp/r-1/x",
    "a b.csv": "/work/a b.csv",
    "out/deep/é": "/work/out/deep/é",
  });
  expect(Object.keys(await kept("out"))).toEqual(["out", "out/deep", "out/deep/é"]);
});

test("keeps and reports a directory without files", async () => {
  const spec = specOf({ artifacts: ["dump", "*.log"] });
  leave(spec, ["/work/a.log"]);
  const work = makeArtifactDirectories(spec, directory)[0]?.source ?? "";
  mkdirSync(join(work, "dump/monday"), { recursive: true });

  expect(await collect(spec)).toBe("artifacts: no files match dump");
  expect(await kept("dump")).toEqual({ dump: "", "dump/monday": "" });
});

test("names are relative to the workdir", async () => {
  const spec = specOf({ workdir: "/work/src", artifacts: ["out/*"] });
  leave(spec, ["/work/src/out/a", "/work/out/b"]);

  expect(await collect(spec)).toBe("");

  expect(await kept()).toEqual({ "out/a": "/work/src/out/a" });
});

test("follows no link, to a file or to a directory", async () => {
  const spec = specOf({ artifacts: ["**"] });
  leave(spec, ["/work/real"]);
  const secrets = join(directory, "secrets");
  mkdirSync(secrets);
  writeFileSync(join(secrets, "key"), "secret");
  const work = makeArtifactDirectories(spec, directory)[0]?.source ?? "";
  symlinkSync(join(secrets, "key"), join(work, "file"));
  symlinkSync(secrets, join(work, "directory"));

  await collect(spec);

  expect(await kept()).toEqual({ real: "/work/real", file: "", directory: "" });
});

test("skips and reports files over the limit", async () => {
  const spec = specOf({ artifacts: ["*"] });
  leave(spec, ["/work/small"]);
  const work = makeArtifactDirectories(spec, directory)[0]?.source ?? "";

  Bun.spawnSync(["truncate", "-s", "11G", join(work, "large")]);
  linkSync(join(work, "small"), join(work, "same"));

  const output = await collect(spec);

  expect(output).toContain("1 skipped");
  expect(Object.keys(await kept())).toEqual(["same", "small"]);
});

test("moves a file that has hard links, and keeps the mode of each", async () => {
  const spec = specOf({ artifacts: ["*"] });
  const work = makeArtifactDirectories(spec, directory)[0]?.source ?? "";
  writeFileSync(join(work, "a"), "data", { mode: 0o700 });
  linkSync(join(work, "a"), join(work, "b"));
  const output = join(directory, "output");

  await collect(spec);

  const files = await Array.fromAsync(readArtifacts(output, { path: "", list: true }));
  expect(files.map(({ mode }) => mode)).toEqual([0o700, 0o700]);
  expect(statSync(join(output, "artifact-0")).nlink).toBe(2);
});

test("leaves files in a volume in place", async () => {
  const volumes = [{ source: "/srv/data", target: "/work/", readOnly: false }];
  const spec = specOf({ volumes, artifacts: ["x"] });

  expect(makeArtifactDirectories(spec, directory)).toEqual([]);
  expect(await collect(spec)).toBe("artifacts: no files match x");
});

test("keeps a matching link, and reports a result that is too large for a variable", async () => {
  const spec = specOf({ artifacts: ["out", "./r.json"], result: "./r.json" });
  leave(spec, ["/work/out/lib.so.1"]);
  const work = makeArtifactDirectories(spec, directory)[0]?.source ?? "";
  symlinkSync("lib.so.1", join(work, "out/lib.so"));
  symlinkSync("out", join(work, "unwanted"));
  writeFileSync(join(work, "r.json"), "1".repeat(64 * 1024 + 1));

  const output = await collect(spec);

  expect(Object.keys(await kept())).toEqual(["out", "out/lib.so", "out/lib.so.1", "r.json"]);
  expect(output).toContain("result: over 64 KiB");
});

test.each([
  ["out", true],
  ["**/x", true],
  ["{out/a,b}", true],
  ["*.csv", false],
  ["other/*", false],
])("a directory that is too deep below out is an omission for %s: %p", async (glob, isOmitted) => {
  const spec = specOf({ artifacts: [glob] });
  leave(spec, [`/work/out/${"a/".repeat(DEPTH_MAX + 1)}x`]);

  expect(omissionNote(await collect(spec)) !== null).toBe(isOmitted);
});

test("an omission is reported first, because a long detail is cut off", async () => {
  const spec = specOf({ artifacts: ["none", "large"] });
  leave(spec, ["/work/large"]);
  truncateSync(join(makeArtifactDirectories(spec, directory)[0]?.source ?? "", "large"), 2 ** 34);

  const detail = await collect(spec);

  expect(detail).toStartWith(`${omissionNote(detail)}; `);
});

test.each([
  [
    "its size",
    { artifactLimitBytes: 2 ** 20, minFreeBytes: 0 },
    "limit",
    "1.0 MiB (artifact-limit)",
  ],
  ["lack of space", { artifactLimitBytes: 2 ** 30, minFreeBytes: 2 ** 52 }, "unsaved", "min-free"],
] as const)("a file that is dropped for %s is a failure", async (_, limits, failure, words) => {
  const spec = specOf({ artifacts: ["*"] });
  leave(spec, ["/work/large", "/work/small"]);
  truncateSync(join(directory, "artifacts-work/large"), 2 ** 27);

  const collected = await collectArtifacts(spec, {
    directory,
    target: join(directory, "output"),
    limits,
  });

  expect(collected).toMatchObject({ failure, note: expect.stringContaining(words) });
  expect(Object.keys(await kept())).toEqual(["small"]);
});

test.each([
  [true, 10],
  [false, 102],
])("if sharing is %p, 101 small artifacts and a large one take %i files", async (may, count) => {
  const spec = specOf({ artifacts: ["*"] });
  const names = Array.from({ length: 100 }, (_, at) => `${at}`);
  const others = { empty: "", large: "x".repeat(70_000) };
  leave(
    spec,
    names.map((name) => `/work/${name}`),
  );
  for (const [name, text] of Object.entries(others))
    writeFileSync(join(directory, "artifacts-work", name), text);

  const task = { directory, target: join(directory, "output"), mayShareFiles: may };
  expect((await collectArtifacts(spec, task)).note).toBe("");

  const stored = readdirSync(task.target).filter((name) => /^artifact-/.test(name));
  expect(stored).toHaveLength(count);
  const small = Object.fromEntries(names.map((name) => [name, `/work/${name}`]));
  expect(await kept()).toEqual({ ...small, ...others });
});

test("too many artifacts are a failure, and so is a name that is not UTF-8", async () => {
  const spec = specOf({ artifacts: ["*"] });
  const [work, task] = [
    join(directory, "artifacts-work"),
    { directory, target: join(directory, "output") },
  ];
  leave(spec, []);
  writeFileSync(Buffer.from(`${work}/\xff`, "latin1"), "");
  const misnamed = await collectArtifacts(spec, task);
  leave(spec, []);
  symlinkSync("x", `${work}/0`);
  for (let name = 1; name <= 10_000; name++) linkSync(`${work}/0`, `${work}/${name}`);

  const many = await collectArtifacts(spec, task);

  expect(misnamed).toMatchObject({ failure: "unsaved", note: expect.stringContaining("UTF-8") });
  expect(many).toMatchObject({ failure: "limit", note: expect.stringContaining("10000") });
});

test.each([
  [2, 1, ["0", "1", "out"], null],
  [10_000, 1, ["out"], null],
  [2, 101, [], "limit"],
] as const)(
  "a batch script with %d uploaded files that writes %d bytes keeps %j",
  async (count, bytes, names, failure) => {
    const files = [{ path: BATCH_SCRIPT_PATH, content: "", executable: true }];
    const spec = specOf({ artifacts: ["**"], upload: "a", files });
    const work = join(directory, UPLOAD_DIRECTORY);
    await Bun.write(`${work}/0`, "");
    for (let name = 1; name < count; name++) linkSync(`${work}/0`, `${work}/${name}`);
    await recordUnpackedTime(spec, directory);
    writeFileSync(`${work}/out`, "x".repeat(bytes));
    const limits = { artifactLimitBytes: 100, minFreeBytes: 0 };

    const collected = await collectArtifacts(spec, {
      directory,
      target: join(directory, "output"),
      limits,
    });

    expect(collected.failure).toBe(failure);
    expect(Object.keys(await kept()).sort()).toEqual([...names]);
  },
);

test.each([
  ["nothing", [], [], "missing"],
  ["nothing, and has uploaded a match", ["result.csv"], [], "missing"],
  ["over an uploaded match", ["result.csv"], ["result.csv"], null],
  ["a match of one pattern", [], ["a.log"], null],
])("a job that needs artifacts writes %s", async (_, uploaded, written, failure) => {
  const spec = specOf({ artifacts: ["result.csv", "*.log"], upload: "a".repeat(64) });
  const work = join(directory, UPLOAD_DIRECTORY);
  mkdirSync(work);
  for (const name of uploaded) writeFileSync(join(work, name), "old");
  await recordUnpackedTime(spec, directory);
  for (const name of written) writeFileSync(join(work, name), "old");

  const task = { directory, target: join(directory, "output"), needsArtifacts: true };
  const collected = await collectArtifacts(spec, task);

  expect<unknown>(collected.failure).toBe(failure);
  expect(collected.note.includes("outputs: optional")).toBe(failure !== null);
});

test.each([
  ["only its result", ["dump", "r.json"], "", "missing"],
  ["a result that its pattern matches", ["*.json", "r.json"], "", null],
  ["the result that is its only artifact", ["r.json"], "", null],
  ["a link to a file that is not kept", ["dump", "r.json"], "real", "missing"],
  ["a link with its file", ["dump", "real", "r.json"], "real", null],
  ["a link into a volume", ["dump", "r.json"], "/data/real", null],
])("a job that needs artifacts leaves %s", async (_, artifacts, link, failure) => {
  const spec = specOf({ artifacts, result: "r.json", upload: "a".repeat(64) });
  const work = join(directory, UPLOAD_DIRECTORY);
  mkdirSync(work);
  await recordUnpackedTime(spec, directory);
  for (const name of ["r.json", "real"]) writeFileSync(join(work, name), "1");
  if (link !== "") symlinkSync(link, join(work, "dump"));

  const task = { directory, target: join(directory, "output"), needsArtifacts: true };

  expect<unknown>((await collectArtifacts(spec, task)).failure).toBe(failure);
});
