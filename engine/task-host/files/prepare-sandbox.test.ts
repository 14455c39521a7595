import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NO_PERMISSIONS, type Permissions } from "../../model/node/permissions.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { uploadMatcher } from "../artifacts/unpacked-time.ts";
import { prepareSandbox } from "./prepare-sandbox.ts";
import { sealedPaths } from "./sealed.ts";
import { SecretFiles } from "./secret-files.ts";

/** A machine with alice's data, nl's own data, and the directory of one task. */
let machine = "";
const at = (...parts: readonly string[]): string => join(machine, ...parts);
beforeEach(() => {
  machine = realpathSync(mkdtempSync(join(tmpdir(), "nl-place-")));
  for (const name of ["data/below", "nl/n1/tls", "task"]) mkdirSync(at(name), { recursive: true });
  writeFileSync(at("nl/n1/tls/ca-key.pem"), "secret");
});
afterEach(() => rmSync(machine, { recursive: true, force: true }));

const ALICE = { owner: { principal: "user/alice", uid: 1000, gid: 1001 } } as const;

async function prepare(
  wanted: Partial<JobSpec>,
  permissions: Partial<Permissions> = ALICE,
  request: Partial<TaskRequest> = {},
) {
  const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };
  return prepareSandbox({
    request: {
      attemptId: "testtesttest.1" as AttemptId,
      fence: 1,
      clusterId: "c",
      principal: "user/alice",
      spec: { ...spec, ...wanted },
      ...request,
    },
    directory: at("task"),
    hostDirectory: at("nl/n1"),
    signal: new AbortController().signal,
    hasFreeSpace: () => true,
    secrets: new SecretFiles(at("nl/n1")),
    permissions: { ...NO_PERMISSIONS, ...permissions },
    sealed: sealedPaths([at("nl")], { DOCKER_HOST: `unix://${at("run/docker.sock")}` }),
  });
}

async function prepared(wanted: Partial<JobSpec>, permissions?: Partial<Permissions>) {
  const sandbox = await prepare(wanted, permissions);
  if (!sandbox.ok) throw new Error(sandbox.error.detail);
  return sandbox.value;
}

async function rejection(
  wanted: Partial<JobSpec>,
  permissions?: Partial<Permissions>,
): Promise<string> {
  const sandbox = await prepare(wanted, permissions);
  return sandbox.ok ? "" : `${sandbox.error.kind} ${sandbox.error.detail}`;
}

const volume = (source: string, target = "/x", readOnly = false) => ({ source, target, readOnly });

