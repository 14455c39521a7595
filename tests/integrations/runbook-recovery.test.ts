import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  copyFileSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { MANUAL } from "../cluster/harness/manual-page.ts";
import { HUB_ADDRESS } from "../cluster/harness/network.ts";
import { buildRelease, isInHistory, RELEASE_1_6 } from "../cluster/harness/old-build.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { SshFleet } from "./ssh-fleet.ts";
import type { SshHost } from "./ssh-host.ts";

/**
 * The recipes of the runbook that need several machines, one after another on one cluster.
 * NL_TEST_TRANSCRIPT names a file for their commands and output.
 */

const OLD_HOSTS = ["one", "two", "three"];
const NEW_HOSTS = ["four", "five", "six"];
const NEW_ADDRESS = "10.77.3.9";
const RECIPES = readFileSync(`${MANUAL}/runbook.md`, "utf8")
  .replaceAll("10.1.0.3", NEW_ADDRESS)
  .replaceAll(/10\.0\.0\.(\d)/g, "10.77.$1.2")
  .replaceAll(/settings\/n(\d)/g, (_, number) => `settings/${OLD_HOSTS[number - 1]}`)
  .split(/^## /m);

const isSkipped =
  isMissing("root", "ip", "nft", "ssh", "sshd") || !(await isInHistory(RELEASE_1_6));

describe.skipIf(isSkipped)("three servers of release 1.5.0", () => {
  let lab: Lab;
  let fleet: SshFleet;
  const hosts = new Map<string, SshHost>();

  function host(name: string): SshHost {
    const found = hosts.get(name);
    if (found === undefined) throw new Error(`no host ${name}`);
    return found;
  }

  async function type(machine: string, line: string) {
    const { sh, ...options } = fleet.shell;
    const words =
      machine === "laptop" ? ["-c", line] : ["-c", 'exec ssh "$@"', "ssh", machine, line];
    const shell = Bun.spawn([...sh, ...words], { ...options, stdin: "ignore", stderr: "pipe" });
    const output = (await Promise.all([shell.stderr.text(), shell.stdout.text()])).join("");
    const transcript = process.env["NL_TEST_TRANSCRIPT"];
    if (transcript) appendFileSync(transcript, `${machine}$ ${line}\n${output}`);
    return { output, code: await shell.exited };
  }

  /** Every command must succeed. Returns all output. */
  async function follow(title: string): Promise<string> {
    const recipe = RECIPES.find((one) => one.startsWith(title)) ?? "";
    let all = "";
    for (const [, machine = "", line = ""] of recipe.matchAll(/^(\w+)\$ +(.*)$/gm)) {
      const { output, code } = await type(machine, line);
      expect(code, `${line}\n${output}`).toBe(0);
      all += output;
    }
    return all;
  }

  const level = async (): Promise<number> =>
    JSON.parse((await fleet.nl("status", "-o", "json")).stdout).featureLevel;
  const isHealthy = async (): Promise<boolean> => (await fleet.run("status")).code === 0;
  const pidOf = (name: string): string => host(name).read(`root/${name}.pid`).trim();
  const runsOld = (name: string): boolean =>
    host(name).run(`cmp -s /proc/${pidOf(name)}/exe ${lab.path("nl-old")} && echo same || true`) !==
    "";

  beforeAll(async () => {
    lab = new Lab();
    copyFileSync(await buildRelease(RELEASE_1_6, lab.path("release")), lab.path("nl-old"));
    copyFileSync(lab.path("nl-old"), lab.path("nl"));
    fleet = await SshFleet.create(lab);
    symlinkSync(lab.path("nl"), lab.path("bin/nl"));
    for (const name of [...OLD_HOSTS, ...NEW_HOSTS]) {
      hosts.set(name, await fleet.startHost(name));
      const program = OLD_HOSTS.includes(name) ? "/usr/local/lib/nl/nl" : lab.path("nl");
      symlinkSync(program, host(name).path("bin/nl"));
    }
    await fleet.nl("up", "--nodes", "1", "--driver", "process", "--listen", HUB_ADDRESS);
    for (const name of OLD_HOSTS)
      await fleet.nl(
        "cluster",
        "add",
        "--server",
        "--driver=process",
        `--label=was=${name}`,
        "--name",
        name,
        name,
      );
    await fleet.nl("cluster", "leave", "n1");
    await installBinary(lab.path("newer"));
    renameSync(lab.path("newer"), lab.path("nl"));
  });

  afterAll(() => lab.close());

  test("a host is restored although the new binary crashes, and the others go back", async () => {
    const systemctl = host("three").read("bin/systemctl");
    const crash =
      '[ "$2" != enable ] || ! mkdir "$HOME/crashed" 2>/dev/null || { kill -KILL $PPID; exit; }';
    writeFileSync(
      host("three").path("bin/systemctl"),
      systemctl.replace("\n", () => `\n${crash}\n`),
    );
    await fleet.nl("transfer-leader", "--to", "three");

    const failed = await type("laptop", "nl cluster upgrade");
    const meanwhile = OLD_HOSTS.map(runsOld);
    await follow("Go back after a failed upgrade");

    expect(failed.output).toMatch(/no way back .* nl cluster add --hold-level \d+ HOST/);
    expect(failed.output).toContain("three: restored the binary and settings");
    expect(meanwhile).toEqual([false, false, true]);
    expect(OLD_HOSTS.map(runsOld)).toEqual([true, true, true]);
    expect(readdirSync(host("three").path("lib/nl"))).toEqual(["nl"]);
    expect(await level()).toBe(RELEASE_1_6.featureLevel);
    await fleet.nl("run", "--require", "node=one", "--", "true");
  });

  test("after the level has risen, the earlier binary is rejected before any login", async () => {
    const first = await fleet.nl("cluster", "add", "one");
    await fleet.nl("cluster", "upgrade");
    await until("the level rises", async () => (await level()) === FEATURE_LEVEL);
    const logins = () =>
      OLD_HOSTS.map((name) => host(name).read("sshd.log").split("Accepted").length);
    const before = logins();

    const upgrade = await type("laptop", "nl cluster upgrade --binary nl-old");
    const add = await fleet.run("cluster", "add", "--binary=nl-old", "one");

    const problem = `supports feature level ${RELEASE_1_6.featureLevel}, but the cluster is at`;
    expect(first.stderr).toContain("no way back");
    expect(upgrade.output).toContain(problem);
    expect(add.stderr).toContain(problem);
    expect(logins()).toEqual(before);
  });

  test("a bundle does not miss the node that has left, and a hint names nl cluster add", async () => {
    const doctor = await fleet.run("doctor", "--bundle", "bundle.txt");
    const rejected = await fleet.run("notify", "nodes", "http://127.0.0.1:9/");

    expect(doctor.stdout + doctor.stderr).not.toContain("incomplete");
    expect(rejected.stderr).toContain("nl cluster add --notify-host 127.0.0.1 SERVER");
  });

  test("a server replaces the lost administrator certificate", async () => {
    rmSync(lab.path("home/.local/share/nl"), { recursive: true });

    await follow("Replace a lost administrator certificate");

    await until("another server has audited it", async () =>
      /nl-server-owner .*boss/.test((await type("two", "nl audit tail -n 1")).output),
    );
    expect((await fleet.nl("whoami")).stdout).toMatch(/boss[\s\S]*admin/);
  });

  test("a server that waits for its old address moves to the new one", async () => {
    await type("three", `kill -KILL ${pidOf("three")}`);
    const ip = toolPath("ip");
    host("three").run(`nsenter --target 1 --net sh -ec '${ip} -4 address flush dev uplink
      ${ip} address add ${NEW_ADDRESS}/24 dev uplink; ${ip} route add default via 10.77.3.1'`);
    const config = readFileSync(lab.path("ssh_config"), "utf8");
    writeFileSync(lab.path("ssh_config"), config.replace(host("three").address, NEW_ADDRESS));
    await type("three", "systemctl --system enable --now nl.service");
    await until("it waits", () =>
      host("three").read("root/journal").includes("waiting for the address"),
    );

    const output = await follow("Give a node a new address");

    expect(output).toMatch(/three is waiting for the address .*\n +→ .*node move --listen/);
    expect((await fleet.nl("cluster", "members", "-o", "json")).stdout).toContain(NEW_ADDRESS);
  });

  test("running servers all move at once", async () => {
    const addressOf = (name: string) =>
      `${name === "three" ? NEW_ADDRESS : host(name).address}:7271`;
    const all = OLD_HOSTS.map(addressOf).join();

    const moved = await Promise.all(
      OLD_HOSTS.map((name) => type(name, `nl node move --listen ${addressOf(name)} --addr ${all}`)),
    );

    expect(moved).toMatchObject([{ code: 0 }, { code: 0 }, { code: 0 }]);
    await type(
      "laptop",
      `nl context add prod --addr ${all} --ca-cert boss/ca.pem --cert boss/client.pem --key boss/client-key.pem`,
    );
    await until("the cluster is whole", isHealthy);
  });

  test("servers that are restored onto new machines are adopted, and restart in turn", async () => {
    writeFileSync(lab.path("passphrase.txt"), "a passphrase for this test only");
    await fleet.nl("snapshot", "save", "monday.age", "--passphrase-file", "passphrase.txt");
    for (const name of OLD_HOSTS) host(name).run(`kill -KILL ${pidOf(name)}`);

    const output = await follow("Restore onto new machines");

    expect(output.match(/^(four|five|six) +n\d +restarted$/gm)).toHaveLength(3);
    expect(new Set(output.match(/--config \S+\.yaml$/gm)).size).toBe(3);
    expect(host("four").read("units/nl.service")).toContain("/root/settings/one.yaml");
    await fleet.nl("run", "--require", "was=two", "--", "true");
  });
});
