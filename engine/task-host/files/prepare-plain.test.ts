import { afterAll, describe, expect, test } from "bun:test";
import { chownSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NO_PERMISSIONS } from "../../model/node/permissions.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import { collectArtifacts } from "../artifacts/collect-artifacts.ts";
import { readArtifacts } from "../artifacts/read-artifacts.ts";
import { preparePlain, sweepExternalFiles } from "./prepare-plain.ts";
import { SecretFiles } from "./secret-files.ts";

const hostDirectory = mkdtempSync(join(tmpdir(), "nl-plain-"));
afterAll(async () => {
  await sweepExternalFiles(hostDirectory);
  rmSync(hostDirectory, { recursive: true });
});

const SPEC = specWith({ driver: "auto", artifacts: ["*"] });

function prepare(change: Partial<JobSpec> = {}) {
  const attemptId = "testtesttest.1" as AttemptId;
  const spec = { ...SPEC, ...change };
  return preparePlain({
    request: { attemptId, fence: 1, clusterId: "c", principal: "user/alice", spec },
    directory: mkdtempSync(join(hostDirectory, "task-")),
    hostDirectory,
    signal: new AbortController().signal,
    hasFreeSpace: () => true,
    secrets: new SecretFiles(hostDirectory),
    permissions: NO_PERMISSIONS,
    sealed: [],
  });
}

const file = (path: string) => ({ files: [{ path, content: "", executable: false }] });

test.each<[string, Partial<JobSpec>]>([
  ["volumes", { volumes: [{ source: "/srv", target: "/work", readOnly: false }] }],
  ["secrets", { secrets: [{ name: "key", variable: "" }] }],
  ["artifacts", { artifacts: ["/tmp/out"] }],
  ["files", file("/etc/app.conf")],
  ["workdir", { workdir: "/workshop", artifacts: ["/work/out"] }],
  ["command", { command: ["sh", "-c", "date >/work/out"] }],
  ["env.OUT", { env: { OUT: "/work" } }],
])(
  "a use of %s that needs a mount is rejected, with a pointer to nl doctor",
  async (field, spec) => {
    const detail = expect.stringMatching(new RegExp(`^${field}: .* nl doctor`));

    expect(await prepare(spec)).toMatchObject({
      ok: false,
      error: { kind: "not-started", detail },
    });
  },
);

test.each<[string, Partial<JobSpec>]>([
  ["an inline file next to the artifacts", file("/work/a")],
  ["paths that resemble /work", { command: ["ls", "./work", "/works", '"$A"/work', "~/work/a"] }],
  ["the node's /work under an explicit driver", { driver: "plain", command: ["ls", "/work"] }],
])("a job with %s needs no mount", async (_, spec) => {
  expect(await prepare(spec)).toMatchObject({ ok: true, value: { mounts: [] } });
});

describe.skipIf(process.getuid?.() !== 0)("as root", () => {
  async function prepared() {
    const result = await prepare();
    if (!result.ok || !result.value.externalFiles) throw new Error("no external files");
    return { ...result.value.externalFiles, work: result.value.spec.workdir };
  }

  test("the job cannot replace its directory, and the next host removes it", async () => {
    const { work } = await prepared();
    const parent = statSync(dirname(work));

    await sweepExternalFiles(hostDirectory);

    expect([parent.uid, parent.mode & 0o027]).toEqual([0, 0]);
    expect(existsSync(dirname(work))).toBe(false);
  });

  test("a file of another user is not collected", async () => {
    const { work, ...files } = await prepared();
    const target = join(hostDirectory, "output");
    for (const name of ["own", "foreign"]) writeFileSync(join(work, name), name);
    chownSync(join(work, "own"), files.ownerId, 0);

    const collected = await collectArtifacts(SPEC, { ...files, target });

    const kept = await Array.fromAsync(readArtifacts(target, { path: "", list: true }));
    expect(kept.map(({ path }) => path)).toEqual(["own"]);
    expect(collected).toMatchObject({
      failure: "unsaved",
      note: expect.stringContaining("foreign"),
    });
  });
});
