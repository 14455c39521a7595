import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Invocation } from "../cli/invocation.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import type { World } from "../cli/world.ts";
import { serviceInstall } from "./service-install.ts";
import { serviceUnit } from "./service-unit.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-service-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const install = (
  flags: Readonly<Record<string, string | readonly string[]>>,
  printed: string[] = [],
) =>
  serviceInstall.start(
    new Invocation({ flags: new Map(Object.entries(flags)), positionals: [], command: [] }),
    { env: {}, err: (text: string) => printed.push(text) } as unknown as World,
  );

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
