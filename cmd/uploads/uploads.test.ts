import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { failWith } from "../../engine/model/error-code.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { UploadFiles } from "../../engine/storage/job-data/upload-files.ts";
import { asFailure } from "../cli/nl-failure.ts";
import { realWorld } from "../cli/real-world.ts";
import type { World } from "../cli/world.ts";
import { certificateSet } from "../connection/certificate-set.ts";
import { Uploads } from "./uploads.ts";

let root = "";
let printed = "";
const at = (...parts: readonly string[]): string => join(root, ...parts);
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-upload-test-"));
  mkdirSync(at("source"));
  printed = "";
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(name: string, text: string): void {
  mkdirSync(join(at("source", name), ".."), { recursive: true });
  writeFileSync(at("source", name), text);
  utimesSync(at("source", name), 1_000, 1_000);
}

/** A fake node that stores uploads and records the requests. */
function node() {
  const files = new UploadFiles(at("uploads"));
  let sentBytes = 0;
  const client: Pick<Client, "putUpload"> = {
    async putUpload(chunk) {
      for (const { data } of chunk.patch?.steps ?? [chunk]) sentBytes += data.length;
      return files.put(chunk);
    },
  };
  return { client, sentBytes: () => sentBytes };
}

async function upload(client: Pick<Client, "putUpload">, path: string, own: Partial<World> = {}) {
  const args = { positionals: [], jobCommand: [] };
  const env = { PATH: process.env["PATH"], HOME: root, NL_DATA_DIR: at("data") };
  const err = (text: string | Uint8Array) => {
    printed += text;
  };
  const world = { ...realWorld(), env, err, errIsTerminal: false, ...own };
  const uploads = new Uploads({ args, world });
  const hash = await uploads.pack(path);
  await uploads.send({
    ...client,
    putUploadList: () => expect.unreachable(),
    listNodes: () => expect.unreachable(),
    whoAmI: () => expect.unreachable(),
  });
  return hash;
}

/** The entries of the tar that a node receives. */
async function sent(path: string, own: Partial<World> = {}): Promise<readonly string[]> {
  const hash = await upload(node().client, path, own);
  return shell(`tar -tf ${at("uploads", hash)}.tar`)
    .split("\n")
    .filter(Boolean);
}

function shell(script: string): string {
  const done = Bun.spawnSync(["sh", "-ec", script], { cwd: at("source") });
  if (!done.success) throw new Error(`${script}: ${done.stderr}`);
  return done.stdout.toString();
}

async function issueCertificates(directory: string): Promise<void> {
  const nodes = [{ id: "n1" as NodeId, host: "127.0.0.1" }];
  const now = Date.now() as UnixMillis;
  await certificateSet({ directory, clusterId: "dev-1", nodes, user: "alice", now });
}

test("a directory arrives as it is, without what git ignores", async () => {
  const long = `${"long-".repeat(30)}name.txt`;
  const big = "0123456789abcdef".repeat(200_000);
  write(".gitignore", "out/\n*.log\n");
  write("run.sh", "#!/bin/sh\n");
  chmodSync(at("source/run.sh"), 0o700);
  write(long, "long");
  write("größe.txt", "");
  write("big", big);
  write("debug.log", "ignored");
  write("out/result", "ignored");
  symlinkSync("run.sh", at("source/link"));
  const { client } = node();

  const hash = await upload(client, at("source"));
  mkdirSync(at("there"));
  const tar = Bun.spawnSync(["tar", "-xf", at("uploads", `${hash}.tar`), "-C", at("there")]);

  expect(tar.stderr.toString()).toBe("");
  const expected = [".gitignore", "big", "größe.txt", "link", long, "run.sh"];
  expect(readdirSync(at("there")).sort()).toEqual(expected.sort());
  expect(readFileSync(at("there/big"), "utf8") === big).toBe(true);
  expect(readlinkSync(at("there/link"))).toBe("run.sh");
  expect(lstatSync(at("there/run.sh")).mode & 0o777).toBe(0o755);
  expect(lstatSync(at("there", long)).mtimeMs).toBe(1_000_000);
});

test("an unchanged directory is not sent again, a changed one gets a new hash", async () => {
  write("a", "one");
  const { client, sentBytes } = node();

  const first = await upload(client, at("source"));
  const bytes = sentBytes();
  const second = await upload(client, at("source"));
  write("a", "two");
  const third = await upload(client, at("source"));

  expect(bytes).toBeGreaterThan(0);
  expect(second).toBe(first);
  expect(third).not.toBe(first);
  expect(sentBytes()).toBe(bytes + 512);
});

