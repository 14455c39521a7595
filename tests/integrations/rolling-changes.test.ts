import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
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
import { Lab, TEST_MILLIS } from "../cluster/harness/lab.ts";
import { HUB_ADDRESS } from "../cluster/harness/network.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { SshFleet } from "./ssh-fleet.ts";
import type { SshHost } from "./ssh-host.ts";

/** Rolling changes under one map. NL_TEST_ROLLING=all injects every fault on every host. */

setDefaultTimeout(TEST_MILLIS);

const HOSTS = ["work", "two", "three"];
const CONDITIONS = ["healthy", "paused", "degraded"];
/** The replies of a host. A fault strikes instead of one. */
const STEPS = ["host", "copied", "inspected", "done", "started", "kept"];
const FAULTS = ["disconnect", "INT", "KILL"];

const MATRIX = CONDITIONS.flatMap((condition) =>
  (condition === "degraded" ? ["work"] : HOSTS).flatMap((host) =>
    STEPS.flatMap((step) => FAULTS.map((fault) => [condition, host, step, fault] as const)),
  ),
);
const SAMPLE: typeof MATRIX = [
  ["healthy", "work", "started", "KILL"],
  ["paused", "three", "started", "disconnect"],
];

describe.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd"))("three servers and a worker", () => {
  let lab: Lab;
  let fleet: SshFleet;
  let finishMap: ReturnType<SshFleet["startMap"]>;
  const hosts = new Map<string, SshHost>();
  let round = 0;

  const path = (host: string, file: string): string => hosts.get(host)?.path(file) ?? "";
  const unitOf = (host: string) => hosts.get(host)?.read("units/nl.service");
  const pidOf = (host: string) => hosts.get(host)?.read(`root/${host}.pid`).trim();
  const results = ({ stdout }: { stdout: string }): readonly string[] =>
    stdout
      .trim()
      .split("\n")
      .slice(1)
      .map((row) => row.split(/ +/).slice(1).join(" "));

  async function under(condition: string, work: () => Promise<void>): Promise<void> {
    if (condition === "paused") await fleet.nl("cluster", "pause");
    if (condition === "degraded") {
      await fleet.nl("drain", "three");
      hosts.get("three")?.run(`kill -KILL ${pidOf("three")}`);
      writeFileSync(path("three", "authorized_keys"), "");
    }
    await work();
    if (condition === "paused") await fleet.nl("cluster", "resume");
    if (condition === "degraded") {
      writeFileSync(path("three", "authorized_keys"), fleet.publicKey);
      await fleet.nl("cluster", "restart", "three");
      await fleet.nl("undrain", "three");
    }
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
    finishMap = fleet.startMap();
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
    rmSync(path("work", "bin/uname"));

    expect(results(plan).filter((row) => row.endsWith("skipped"))).toEqual(["work skipped"]);
    expect(plan.stderr).toContain("the host is Linux riscv64");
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

  test("a node that cannot run jobs gets its binary and settings back, also in a pause", () =>
    under("paused", async () => {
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
    }));

  test("a binary that starts but cannot run jobs restarts no node", async () => {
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
    expect(HOSTS.map(pidOf)).toEqual(before);
  });

  test.each(process.env["NL_TEST_ROLLING"] === "all" ? MATRIX : SAMPLE)(
    "%s: %s is about to reply %p, then %s; repeating the command finishes",
    (condition, host, step, fault) =>
      under(condition, async () => {
        const label = `round=${++round}`;
        const words = ["cluster", "add", "--label", label, host];

        expect(await inject(words, [host, step, fault])).not.toBe(0);
        if (step !== "kept") await until("it is restored", () => !unitOf(host)?.includes(label));
        await fleet.nl(...words);

        expect(unitOf(host)).toContain(label);
      }),
  );

  test("an empty value removes a setting", async () => {
    const { stderr } = await fleet.nl("cluster", "add", "--label=", "--no-campaign=", "work");

    expect(stderr).toContain("removes the saved --label");
    expect(unitOf("work")).not.toMatch(/--label|campaign/);
  });

  test("with one server down, the runbook's restart stops no other", () =>
    under("degraded", async () => {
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
    }));

  test("each item of the map has run once", async () => {
    const { code, stderr, lines, expected } = await finishMap();

    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(lines).toEqual(expected);
  });
});
