import { afterAll, beforeAll, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client as Channel } from "@grpc/grpc-js";
import { LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-apply-"));
let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  const user = { user: "bob", role: "submitter", now: Date.now() as UnixMillis } as const;
  const client = value(await issueClientCertificate(cluster.authority, user));
  const identity = { ...client, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(directory, "client"), "client", identity));
  await cluster.leader();
});

afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const plain = { every: "24h", driver: "auto", run: "true" };

/** A failure is appended to `err`. */
async function nl(...words: readonly string[]): Promise<{ out: string; err: string }> {
  const out: string[] = [];
  const err: string[] = [];
  const world = {
    out: (text: string) => out.push(text),
    err: (text: string) => err.push(text),
    env: {},
    now: Date.now,
    interrupted: new AbortController().signal,
  } as unknown as World;
  const found = await dispatch(tree, ["-a", `${cluster.addresses}`, "--data", directory, ...words]);
  if (found.kind !== "run") throw new Error(`${words} is not a command`);
  await found.command.start(found.args, world).catch((failure) => err.push(`${failure}`));
  return { out: out.join(""), err: err.join("") };
}

function apply(schedules: object, ...flags: readonly string[]): ReturnType<typeof nl> {
  const file = join(directory, "schedules.json");
  writeFileSync(file, JSON.stringify({ schedules }));
  return nl("apply", "-f", file, ...(flags.length > 0 ? flags : ["--no-prune"]));
}

test("a rejected schedule is not reported as created, and those before it are", async () => {
  const second = { ...plain, upload: "0".repeat(64) };

  const { out, err } = await apply({ first: plain, second, third: plain });

  expect(err).toContain("you have not uploaded");
  expect(out.match(/created.*(first|second|third)/g)).toEqual([expect.stringContaining("first")]);
});

test("--prune changes nothing if it would remove a schedule that a kept one needs", async () => {
  const report = { ...plain, needs: ["load"] };
  await apply({ audit: plain, load: plain, report });
  const rejected = { out: "", err: expect.stringContaining("load, which report needs") };

  expect(await apply({ report }, "--prune", "--dry-run")).toEqual(rejected);
  expect(await apply({ report }, "--prune")).toEqual(rejected);
  expect((await apply({ report: plain }, "--prune")).out).toMatch(/removed +schedule +load/);
});

test("a schedule that is or stays paused has no next time", async () => {
  expect((await apply({ idle: { ...plain, paused: true } })).out).toMatch(/idle +paused$/m);
  expect((await apply({ idle: plain })).out).toMatch(/idle +paused$/m);
  const added = await nl(
    "schedule",
    "add",
    "idle",
    "--replace",
    "--every",
    "1h",
    "--driver",
    "auto",
    "--",
    "true",
  );
  expect(added.out).toMatch(/idle +paused$/m);
  expect((await apply({ idle: { ...plain, paused: false } })).out).toContain("next ");
});

test("after a schedule is cut to one job, its name means that job and not the earlier flow", async () => {
  const step = { driver: "auto", run: "true" };
  const timing = { every: "24h", overlap: "allow" };
  await apply({ etl: { ...timing, jobs: { a: step, b: step } } });
  await nl("schedule", "run", "etl");
  await nl("flow", "cancel", "etl");

  await apply({ etl: { ...timing, jobs: { a: step } } });
  const id = (await nl("schedule", "run", "etl")).out.trim();

  expect((await nl("flow", "show", "etl", "-q")).out).toBe(`${id}\n`);
});

/** The calls that changed or removed schedules, or planned to. */
async function countWrites(work: () => Promise<unknown>): Promise<number> {
  using calls = spyOn(Channel.prototype, "makeUnaryRequest");
  await work();
  return calls.mock.calls.filter(([path]) => /Many|PutSchedule|RemoveSchedule/.test(path)).length;
}

test("independent schedules are planned in one call, and changed or removed in another", async () => {
  const nightly = { cron: "0 3 * * *", timezone: "UTC", driver: "auto", run: "true" };
  const many = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`n${at}`, nightly]));
  await apply({}, "--prune");

  expect(await countWrites(() => apply(many))).toBe(2);
  expect(await countWrites(() => apply(many))).toBe(1);
  expect(await countWrites(() => apply({}, "--prune"))).toBe(1);
  expect((await nl("schedule", "ls", "-q")).out).not.toMatch(/^n\d/m);
});

test("a new schedule's receivers are reported, and an unchanged one's are not", async () => {
  const report = "failures of fresh are reported to nobody";

  expect((await apply({ fresh: plain })).err).toContain(report);
  expect((await apply({ fresh: plain })).err).not.toContain(report);
});