describe("the sandbox of a task", () => {
  test("belongs to nl's own user if the job must write and nl cannot chown", async () => {
    const getuid = spyOn(process, "getuid").mockReturnValue(1234);
    const getgid = spyOn(process, "getgid").mockReturnValue(5678);

    const writing = await prepared({ artifacts: ["out/*"] });
    const others = await prepared({});
    const named = await prepared({ artifacts: ["out/*"], user: "7:8" });
    for (const mocked of [getuid, getgid]) mocked.mockRestore();

    expect(writing).toMatchObject({ uid: 1234, gid: 5678, spec: { user: "" } });
    expect(others).toMatchObject({ uid: 65_534, gid: 65_534 });
    expect(named).toMatchObject({ uid: 7, gid: 8 });
  });

  test("with a volume, has the IDs that the node lists and those that it chose", async () => {
    const getuid = spyOn(process, "getuid").mockReturnValue(1234);
    const node = { volumes: { cache: at("data") }, uids: [7] };
    const job = { artifacts: ["out/*"], volumes: [volume("cache")] };

    const chosen = await prepared(job, node);
    const named = await prepared({ ...job, user: "1234" }, node);
    getuid.mockRestore();

    expect(chosen.allowedIds?.uids).toEqual([65_534, 7, 1234]);
    expect(named.allowedIds?.uids).toEqual([65_534, 7]);
  });

  test("is not created if a requirement is not met", async () => {
    const sandbox = await prepare({}, ALICE, { missing: "after: what build left is gone" });

    expect(sandbox).toEqual({
      ok: false,
      error: { kind: "not-started", detail: "after: what build left is gone" },
    });
  });

  test("has the spec's files, owned by the task's user, after their mounts", async () => {
    const content = Buffer.from("#!/bin/sh\n").toString("base64");
    const files = [
      { path: "/x/bin/run", content, executable: true },
      { path: "/a.txt", content, executable: false },
    ];

    const { mounts, uid } = await prepared({ files, volumes: [volume(at("data"), "/x/")] });

    expect(mounts.map(({ target }) => target)).toEqual(["/x", "/a.txt", "/x/bin/run"]);
    const [, text, program] = mounts.map(({ source }) => source);
    expect(readFileSync(program ?? "", "utf8")).toBe("#!/bin/sh\n");
    expect(statSync(program ?? "").mode & 0o777).toBe(0o755);
    expect(statSync(text ?? "").mode & 0o777).toBe(0o644);
    if (process.getuid?.() === 0) expect(statSync(program ?? "").uid).toBe(uid);
  });

  test("has the files of the spec in the directory where its artifacts are expected", async () => {
    const file = { path: "/work/in/a.txt", content: btoa("text"), executable: false };

    const { mounts } = await prepared({ files: [file], artifacts: ["out.csv"] });

    expect(mounts.map(({ target }) => target)).toEqual(["/work"]);
    const directory = join(mounts[0]?.source ?? "", "in");
    expect(readFileSync(join(directory, "a.txt"), "utf8")).toBe("text");
    expect(statSync(directory).mode & 0o777).toBe(0o777);
  });

  test("does not count a file of the spec in an upload as the job's work", async () => {
    const archive = Buffer.alloc(1024);
    const upload = Bun.CryptoHasher.hash("sha256", archive, "hex");
    await Bun.write(at(`nl/uploads/${upload}.tar`), archive);
    const file = { path: "/work/out.csv", content: "", executable: false };

    const { spec } = await prepared({ upload, files: [file], artifacts: ["out.csv"] });

    expect(uploadMatcher(spec, at("task"))?.(statSync(at("task/upload/out.csv")))).toBe(true);
  });

  test("starts in the artifact directory, unless an image may set the workdir", async () => {
    const startOf = async (wanted: Partial<JobSpec>) => (await prepared(wanted)).spec.workdir;

    expect(await startOf({ artifacts: ["/work/out/*"] })).toBe("/work");
    expect(await startOf({ artifacts: ["out/*"], image: "x" })).toBe("/work");
    expect(await startOf({ artifacts: ["/work/out/*"], image: "x" })).toBe("");
    expect(await startOf({ artifacts: ["/tmp/x"] })).toBe("");
  });

  test("passes the spec's input byte for byte", async () => {
    const { stdin } = await prepared({ stdin: Buffer.from([0, 255, 10]).toString("base64") });

    expect(await Array.fromAsync(stdin ?? [])).toEqual([Buffer.from([0, 255, 10])]);
    expect((await prepared({})).stdin).toBeNull();
  });

  test("mounts the owner's directories only for the owner, and runs as the owner", async () => {
    const volumes = [volume(at("data"), "/x", true)];

    const { mounts, uid, gid, spec } = await prepared({ volumes });

    expect(mounts).toEqual([{ source: at("data"), target: "/x", readOnly: true }]);
    expect([uid, gid, spec.user]).toEqual([1000, 1001, "1000:1001"]);
    expect(await rejection({ volumes, user: "33" })).toContain(
      "user: a job that mounts your directories",
    );
    expect(
      await rejection({ volumes }, { owner: { ...ALICE.owner, principal: "user/bob" } }),
    ).toContain(`not-started volumes: this node does not offer the directory ${at("data")}`);
  });

  test("has none of the owner's rights when it was submitted without the admin role", async () => {
    const labels = { "nl.restricted": "true" };

    expect(await rejection({ labels, volumes: [volume(at("data"))] })).toContain("does not offer");
    expect(await rejection({ labels, network: "host" })).toContain("does not offer");
  });

  test("never exposes nl's data by name, link, parent or subdirectory", async () => {
    symlinkSync(at("nl/n1"), at("data/link"));
    mkdirSync(at("run"));
    writeFileSync(at("run/docker.sock"), "");

    for (const source of ["/", machine, at("nl"), at("nl/n1/tls"), at("data/link"), at("run")]) {
      expect(await rejection({ volumes: [volume(source)] })).toContain("let the job take over");
    }
    expect(
      await rejection({ volumes: [volume("cache")] }, { volumes: { cache: at("nl") } }),
    ).toContain("let the job take over");
    expect(await rejection({ volumes: [volume(at("data"))] })).toBe("");
  });

  test("mounts its owner's directory of a per-user volume, which other accounts cannot reach", async () => {
    const permissions = { volumes: { cache: at("cache") }, perUserVolumes: ["cache"] };
    const wanted = { volumes: [volume("cache")] };

    for (const user of ["alice", "bob", "alice"]) {
      expect(await prepare(wanted, permissions, { principal: `user/${user}` })).toMatchObject({
        value: { mounts: [{ source: at("cache/users", `user-${user}`) }] },
      });
    }
    expect(statSync(at("cache/users")).mode & 0o777).toBe(0o700);
    symlinkSync(at("data"), at("cache/users/user-eve"));
    expect(await prepare(wanted, permissions, { principal: "user/eve" })).toMatchObject({
      error: { detail: expect.stringContaining("cannot create") },
    });
  });

  test("on a node without an owner gets only what the node allows", async () => {
    const declared: Partial<Permissions> = {
      folders: [{ path: at("data"), readOnly: true }],
      volumes: { cache: at("data/below") },
      devices: ["/dev/fuse"],
    };

    const { mounts, uid } = await prepared(
      { volumes: [volume(`${at("data")}/`, "/x", true), volume("cache", "/c")] },
      declared,
    );

    expect(mounts.map(({ source }) => source)).toEqual([at("data"), at("data/below")]);
    expect(uid).toBe(65534);
    expect(await rejection({ volumes: [volume(at("data"))] }, declared)).toContain("for writing");
    expect(
      await rejection({ volumes: [volume(at("data/below"), "/x", true)] }, declared),
    ).toContain("to this user");
    expect(await rejection({ devices: ["/dev/fuse"] }, declared)).toBe("");
    expect(await rejection({ devices: ["/dev/kvm"] }, declared)).toContain(
      "--allow device=/dev/kvm",
    );
  });

  test("is not created with an ID that is out of range", async () => {
    for (const user of ["4294967295", "2147483648", "1:4294967295", "4294967296", "9".repeat(30)]) {
      expect(await rejection({ user })).toContain("is out of range");
    }
  });

  test("does not mount an allowed directory that a job has replaced with a link", async () => {
    symlinkSync(at("task"), at("data/inner"));
    const directories = [at("data"), at("data/inner")].map((path) => ({ path, readOnly: false }));

    expect(
      await rejection({ volumes: [volume(at("data/inner"))] }, { folders: directories }),
    ).toContain("symbolic link");
  });

  test("gets root, the host network or GPUs only with permission", async () => {
    for (const user of ["0", "root", "1000:0", "00"]) {
      expect(await rejection({ user })).toContain("user: this node does not offer the root user");
      expect((await prepared({ user }, { rootUser: true })).gid).toBe(0);
    }
    expect(await rejection({ network: "host" }, {})).toContain("nl agent --allow host-network");
    expect(await rejection({ network: "host" })).toBe("");
    expect(await rejection({ gpus: "all" })).toContain("gpus: ");
  });
});

test("passes on the node's additions to /etc, unless one would expose nl's own files", async () => {
  symlinkSync(at("nl/n1/tls"), at("link"));

  const allowed = await prepare({}, { etcPaths: ["/etc/pip.conf"] });
  const exposing = await prepare({}, { etcPaths: [at("link")] });

  expect(allowed).toMatchObject({ value: { etcPaths: ["/etc/pip.conf"] } });
  expect(exposing).toMatchObject({ error: { detail: expect.stringContaining("would expose") } });
});
