import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Finding } from "../../cmd/doctor/finding.ts";
import { allowedBy } from "../../engine/task-host/drivers/driver-ladder.ts";
import { type Step, stepsOf } from "../cluster/harness/manual-page.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { OWN_PROGRAMS, RunningSystem } from "./running-system.ts";
import { ACCOUNTS, type AccountName, SYSTEMS, type System, systemNamed } from "./systems.ts";

/** Returns the output of a script that must succeed. */
type Shell = (script: string, timeoutMillis?: number) => Promise<string>;

const COMMAND_MILLIS = 60_000;
const CONTRACTS_MILLIS = 600_000;
// The first test also builds the image.
setDefaultTimeout(900_000);

const root = join(import.meta.dir, "../..");
const directory = mkdtempSync(join(tmpdir(), "nl-systems-"));
const binary = join(directory, "nl");
const DRIVERS = allowedBy("auto");
const CONTAINER = systemNamed("container");
const DOCKER_SOCKET = "/var/run/docker.sock";

const OPTIONS = [
  "--network=none",
  `--volume=${binary}:${OWN_PROGRAMS}/nl:ro`,
  `--volume=${process.execPath}:${OWN_PROGRAMS}/bun:ro`,
  `--volume=${root}:/srv/source:ro`,
];

/** What the README's examples expect to find. */
const EXAMPLE_FILES = `mkdir scripts; ln -s ${OWN_PROGRAMS}/nl scripts/nl
  echo 1,2 >a.csv; echo 3,4 >b.csv
  printf '#!/bin/sh\\necho tidied\\n' >tidy.sh; chmod +x tidy.sh
  mkdir bea; printf '#!/bin/sh\\necho trained >model\\n' >bea/train.sh; chmod +x bea/train.sh`;

beforeAll(() => installBinary(binary));
afterAll(() => rmSync(directory, { recursive: true }));

const selected = process.env["NL_SYSTEMS"]?.split(",").map(systemNamed) ?? SYSTEMS;

for (const system of selected) {
  describe.each([...ACCOUNTS])(`${system.name} as %s`, (account) => {
    const sh = useSystem(system, account);
    describe("cluster", () => {
      afterAll(() => sh("nl down --now"));
      runsExamples(sh);
      usesItsDrivers(sh, system.drivers[account]);
    });
    passesContracts(sh, system, account);
    if (system === CONTAINER) getsSandboxAsAdvised(sh, account);
  });
}

if (selected.includes(CONTAINER)) {
  describe("container with a Docker daemon outside it", () => {
    const sh = useSystem(CONTAINER, "root", [`--volume=${DOCKER_SOCKET}:${DOCKER_SOCKET}`]);
    describe("cluster", () => {
      afterAll(() => sh("nl down --now"));
      runsExamples(sh);

      test("a job without files still runs in Docker", async () => {
        await sh("nl run -- test ! -d /srv/source");

        expect(await sh("nl doctor")).toContain("cannot see nl's files");
      });
    });
  });
}

/** Runs the system during the tests of the enclosing `describe`. */
function useSystem(system: System, account: AccountName, options: readonly string[] = []): Shell {
  let running: RunningSystem;
  const sh: Shell = async (script, timeoutMillis = COMMAND_MILLIS) => {
    const { exitCode, output } = await running.run(account, script, timeoutMillis);
    expect(exitCode, output.replaceAll(/^\((pass|skip)\).*\n/gm, "")).toBe(0);
    return output;
  };
  beforeAll(async () => {
    running = await RunningSystem.start(system, [...OPTIONS, ...options]);
    await sh(EXAMPLE_FILES);
  });
  afterAll(() => running?.stop());
  return sh;
}

