import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineName } from "../../agent/service-unit.ts";
import {
  INSTALLATION_FILE,
  isOfThisMachine,
  saveInstallation,
  unitMachine,
} from "./installation.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-installation-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("a node's unit keeps its name after the machine id has changed", () => {
  const installation = { machine: "former", flags: {}, how: "", warning: "" };
  writeFileSync(join(directory, INSTALLATION_FILE), JSON.stringify(installation));
  expect([unitMachine(directory), isOfThisMachine(directory)]).toEqual(["former", false]);

  for (let i = 0; i < 2; i++)
    saveInstallation(directory, { ...installation, machine: machineName() });

  expect([unitMachine(directory), isOfThisMachine(directory)]).toEqual(["former", true]);
});