test("an upload that was interrupted continues where it ended", async () => {
  write("big", "0123456789abcdef".repeat(200_000));
  const { client, sentBytes } = node();
  const failing: typeof client = {
    putUpload: async (chunk) =>
      chunk.offset > 1_000_000 ? failWith("unreachable", "lost") : client.putUpload(chunk),
  };
  await expect(upload(failing, at("source"))).rejects.toThrow("lost");

  const hash = await upload(client, at("source"));

  expect(sentBytes()).toBe(lstatSync(at("uploads", `${hash}.tar`)).size);
});

test.each([
  ["several chunks in flight, and repeats one that was not taken", true],
  ["one chunk in flight unless the node allows more", false],
])("an upload keeps %s", async (_, mayPipeline) => {
  write("big", "0123456789abcdef".repeat(500_000));
  using _clock = spyOn(performance, "now").mockReturnValue(0);
  const { client } = node();
  let [open, openMax, queries] = [0, 0, 0];
  const putUpload: Client["putUpload"] = async (chunk) => {
    openMax = Math.max(openMax, ++open);
    queries += Number(chunk.data.length === 0);
    const isIgnored = chunk.isPipelined && chunk.offset > 6_000_000;
    const taken = await client.putUpload(
      isIgnored ? { ...chunk, data: Buffer.alloc(0), offset: 0 } : chunk,
    );
    open -= 1;
    return taken.ok ? { ...taken, value: { ...taken.value, mayPipeline } } : taken;
  };

  const hash = await upload({ putUpload }, at("source"));

  expect(readdirSync(at("uploads"))).toEqual([`${hash}.tar`]);
  expect([openMax > 1, queries]).toEqual([mayPipeline, 1]);
});

test("an upload that does not match its hash is not stored", async () => {
  const files = new UploadFiles(at("uploads"));
  const chunk = { hash: "0".repeat(64), totalBytes: 3, offset: 0, data: Buffer.from("abc") };

  expect(await files.put(chunk)).toMatchObject({
    ok: false,
    error: { message: "the directory changed during the upload" },
  });
  expect(await files.read(chunk.hash, 0)).toBeNull();
});

describe.each([
  ["outside a repository", "true"],
  ["in a repository", "git init -q ."],
  ["in a repository that git rejects", "git init -q .; echo '[broken' >.git/config"],
])("ignore rules hold for every spelling of the path %s", (_, setUp) => {
  test.each([
    ["with git", process.env["PATH"]],
    ["without git", "/nonexistent"],
  ])("%s", async (_, PATH) => {
    for (const name of ["app/.env", "app/sub/.env", "app/sub/a", "other/b"]) write(name, "");
    write("app/.gitignore", ".env\n");
    shell(`${setUp}; ln -s app link; ln -s app/sub deep; ln -s ../other app/outside`);
    const here = relative(process.cwd(), at("source"));

    for (const path of ["app", "app/", "app/.", "./app//", "link", "link/", "deep/.."]) {
      const names = await sent(`${here}/${path}`, { env: { PATH, HOME: root } });

      expect([path, ...names]).toEqual([path, ".gitignore", "outside", "sub/a"]);
    }
  });
});

test("rules of parent directories, the repository and the user apply, except to tracked files", async () => {
  for (const name of ["a.log", "b.tmp", "c.swp", "kept.log", "gen/kept", "gen/not", "main.c"]) {
    write(`app/${name}`, "");
  }
  write(".gitignore", "*.log\ngen/\n");
  write("../.config/git/ignore", "*.swp\n");
  shell("git init -q .; echo '*.tmp' >>.git/info/exclude; git add -f app/kept.log app/gen/kept");

  expect(await sent(at("source/app"))).toEqual(["gen/kept", "kept.log", "main.c"]);
});

test.each([
  [".gitignore", "dist\n*.js\n.env"],
  [".gitignore", "/web/\nlib/\n.env"],
  [".gitignore", "web/dist/*\n.env"],
  [".gitignore", "**/dist/**\n.env"],
  [".git/info/exclude", "dist/\n.env"],
  ["web/dist/.gitignore", "*\n.env\n.gitignore"],
])("a named directory is sent although %s has %j", async (file, rules) => {
  for (const name of ["app.js", "lib/a", ".env"]) write(`web/dist/${name}`, "");
  shell("git init -q .");
  write(file, rules);

  expect(await sent(at("source/web/dist"))).toEqual(["app.js", "lib/a"]);
});

test("rules that ignore everything with exceptions stay in force", async () => {
  for (const name of ["src/a.py", "src/secret"]) write(name, "");
  write(".gitignore", "*\n!*/\n!*.py\n");
  shell("git init -q .");
  const byOuterRules = await sent(at("source/src"));
  shell("mv .gitignore src; echo src >.gitignore");

  expect(byOuterRules).toEqual(["a.py"]);
  expect(await sent(at("source/src"))).toEqual(["a.py"]);
});

