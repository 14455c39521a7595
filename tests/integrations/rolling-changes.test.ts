import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { MANUAL, runSteps, stepsIn } from "../cluster/harness/manual-page.ts";
import { HUB_ADDRESS } from "../cluster/harness/network.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { SshFleet } from "./ssh-fleet.ts";
import type { SshHost } from "./ssh-host.ts";

/**
 * Rolling changes while maps run. NL_TEST_ROLLING=all injects every fault on every host, and runs the
 * runbook in every condition.
 */

const IS_ALL = process.env["NL_TEST_ROLLING"] === "all";
const HOSTS = ["work", "two", "three"];
const CONDITIONS = ["healthy", "paused", "degraded"];
/** The replies of a host. A fault strikes instead of one. */
const STEPS = ["host", "copied", "inspected", "done", "started", "kept"];
const FAULTS = ["disconnect", "INT", "KILL"];

const MATRIX = CONDITIONS.flatMap((condition) =>
  (condition === "degraded" ? ["work"] : HOSTS).flatMap((host) =>
    STEPS.map((step) => [condition, host, step, FAULTS] as const),
  ),
);
const SAMPLE: typeof MATRIX = [
  ["healthy", "work", "started", ["KILL"]],
  ["paused", "three", "started", ["disconnect"]],
];