function runsExamples(sh: Shell): void {
  for (const step of stepsOf(join(root, "README.md"))) {
    const { command, expected } = step;
    // It needs a package registry: see scripts/in-system.ts.
    if (command === "scripts/test") continue;
    test(`README: ${command.replace(/^printf .*>/s, "save ")}`, async () => {
      const lines = (await sh(scriptOf(step))).split("\n");

      for (const line of expected) expect(lines).toContain(line);
    });
  }

  test("the README's map has compressed the files", async () => {
    expect(await sh("gzip -dc a.csv.gz b.csv.gz")).toBe("1,2\n3,4\n");
  });

  test("the README's cursor has moved from the killed node to another", async () => {
    const listed = await sh("nl ps --all --name orders -o jsonl");

    const nodes = listed.match(/(?<="node":")n\d/g);
    expect(new Set(nodes)).toContain("n1");
    expect(new Set(nodes).size).toBe(2);
  });

  test("the README's schedule runs its script", async () => {
    expect(await sh("nl schedule run tidy --follow")).toContain("tidied");
  });

  test("the colleague's job has run in her directory", async () => {
    await sh(asUser("bea", "nl worker down"));

    expect(await sh("cat bea/model")).toBe("trained\n");
  });
}

/** Passes on the invitation's link, and gives the consent that a terminal would prompt for. */
function scriptOf({ user = "", command }: Step): string {
  const script = command
    .replace(/^nl user invite .*/, "$& >link")
    .replace("'LINK'", '"$(cat ../link)"')
    .replace("nl worker up", "$& --yes");
  return user === "" ? script : asUser(user, script);
}

function asUser(user: string, script: string): string {
  return `cd ${user}; HOME=$PWD ${script}`;
}

function usesItsDrivers(sh: Shell, drivers: readonly string[]): void {
  test(`nl doctor finds exactly ${drivers.join(", ")}`, async () => {
    const output = await sh("nl doctor -o json");

    const { findings }: { findings: readonly Finding[] } = JSON.parse(output);
    const passed = findings
      .filter(({ state, detail }) => state === "ok" && !detail.startsWith("not needed"))
      .map(({ check }) => check);
    const working: readonly string[] = DRIVERS.filter((name) => passed.includes(name));
    expect(working.toSorted(), output).toEqual(drivers.toSorted());
  });

  const hasSandbox = drivers.some((name) => name !== "plain");
  test(`a job runs ${hasSandbox ? "in" : "without"} a sandbox`, async () => {
    const output = await sh(
      "nl run -- sh -c 'ls /srv/source >/dev/null && echo open || echo closed'",
    );

    expect(output.split("\n")).toContain(hasSandbox ? "closed" : "open");
  });

  test("nl exec enters a running job", async () => {
    const output = await sh(`id=$(nl submit -- sh -c 'echo inside >mark; echo up; sleep 600')
      until nl logs "$id" | grep -qx up; do sleep 0.5; done
      nl exec "$id" -- cat mark`);

    expect(output.split("\n")).toContain("inside");
  });
}

function passesContracts(sh: Shell, system: System, account: AccountName): void {
  const drivers = system.drivers[account];
  const missing = [
    ...DRIVERS.filter((name) => !drivers.includes(name)),
    ...(account === "root" ? [] : ["root"]),
    ...(system.lacksPerl ? ["perl"] : []),
  ];
  test("its drivers pass their contracts", async () => {
    const run = `NL_TEST_TIER=ci NL_TEST_MISSING=${missing} bun test ./tests/contracts/task-driver.test.ts`;

    const output = await sh(`cd /srv/source; ${run}`, CONTRACTS_MILLIS);

    const tested = output.match(/(?<=^\(pass\) .*the )\w+(?= driver > is usable)/gm) ?? [];
    expect(tested.toSorted()).toEqual(drivers.toSorted());
  });
}

function getsSandboxAsAdvised(sh: Shell, account: AccountName): void {
  test("the options that nl doctor advises give it a sandbox", async () => {
    const [, advised = ""] = /start this container.*?: (.*)/.exec(await sh("nl doctor")) ?? [];
    const running = await RunningSystem.start(CONTAINER, [...OPTIONS, ...advised.split(" ")]);

    const { output } = await running.run(account, "nl doctor", COMMAND_MILLIS);
    await running.stop();

    expect(output).toContain("run in unshare");
  });
}
