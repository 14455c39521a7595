import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { memberOf } from "./member-of.ts";
import { readNodeBinary, requireSystem } from "./node-binary.ts";
import { keptSettings, replacedSettings } from "./replaced-settings.ts";
import { checkDestination } from "./ssh-session.ts";
import { Turns } from "./turns.ts";

test.each(["box", "me@box.example.com", "me@corp.com@box", "fd00::1", "ssh://me@[fd00::1]:2222"])(
  "accepts the host %s",
  (host) => {
    expect(() => checkDestination(host)).not.toThrow();
  },
);

test.each([
  "",
  "-v",
  "-oProxyCommand=id",
  "me@-v",
  "ssh://-v",
  "a b",
  "a;id",
  "$(id)",
  "`id`@a",
  "a\nb",
])("rejects the host %j", (host) => {
  expect(() => checkDestination(host)).toThrow("is not a host");
});

test("a binary must be a Linux program for the architecture of the host", async () => {
  await expect(readNodeBinary(import.meta.path)).rejects.toThrow("is not a Linux binary");
  expect(() =>
    requireSystem({ system: "Linux x86_64", loader: "" }, { system: "Linux aarch64", loaders: "" }),
  ).toThrow("the host is Linux aarch64, but the binary is for Linux x86_64");
});

test("a binary needs the C library of the host", async () => {
  const binary = await readNodeBinary("/bin/sh");
  const check = (loaders: string) => () =>
    requireSystem(binary, { system: binary.system, loaders });

  expect(check("/lib/ld-other.so.1")).toThrow(/needs (glibc|musl) .*, which the host lacks/);
  expect(check(`/lib/ld-other.so.1 ${binary.loader}`)).not.toThrow();
});

test("the loader is read from its program header, and a truncated binary is rejected", async () => {
  const loader = "/lib64/ld-linux-x86-64.so.2";
  const elf = Buffer.alloc(8192, 1);
  elf.write("\x7fELF");
  elf.writeUInt16LE(62, 18);
  elf.writeBigUInt64LE(64n, 32);
  elf.writeUInt16LE(56, 54);
  elf.writeUInt16LE(2, 56);
  elf.writeUInt32LE(3, 120);
  elf.writeBigUInt64LE(5000n, 128);
  elf.write(`${loader}\0`, 5000);
  const directory = mkdtempSync(join(tmpdir(), "nl-elf-"));
  const read = (length: number) => {
    writeFileSync(join(directory, `${length}`), elf.subarray(0, length));
    return readNodeBinary(join(directory, `${length}`)).then((one) => one.loader, String);
  };

  const results = await Promise.all([8192, 5004, 100].map(read));
  rmSync(directory, { recursive: true });

  const rejected = expect.stringContaining("is not a Linux binary");
  expect(results).toEqual([loader, rejected, rejected]);
});

test.each(["box:2222", "me@10.0.0.2:22", "me@[fd00::1]:22"])("suggests ssh:// for %s", (host) => {
  expect(() => checkDestination(host)).toThrow(
    expect.objectContaining({ hint: `to specify a port, use ssh://${host}` }),
  );
});

test("names the saved settings that new flags replace or remove", () => {
  const saved = { label: ["disk=ssd", "zone=a"], slots: "2", driver: "process" };

  expect(replacedSettings(saved, { label: ["rack=2"], slots: "2", gpu: ["0"] })).toEqual([
    "replaces the saved --label disk=ssd --label zone=a with --label rack=2",
    "removes the saved --driver process",
  ]);
});

test("names the flags that a new node takes over from a former one", () => {
  const saved = { allow: ["host-network"], slots: "2", label: ["a=b"], roles: "worker" };

  expect(keptSettings(saved, { slots: "4", label: "" })).toContain("node: --allow host-network;");
  expect(keptSettings({ roles: "worker" }, {})).toBe("");
});

test.each([
  ["the same store", { storeId: "new" }, "new", true],
  ["a name that a restored cluster has assigned again", { storeId: "old" }, "new", false],
  ["a member that has never started", { storeId: "new" }, "", true],
  ["a host that reports no store", {}, "new", true],
])("matches the node of a host with a member: %s", (_, found, storeId, isMember) => {
  const members = [{ nodeId: "n2", storeId }];

  expect(memberOf({ nodeId: "n2", ...found }, members) !== undefined).toBe(isMember);
});

test("a turn starts when an earlier one has ended, even with an error", async () => {
  const turns = new Turns(1);
  const first = Promise.withResolvers<void>();
  const events: string[] = [];
  const failing = turns.take(() => first.promise).catch(() => {});
  const waiting = turns.take(async () => void events.push("second"));

  await Promise.resolve();
  events.push("first");
  first.reject(new Error("failed"));
  await Promise.all([failing, waiting]);

  expect(events).toEqual(["first", "second"]);
});