const RECIPES = readFileSync(`${MANUAL}/runbook.md`, "utf8")
  .replaceAll(/\bn2\b/g, "work")
  .replaceAll(/\bn3\b/g, "three")
  .split(/^## /m)
  .slice(1);
/** The recipes from this one on lose a server. */
const LOSS = RECIPES.findIndex((recipe) => recipe.includes("$ nl node kill"));
const NL = 'nl() { ./nl "$@"; }';
/** Some recipes first run the job that they examine, for which the pause must end. */
const PAUSED_NL = `nl() {
  [ "$1" = run ] || { ./nl "$@"; return; }
  ./nl cluster resume; code=0; ./nl "$@" || code=$?; ./nl cluster pause; return $code
}`;

describe.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd"))("three servers and a worker", () => {
  let lab: Lab;
  let fleet: SshFleet;
  let finishMaps: Awaited<ReturnType<SshFleet["startMaps"]>>;
  const hosts = new Map<string, SshHost>();
  let round = 0;
  let current = "healthy";

  const path = (host: string, file: string): string => hosts.get(host)?.path(file) ?? "";
  const unitOf = (host: string) => hosts.get(host)?.read("units/nl.service");
  const pidOf = (host: string) => hosts.get(host)?.read(`root/${host}.pid`).trim();
  const results = ({ stdout }: { stdout: string }): readonly string[] =>
    stdout
      .trim()
      .split("\n")
      .slice(1)
      .map((row) => row.split(/ +/).slice(1).join(" "));

  /** The drain keeps the items of the maps away from it. */
  async function killThree(): Promise<void> {
    await fleet.nl("drain", "three");
    hosts.get("three")?.run(`kill -KILL ${pidOf("three")}`);
  }

  /** The condition lasts until a test needs another. */
  async function enter(condition: string): Promise<void> {
    if (condition === current) return;
    if (current === "paused") await fleet.nl("cluster", "resume");
    if (current === "degraded") {
      writeFileSync(path("three", "authorized_keys"), fleet.publicKey);
      await fleet.nl("cluster", "restart", "three");
      await fleet.nl("undrain", "three");
    }
    current = condition;
    if (condition === "paused") await fleet.nl("cluster", "pause");
    if (condition === "degraded") {
      await killThree();
      writeFileSync(path("three", "authorized_keys"), "");
    }
  }

  async function runRecipe(recipe: string): Promise<void> {
    const nl = { command: current === "paused" ? PAUSED_NL : NL, expected: [] };
    await runSteps([nl, ...stepsIn(recipe)], fleet.shell);
    if (current === "paused" && recipe.includes("resume")) await fleet.nl("cluster", "pause");
  }

  /** Has the host hold back a reply once, and strikes then. Returns when the command has ended. */
  async function inject(
    words: readonly string[],
    [host, step, fault]: readonly [string, string, string],
  ) {
    const [gate, filter] = [path(host, `gate${round}`), path(host, "filter")];
    const then = fault === "disconnect" ? 'kill "$1"; exit' : ":";
    writeFileSync(
      filter,
      `while read -r line; do
        case $line in *'"kind":"${step}"'*) if mkdir ${gate} 2>/dev/null; then
          until [ -e ${gate}/open ]; do sleep 0.05; done; ${then}
        fi; esac
        printf '%s\\n' "$line"
      done`,
    );
    writeFileSync(
      path(host, "authorized_keys"),
      `command="sh | sh ${filter} $PPID" ${fleet.publicKey}`,
    );
    const command = fleet.spawn(...words);
    await until(`${host} replies with ${step}`, () => existsSync(gate));
    if (step === "started") {
      const second = await fleet.run("cluster", "restart");
      expect(second.stderr).toContain("another rolling change is in progress");
    }
    if (fault !== "disconnect") process.kill(command.pid, `SIG${fault}`);
    writeFileSync(`${gate}/open`, "");
    const code = await command.exited;
    writeFileSync(path(host, "authorized_keys"), fleet.publicKey);
    return code;
  }

  beforeAll(async () => {
    lab = new Lab();
    await installBinary(lab.path("nl"));
    fleet = await SshFleet.create(lab);
    for (const name of HOSTS) hosts.set(name, await fleet.startHost(name));
    // Each login hashes the binary. With coreutils, that is half the cost of all faults.
    for (const name of IS_ALL && existsSync("/usr/bin/openssl") ? HOSTS : []) {
      writeFileSync(path(name, "bin/sha256sum"), "exec openssl sha256 -r\n", { mode: 0o755 });
    }
    await fleet.nl("up", "--nodes", "1", "--driver", "process", "--listen", HUB_ADDRESS);
    const add = (name: string) =>
      fleet.nl(
        "cluster",
        "add",
        name,
        "--name",
        name,
        ...(name === "work" ? ["--no-campaign"] : ["--server"]),
      );
    await Promise.all(HOSTS.map(add));
    finishMaps = await fleet.startMaps();
  });

  afterAll(() => lab.close());

  test("an upgrade needs no host list, takes the leader last, and keeps a drain", async () => {
    copyFileSync(lab.path("nl"), lab.path("newer"));
    appendFileSync(lab.path("newer"), "newer");
    renameSync(lab.path("newer"), lab.path("nl"));
    await fleet.nl("drain", "two", "--detach", "--message", "bad memory");
    const before = HOSTS.map(pidOf);

    const planned = results(await fleet.nl("cluster", "upgrade", "--dry-run"));
    const afterDryRun = HOSTS.map(pidOf);
    const upgraded = results(await fleet.nl("cluster", "upgrade"));
    const repeated = await fleet.nl("cluster", "upgrade");

    expect(afterDryRun).toEqual(before);
    expect([planned[0], planned[3]]).toEqual(["work planned", "n1 planned"]);
    expect(upgraded).toEqual(planned.map((row) => row.replace("planned", "upgraded")));
    expect(repeated.stdout.match(/unchanged/g)).toHaveLength(4);
    expect(readdirSync(path("two", "lib/nl"))).toEqual(["nl"]);
    expect(statSync(path("two", "lib/nl/nl")).size).toBe(statSync(lab.path("nl")).size);
    expect((await fleet.nl("node", "ls", "-o", "json")).stdout).toContain("bad memory");
    await fleet.nl("undrain", "two");
  });

  test("a host of another architecture is skipped, so that it stops no upgrade", async () => {
    writeFileSync(path("work", "bin/uname"), "#!/bin/sh\necho Linux riscv64\n", { mode: 0o755 });

    const plan = await fleet.run("cluster", "upgrade", "--dry-run");
    const named = await fleet.run("cluster", "upgrade", "root@work");
    const without = await fleet.nl("cluster", "upgrade", "--skip", "work");
    rmSync(path("work", "bin/uname"));

    expect(results(plan).filter((row) => row.endsWith("skipped"))).toEqual(["work skipped"]);
    expect(plan.stderr).toContain("the host is Linux riscv64");
    expect(results(named).filter((row) => row.endsWith("skipped"))).toEqual(["work skipped"]);
    expect(without.stdout).toMatch(/^root@work +work +skipped$/m);
  });

  test("a host whose node is in another directory gets the hint to name that", async () => {
    const { stderr } = await fleet.run("cluster", "upgrade", "--dry-run", "--dir=other", "work");

    expect(stderr).toContain("nl cluster upgrade --dir DIR HOST");
    expect(stderr).not.toContain("remove it");
  });

  test("a host that must not be rebooted is skipped, so that it stops no restart", async () => {
    const file = path("work", "root/.local/share/nl/node/added.json");
    const saved = readFileSync(file, "utf8");
    writeFileSync(file, JSON.stringify({ ...JSON.parse(saved), how: "background process" }));

    const plan = await fleet.run("cluster", "restart", "--reboot", "--dry-run", "work");
    writeFileSync(file, saved);

    expect(results(plan)).toEqual(["work skipped"]);
    expect(plan.stderr).toContain("nothing would start the node after a reboot");
  });

  test("a node that cannot run jobs gets its binary and settings back, also in a pause", async () => {
    await enter("paused");
    await installBinary(lab.path("other"));
    const servers = ["two", "three"].map(pidOf);

    const { stderr } = await fleet.run(
      "cluster",
      "add",
      "--binary=other",
      "--driver=docker",
      ...HOSTS,
    );

    expect(stderr).toContain("work: cannot run a job: ");
    expect(stderr.match(/copied/g)).toHaveLength(1);
    expect(unitOf("work")).not.toContain("--driver");
    expect(statSync(path("work", "lib/nl/nl")).size).toBe(statSync(lab.path("nl")).size);
    expect(["two", "three"].map(pidOf)).toEqual(servers);
  });

  test("a binary that starts but cannot run jobs restarts no node", async () => {
    await enter("healthy");
    // No process can start with a NUL character in its default PATH.
    const bytes = readFileSync(lab.path("nl"), "latin1").replaceAll(
      "/local/sbin:",
      "/local/sbi\0:",
    );
    writeFileSync(lab.path("broken"), bytes, "latin1");
    const before = HOSTS.map(pidOf);

    const { stderr } = await fleet.run("cluster", "upgrade", "--binary=broken");

    expect(stderr).toContain("work: cannot prepare the host: the new binary cannot run a job");
    expect(stderr.match(/copied/g)).toHaveLength(1);
    expect(stderr).toContain("--skip work");
    expect(HOSTS.map(pidOf)).toEqual(before);
  });

  test.each(IS_ALL ? MATRIX : SAMPLE)(
    "%s: %s is about to reply %p, then %j; repeating the command finishes",
    async (condition, host, step, faults) => {
      await enter(condition);
      const words = () => ["cluster", "add", "--label", `round=${round}`, host];
      const hasChange = () => unitOf(host)?.includes(`round=${round}`);

      for (const fault of faults) {
        round += 1;
        expect(await inject(words(), [host, step, fault])).not.toBe(0);
        if (step !== "kept") await until("it is restored", () => !hasChange());
      }
      await fleet.nl(...words());

      expect(hasChange()).toBe(true);
    },
  );

  test("an empty value removes a setting", async () => {
    const { stderr } = await fleet.nl("cluster", "add", "--label=", "--no-campaign=", "work");

    expect(stderr).toContain("removes the saved --label");
    expect(unitOf("work")).not.toMatch(/--label|campaign/);
  });

  test("with one server down, the runbook's restart stops no other", async () => {
    await enter("degraded");

    const restart = await fleet.run("cluster", "restart");

    expect(restart.code).toBe(1);
    expect(results(restart).toSorted()).toEqual([
      "n1 skipped",
      "three skipped",
      "two skipped",
      "work restarted",
    ]);
    expect(restart.stderr).toContain("stopping two would lose the quorum");
    expect(restart.stderr).toContain("three: cannot reach the node");
  });

  test.each(IS_ALL ? CONDITIONS.toReversed() : [])("%s: the runbook works", async (condition) => {
    await enter(condition);

    for (const recipe of RECIPES.slice(0, LOSS)) {
      const isRejected = condition === "degraded" && recipe.includes("$ nl cluster restart");
      if (!isRejected) await runRecipe(recipe);
    }
  });

  test.each(IS_ALL ? ["healthy", "paused"] : [])(
    "%s: the runbook finds and replaces a dead server",
    async (condition) => {
      await enter(condition);
      await killThree();
      await until("it is missed", async () => (await fleet.run("status")).code === 1);

      for (const recipe of RECIPES.slice(LOSS)) {
        await runRecipe(recipe.replace("$ nl node kill three\n", ""));
      }
      const added = await fleet.nl("cluster", "add", "--server", "three");

      expect(added.stderr).toContain("3 voters");
    },
  );

  test("each item of every map has run once", async () => {
    await enter("healthy");

    expect(await finishMaps()).toEqual([]);
  });
});