test("a submodule is sent by its own rules, and named if it is not initialized", async () => {
  for (const name of ["lib/a.log", "lib/b.o"]) write(name, "");
  write(".gitignore", "*.log\n");
  write("lib/.gitignore", "*.o\n");
  write(".gitmodules", '[submodule "absent"]\n\tpath = absent\n');
  shell(`git init -q .; git init -q lib; mkdir absent
    git update-index --add --cacheinfo 160000,${"1".repeat(40)},absent`);

  const names = await sent(at("source"));

  expect(names).toEqual([".gitignore", ".gitmodules", "absent/", "lib/.gitignore", "lib/a.log"]);
  expect(printed).toContain("left out absent/* (the submodule is not initialized");
});

test("names what cannot be sent, and prints the size on a terminal", async () => {
  write("a", "");
  write("debug.log", "");
  write(".gitignore", "*.log\n");
  shell(`mkfifo pipe; mkdir empty`);

  const names = await sent(at("source"), { errIsTerminal: true });

  expect(names).toEqual([".gitignore", "a", "empty/"]);
  expect(printed).toContain("left out pipe (a socket, FIFO or device)\n");
  expect(printed).toMatch(/: [\d.]+ KiB, 2 files, 1 ignored\n/);
  expect(printed).not.toContain("debug.log");
});

describe.each([
  ["a file", 'touch "$name"', "caf\ufffd", "name"],
  ["a directory", 'mkdir "$name"; touch "$name/a"', "caf\ufffd", "name"],
  ["a tracked file", 'touch "$name"; git init -q; git add .', "caf\ufffd", "name"],
  ["a tracked link", 'ln -s "$name" cafe; git init -q; git add .', "cafe", "target"],
])("%s that is not UTF-8", (_, create, shown, part) => {
  beforeEach(() => shell(`name=$(printf 'caf\\351'); touch café.csv; ${create}`));

  test("is named, and nothing is sent", async () => {
    await expect(sent(at("source"))).rejects.toThrow(`${shown} cannot be sent: its ${part} is not`);
  });

  test("can be ignored", async () => {
    write(".gitignore", "caf?\n");

    expect(await sent(at("source"))).toEqual([".gitignore", "café.csv"]);
  });
});

test("without a terminal, prints the size only of an empty or a large upload", async () => {
  await sent(at("source"));
  write("a", "small");
  await sent(at("source"));
  write("b", "x".repeat(2 << 20));
  await sent(at("source"));

  expect(printed.match(/\d+ files?/g)).toEqual(["0 files", "2 files"]);
});

test("nl's own data is left out under any name, and other keys are not", async () => {
  await issueCertificates(at("data"));
  await issueCertificates(at("source/certs"));
  copyFileSync(at("data/ca-key.pem"), at("source/backup"));
  write("cluster/cluster.json", '{"format": 1, "clusterId": "dev-1"}');
  write("node/node.json", "{}");
  write("node/log.sqlite", "");
  write(".config/nl/contexts.json", '{"format": 1, "contexts": {}}');
  write("app/cluster.json", '{"replicas": 3}');
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  write("app/client-key.pem", privateKey.export({ type: "pkcs8", format: "pem" }).toString());
  write("certs/.gitignore", "ca.pem\nclient.pem\n");

  const names = await sent(at("source"));

  expect(names).toEqual(["app/client-key.pem", "app/cluster.json", "certs/.gitignore"]);
  for (const name of ["backup", "cluster/", "node/", "certs/client/client-key.pem"]) {
    expect(printed).toContain(`left out ${name} (nl's own data)`);
  }
});

test("a path inside a data directory is rejected, also through a link", async () => {
  write("cluster/cluster.json", '{"format": 1, "clusterId": "dev-1"}');
  write("cluster/client/leader", "");
  shell("ln -s cluster/client link");

  for (const path of ["cluster", "cluster/client", "link"]) {
    await expect(sent(at("source", path))).rejects.toThrow("contains nl's own data");
  }
});

test("an archive is sent as it is, unless it is damaged or holds a key of nl", async () => {
  write("a", "one");
  await issueCertificates(at("source/certs"));
  shell("tar -cf a.tar a; tar -czf a.tar.gz a; head -c 60 a.tar.gz >cut.tgz; tar -czf k.tgz certs");

  expect(await sent(at("source/a.tar"))).toEqual(["a"]);
  expect(await sent(at("source/a.tar.gz"))).toEqual(["a"]);
  await expect(sent(at("source/cut.tgz"))).rejects.toThrow("is damaged");
  await expect(sent(at("source/k.tgz"))).rejects.toThrow("an nl key or certificate");
  await expect(sent(at("source/a"))).rejects.toThrow("is not a directory, .tar or .tar.gz");
});

const LINT = { lint: true };

