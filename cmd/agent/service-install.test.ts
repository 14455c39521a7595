import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { certificateUser } from "../access/user-name.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import type { World } from "../cli/world.ts";
import { releasePorts } from "../data-root/ports.ts";
import { Steps } from "../print/steps.ts";
import { createLocalCluster } from "../up/create-cluster.ts";
import { serviceInstall } from "./service-install.ts";
import { serviceUnit } from "./service-unit.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-service-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const install = (
  flags: Readonly<Record<string, string | readonly string[]>>,
  printed: string[] = [],
) =>
  serviceInstall.start({ ...flags, positionals: [], jobCommand: [] }, {
    env: {},
    err: (text: string) => printed.push(text),
  } as unknown as World);

test("writes the unit to the given directory and prints its path", async () => {
  writeFileSync(join(directory, "node.json"), "{}");
  const units = join(directory, "units");
  const printed: string[] = [];

  const code = await install({ dir: directory, user: "nl", "unit-dir": units }, printed);

  const path = join(units, "nl.service");
  const command = selfCommand("agent", "--dir", directory);
  expect(code).toBe(0);
  expect(printed.join("")).toContain(`wrote ${path}\n`);
  expect(readFileSync(path, "utf8")).toBe(serviceUnit({ command, user: "nl" }));
});

test("the unit passes the given settings to the node", async () => {
  const units = join(directory, "units");

  await install({ dir: directory, "unit-dir": units, slots: "3", label: ["gpu=a100", "disk=ssd"] });

  expect(readFileSync(join(units, "nl.service"), "utf8")).toContain(
    ` agent --dir ${directory} --slots 3 --label gpu=a100 --label disk=ssd\n`,
  );
});

test("file paths are made absolute for the service's working directory", async () => {
  const units = join(directory, "units");

  await install({ dir: directory, "unit-dir": units, record: "calls.log" });

  expect(readFileSync(join(units, "nl.service"), "utf8")).toContain(
    ` --record ${join(process.cwd(), "calls.log")}\n`,
  );
});

test("a directory without a node is rejected, because the service could not start", async () => {
  await expect(install({ dir: join(directory, "none") })).rejects.toThrow(
    "is not a node's data directory",
  );
});

test("a unit for a user's manager names no system units, and needs lingering", async () => {
  const units = join(directory, ".config/systemd/user");
  const printed: string[] = [];

  await install({ dir: directory, "unit-dir": units }, printed);

  const unit = readFileSync(join(units, "nl.service"), "utf8");
  expect(unit).toContain("\nWantedBy=default.target\n");
  expect(unit).not.toMatch(/multi-user|network-online|User=/);
  expect(printed.join("")).toContain("start it: loginctl enable-linger && systemctl --user ");
});

test("--user is rejected for a user's manager, which cannot switch users", async () => {
  const flags = { dir: directory, "unit-dir": join(directory, "systemd/user"), user: "nl" };

  await expect(install(flags)).rejects.toThrow("--user cannot be used with");
});

test("a node of the local cluster keeps its owner, unless another is specified", async () => {
  const root = join(directory, "dev");
  const world = { env: { USER: "ada" }, err: () => {} } as unknown as World;
  const args = { positionals: [], jobCommand: [] };
  await createLocalCluster({ root, count: 1, args, steps: new Steps(world), world });
  releasePorts();
  const flags = { dir: join(root, "n1"), "unit-dir": join(directory, "systemd/user") };
  const readUnit = () => readFileSync(join(flags["unit-dir"], "nl.service"), "utf8");

  await install(flags);
  const kept = readUnit();
  await install({ ...flags, owner: "bob" });

  expect(kept).toContain(`--dir ${flags.dir} --owner ${certificateUser(world.env)}\n`);
  expect(readUnit()).toContain(`--dir ${flags.dir} --owner bob\n`);
});