describe("the hint for an ignored path", () => {
  async function hints(value: unknown): Promise<string> {
    write(".gitignore", ".venv\ntarget\nout.log\n");
    const names = [".venv/pyvenv.cfg", "api/env/pyvenv.cfg", "api/env/bin/python", "target/app"];
    for (const name of [...names, "out.log"]) write(name, "");
    write("api/env/.gitignore", "*\n");
    const args = { ...LINT, positionals: [], jobCommand: [] };
    const err = (text: string | Uint8Array) => {
      printed += text;
    };
    const world = { ...realWorld(), env: { HOME: root, NL_DATA_DIR: at("data") }, err };
    const document: SpecDocument = { value, lineOf: () => 0, written: () => null };
    const uploads = new Uploads({ args, world });
    await uploads.packDocument(document, at("source", "job.yaml")).catch((cause: unknown) => {
      const { error, others } = asFailure(cause);
      for (const { message } of [error, ...others]) err(`${message}\n`);
    });
    return printed;
  }

  test.each<[object, string]>([
    [{ command: [".venv/bin/python", "a.py"] }, "virtual environment .venv: "],
    [{ run: "date; . ./.venv/bin/activate && python a.py" }, "virtual environment .venv: "],
    [{ run: "python a.py", env: { PATH: "/work/.venv/bin:/bin" } }, "virtual environment .venv: "],
    [{ run: "api/env/bin/python a.py" }, "virtual environment api/env: "],
  ])("is printed for %j", async (job, hint) => {
    expect(await hints({ upload: ".", ...job })).toContain(hint);
  });

  test.each([
    "python3 -m venv .venv && .venv/bin/python a.py",
    "uv sync && .venv/bin/python a.py",
    "make && target/app >out.log",
    "/opt/.venv/bin/python a.py",
  ])("is not printed for %p", async (run) => {
    expect(await hints({ upload: ".", run })).toBe("");
  });

  test.each(["cat data/*.txt", "python load.py data", "wc -l </work/data/b.txt"])(
    "names the input that %p lacks",
    async (run) => {
      for (const name of ["data/a.txt", "data/b.txt"]) write(name, "");
      write("data/.gitignore", "b.txt\n");

      expect(await hints({ upload: ".", run })).toContain("the ignored data/b.txt: ");
    },
  );

  test("names an ignored directory that a wildcard of the command reads", async () => {
    write("in/data/a.txt", "");
    write("in/.gitignore", "data/\n");

    const found = await hints({ upload: ".", run: "cat in/data/*.txt | wc -l" });

    expect(found).toContain("the ignored in/data: ");
  });

  test("names a data file that only the program opens, unless the job keeps it", async () => {
    for (const name of ["in/a.parquet", "in/a.pyc"]) write(name, "");
    write("in/.gitignore", "a.*\n");
    const job = { upload: ".", run: "python load.py >out.log" };

    expect(await hints(job)).toContain("the ignored in/a.parquet: ");
    printed = "";
    expect(await hints({ ...job, artifacts: ["in/*.parquet"] })).toBe("");
  });

  test("names an uploaded file that would pass for a result", async () => {
    write("results/old.txt", "");
    const job = { upload: ".", run: "true >out.log" };

    expect(await hints({ ...job, artifacts: [".", "new.txt"] })).toBe("");
    expect(await hints({ ...job, artifacts: ["results"] })).toContain("contains results/old.txt");
  });

  test("names each step that inherits an upload", async () => {
    const step = { run: ".venv/bin/python a.py" };

    const text = await hints({ defaults: { upload: "." }, jobs: { a: step, b: step } });

    expect(text).toMatch(/^.*jobs\.a: .*\n.*jobs\.b: .*\n$/);
  });
});

test.each([
  ["schedule", "make report", true],
  ["schedule", "cd src && /usr/bin/make -j2; ls -B", true],
  ["schedule", "sh ./build.sh", true],
  ["schedule", "snakemake -c1", true],
  ["schedule", "snakemake -c1 --forceall", false],
  ["schedule", "make -sB report", false],
  ["schedule", "python3 make.py", false],
  ["job", "make report", false],
] as const)("for a %s, the hint about file times for %s is %p", async (kind, run, isPrinted) => {
  for (const name of ["src/Makefile", "Snakefile"]) write(name, "");
  write("build.sh", "cd src\nmake\n");
  const args = { ...LINT, positionals: [], jobCommand: [] };
  const env = { PATH: process.env["PATH"], HOME: root, NL_DATA_DIR: at("data") };
  const lines: unknown[] = [];
  const world = { ...realWorld(), env, err: (text: unknown) => void lines.push(text) };
  const uploads = new Uploads({ args, world }, "unread");

  const job = { upload: at("source"), run };
  const value = kind === "schedule" ? { schedules: { a: job } } : job;
  await uploads.packDocument({ value, lineOf: () => 0, written: () => null }, "job.yaml");

  expect(lines.join().includes("same modification time")).toBe(isPrinted);
});
