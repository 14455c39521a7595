import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  writeFileSync,
} from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { HUB_ADDRESS, type Machine, Network } from "../cluster/harness/network.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { type Outcome, runNl } from "../cluster/harness/run-nl.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { createKey, type HostOptions, SshHost } from "./ssh-host.ts";

const NODE = ".local/share/nl/node";
const OTHER_ADDRESS = "10.77.0.2";

/** Passes a few megabytes to the host, and then closes the connection. */
const SHORT_PROXY = `bash -c 'exec 3<>/dev/tcp/%h/22; cat <&3 & dd bs=32k count=400 status=none >&3; kill $!'`;

describe.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd", "crontab"))(
  "a local cluster grows",
  () => {
    let lab: Lab;
    let network: Network;
    let publicKey: string;
    let plain: SshHost;
    let cron: SshHost;
    let systemd: SshHost;
    let outside: Machine;

    const env = (): Record<string, string> => ({
      ...lab.env,
      PATH: `${lab.path("bin")}:${lab.env["PATH"]}`,
    });

    const run = (words: readonly string[], namespace = network.hub): Promise<Outcome> =>
      runNl(words, {
        program: namespace.command(lab.path("nl")),
        env: env(),
        cwd: lab.directory,
        limitMillis: 200_000,
      });

    async function nl(...words: readonly string[]): Promise<Outcome> {
      const outcome = await run(words);
      if (outcome.code !== 0) throw new Error(`nl ${words.join(" ")}: ${outcome.stderr}`);
      return outcome;
    }

    const members = async (): Promise<readonly string[]> =>
      (await nl("cluster", "members", "-q")).stdout.split("\n").filter(Boolean).sort();

    /** The name that `nl cluster add` printed for a host. */
    const nodeIn = ({ stdout }: Outcome, host: string): string =>
      new RegExp(`^${host} +(\\S+)`, "m").exec(stdout)?.[1] ?? "";

    async function startHost(
      name: string,
      manager: HostOptions["manager"],
      shared: Pick<HostOptions, "home"> = {},
    ): Promise<SshHost> {
      const machine = await network.addMachine();
      const host = await SshHost.start(lab, { name, machine, publicKey, manager, ...shared });
      appendFileSync(lab.path("known_hosts"), `${host.address} ${host.read("host-key.pub")}`);
      appendFileSync(lab.path("ssh_config"), `Host ${name} ${name}-*\nHostName ${host.address}\n`);
      return host;
    }

    beforeAll(async () => {
      lab = new Lab();
      await installBinary(lab.path("nl"));
      network = await Network.create(lab);
      publicKey = createKey(lab.path("key"));
      createKey(lab.path("wrong-key"));
      mkdirSync(lab.path("bin"));
      // ssh ignores HOME when it searches for its configuration.
      const ssh = `#!/bin/sh\nexec ${toolPath("ssh")} -F ${lab.path("ssh_config")} "$@"\n`;
      writeFileSync(lab.path("bin/ssh"), ssh, { mode: 0o755 });
      writeFileSync(
        lab.path("ssh_config"),
        `BatchMode yes\nIdentitiesOnly yes\nUserKnownHostsFile ${lab.path("known_hosts")}
Host *-wrong-key\nIdentityFile ${lab.path("wrong-key")}
Host * !*-wrong-key\nIdentityFile ${lab.path("key")}
Host *-unknown\nHostKeyAlias unknown
Host *-dropping\nProxyCommand ${SHORT_PROXY}\n`,
      );
      plain = await startHost("plain", "none");
      cron = await startHost("cron", "cron");
      systemd = await startHost("systemd", "systemd");
      outside = await network.addMachine();
      await nl("up", "--driver", "process", "--", "echo", "from the start");
    });

    afterAll(() => lab.close());

    test("on loopback, adding and joining name the command that opens it", async () => {
      const added = await run(["cluster", "add", "ann@plain"]);
      const join = await nl("cluster", "join");

      expect(added.code).toBe(1);
      expect(added.stderr).toContain(
        "ann@plain: cannot check the host: this cluster listens on loopback",
      );
      expect(added.stderr).toMatch(/nl up --listen 10\.77\.\d+\.1/);
      expect(join.stderr).toContain("loopback only");
    });

    test("nl up --listen opens it while a job keeps running", async () => {
      await nl(
        "schedule",
        "add",
        "yearly",
        "--cron",
        "0 0 1 1 *",
        "--driver",
        "auto",
        "--",
        "true",
      );
      await nl("certs", "issue", "--user", "bob", "--role", "submitter");
      const wait = "while [ ! -e go ]; do touch waiting; sleep 0.1; done; echo $NL_ATTEMPT";
      const job = nl("run", "--here", "--", "sh", "-c", wait);
      await until("the job runs", () => existsSync(lab.path("waiting")));

      const up = await nl("up", "--listen", HUB_ADDRESS);
      writeFileSync(lab.path("go"), "");

      expect(up.stderr).toContain(`Open to other machines at ${HUB_ADDRESS}`);
      expect((await job).stdout).toBe("1\n");
      expect((await nl("cluster", "join")).stdout).not.toContain("127.0.0.1");
      expect((await nl("--addr", "127.0.0.1:7171", "schedule", "ls", "-q")).stdout).toBe(
        "yearly\n",
      );
    });

    test("a user on another machine gets a login link that opens there", async () => {
      const files = [
        "--ca-cert",
        "bob/ca.pem",
        "--cert",
        "bob/client.pem",
        "--key",
        "bob/client-key.pem",
      ];
      const curl = (url: string): number | null =>
        Bun.spawnSync(
          outside.namespace.command("curl", "-f", "--cacert", lab.path("bob/ca.pem"), url),
          { env: lab.env },
        ).exitCode;

      const link = await run(["ui", "--addr", `${HUB_ADDRESS}:7171`, ...files], outside.namespace);

      expect(link.stdout).toStartWith(`https://${HUB_ADDRESS}:718`);
      expect(curl(link.stdout.trim())).toBe(0);
      expect(curl(`http://${HUB_ADDRESS}:7191/health/live`)).toBe(7);
    });

    test("a wrong key, an unknown host key and a dropped copy each fail their host", async () => {
      const hosts = ["ann@plain-wrong-key", "ann@plain-unknown", "ann@plain-dropping"];

      const { code, stderr } = await run(["cluster", "add", ...hosts]);

      expect(code).toBe(1);
      expect(stderr).toMatch(/ann@plain-wrong-key: cannot connect: .*Permission denied/);
      expect(stderr).toMatch(/ann@plain-unknown: cannot connect: .*Host key verification failed/);
      expect(stderr).toContain("ann@plain-dropping: cannot copy the binary: ");
      await until(
        "the partial copy is deleted",
        () => readdirSync(plain.path("ann/.local/lib/nl")).length === 0,
      );
      expect(await members()).toEqual(["n1", "n2", "n3"]);
    });

    test("a full disk fails before the host joins", async () => {
      cron.run("mount -t tmpfs -o size=8m none /usr/local/lib");
      plain.run(`mkdir /run/small; mount -t tmpfs -o size=8m none /run/small`);

      const { stderr } = await run([
        "cluster",
        "add",
        "--dir",
        "/run/small/node",
        "root@cron",
        "ann@plain",
      ]);
      const left = cron.run("ls /usr/local/lib/nl; umount -l /usr/local/lib");

      expect(stderr).toMatch(/root@cron: cannot copy the binary: .*No space left on device/);
      expect(stderr).toMatch(/ann@plain: cannot join the cluster: the disk of .* has 8 MiB free/);
      expect(left).toBe("");
      expect(await members()).toEqual(["n1", "n2", "n3"]);
    });

    test("a denied login, a noexec file system and a closed port are named", async () => {
      const denial = `command="echo Please log in as the user debian; exit 142" ${publicKey}`;
      writeFileSync(systemd.path("authorized_keys"), denial);
      cron.run("mount -t tmpfs -o noexec none /usr/local/lib");
      const closed = `ip saddr ${plain.address} tcp dport 7171-7173 drop`;
      network.hub.run(
        `nft 'table ip wall { chain in { type filter hook input priority 0; ${closed}; }; }'`,
      );

      const { stderr } = await run(["cluster", "add", "root@systemd", "root@cron", "ann@plain"]);
      writeFileSync(systemd.path("authorized_keys"), publicKey);
      cron.run("umount -l /usr/local/lib");
      network.hub.run("nft delete table ip wall");

      expect(stderr).toContain("root@systemd: cannot connect: Please log in as the user debian");
      expect(stderr).toMatch(/root@cron: cannot copy the binary: .* mounted with noexec/);
      expect(stderr).toMatch(/ann@plain: cannot join the cluster: .* gRPC port of any server/);
      expect(await members()).toEqual(["n1", "n2", "n3"]);
    });

    test("a connection that drops as a server joins leaves no member", async () => {
      const dropAtJoin = `command="sh | { sed -u /joined/Q; kill $PPID; }" ${publicKey}`;
      writeFileSync(cron.path("authorized_keys"), dropAtJoin);

      const { stderr } = await run(["cluster", "add", "--server", "root@cron"]);
      writeFileSync(cron.path("authorized_keys"), publicKey);

      expect(stderr).toContain("root@cron: removed n4 from the cluster again");
      expect(stderr).toContain("root@cron: cannot join the cluster: ");
      expect(await members()).toEqual(["n1", "n2", "n3"]);
      await until("the host has deleted the node", () => !existsSync(cron.path("root", NODE)));
    });

    test("a node that cannot run a job is removed from the cluster and from its host", async () => {
      const flags = ["--driver", "docker", "--timeout", "1h"];

      const { stderr } = await run(["cluster", "add", ...flags, "root@systemd"]);

      expect(stderr).toContain(
        "root@systemd: cannot run a job: the host has no sandbox: docker: no Docker daemon",
      );
      expect(await members()).toEqual(["n1", "n2", "n3"]);
      await until("the host has deleted the binary", () => !existsSync(systemd.path("lib/nl/nl")));
      expect(existsSync(systemd.path("root", NODE))).toBe(false);
      expect(readdirSync(systemd.path("units"))).toEqual([]);
    });

    test("an interrupt undoes a join that is not complete", async () => {
      const words = [lab.path("nl"), "cluster", "add", "--driver", "docker", "root@systemd"];
      const adding = Bun.spawn(network.hub.command(...words), {
        env: env(),
        stderr: "pipe",
        detached: true,
      });
      await until("the node has joined", () => existsSync(systemd.path("units/nl.service")));

      // As on a terminal, the whole process group gets the signal.
      process.kill(-adding.pid, "SIGINT");

      expect(await adding.stderr.text()).toMatch(/root@systemd: cannot [\w ]+: interrupted/);
      expect(await members()).toEqual(["n1", "n2", "n3"]);
      await until("the host has deleted the binary", () => !existsSync(systemd.path("lib/nl/nl")));
    });

    test("hosts that share a home directory keep their own units, also if one fails", async () => {
      const gpu = await startHost("gpu", "systemd");
      const cpu = await startHost("cpu", "systemd", { home: gpu.path("ann") });
      for (const host of [gpu, cpu]) host.run("mkdir -m 777 /run/local");
      const add = ["cluster", "add", "--dir", "/run/local/node"];
      const units = "ann/.config/systemd/user";
      const added = await nl(...add, "--label", "gpu=a100", "ann@gpu");

      const failed = await run([...add, "--driver", "docker", "--timeout", "1s", "ann@cpu"]);
      await until("the host has deleted the node", () => cpu.run("ls /run/local") === "");
      const left = readdirSync(gpu.path(units)).map((name) => gpu.read(units, name));
      await nl("cluster", "leave", nodeIn(added, "ann@gpu"));

      expect(failed.stderr).toContain("ann@cpu: cannot run a job: ");
      expect(left).toEqual([expect.stringMatching(/ConditionHost=\|gpu\n.*gpu=a100/s)]);
    });

    let worker = "";

    test("an ordinary user adds workers, with and without a service manager", async () => {
      const added = await nl("cluster", "add", "--label", "note=50%;$(id)", "ann@plain");
      const managed = await nl("cluster", "add", "ann@systemd");
      worker = nodeIn(added, "ann@plain");
      const job = await nl("run", "--require", "note=50%;$(id)", "--", "echo", "labelled");

      expect(job.stdout).toBe("labelled\n");
      expect(added.stderr).toContain("run nl node start there after a crash or reboot");
      expect(managed.stderr).toContain("running as a systemd user service");
      expect(systemd.read("ann/.config/systemd/user/nl.service")).not.toMatch(/--join|--owner/);
      expect(systemd.read("ann/systemctl.log")).toContain("--user enable --now nl.service");
    });

    test("removing a host waits for its job, then uninstalls all but the data", async () => {
      const node = `node=${(await members()).find((id) => id.startsWith("w") && id !== worker)}`;
      const id = (await nl("submit", "--require", node, "--", "sleep", "600")).stdout.trim();
      const state = async () => JSON.parse((await nl("inspect", id, "-o", "json")).stdout).state;
      await until("the job runs", async () => (await state()) === "running");
      const unit = systemd.path("ann/.config/systemd/user/nl.service");

      const early = await run(["cluster", "remove", "--timeout", "3s", "ann@systemd"]);
      const whileDraining = { state: await state(), hasUnit: existsSync(unit) };
      await nl("cancel", id);
      const { stderr } = await nl("cluster", "remove", "ann@systemd");
      const again = await run(["cluster", "remove", "ann@systemd"]);

      expect(early.code).toBe(9);
      expect(whileDraining).toEqual({ state: "running", hasUnit: true });
      expect(stderr).toContain(`kept the data directory ${systemd.path("ann", NODE)}`);
      expect(await members()).toEqual(["n1", "n2", "n3", worker]);
      expect([unit, systemd.path("ann/.local/lib/nl")].filter(existsSync)).toEqual([]);
      expect(existsSync(systemd.path("ann", NODE, "node.json"))).toBe(true);
      expect(systemd.run("cat /proc/[0-9]*/comm").split("\n")).not.toContain("nl");
      expect(again).toMatchObject({
        code: 3,
        stderr: expect.stringContaining("installed nothing"),
      });
    });

    test("repeating the command upgrades the node, and keeps its job and settings", async () => {
      copyFileSync(lab.path("nl"), lab.path("newer"));
      appendFileSync(lab.path("newer"), "newer");
      const id = (
        await nl("submit", "--require", `node=${worker}`, "--", "sleep", "600")
      ).stdout.trim();
      const inspect = async () => JSON.parse((await nl("inspect", id, "-o", "json")).stdout);
      await until("the job runs", async () => (await inspect()).state === "running");

      const upgraded = await nl("cluster", "add", "--binary", "newer", "ann@plain");
      const same = await nl("cluster", "add", "--binary", "newer", "ann@plain");

      expect(upgraded.stdout).toMatch(new RegExp(`ann@plain +${worker} +upgraded`));
      expect(same.stdout).toContain("unchanged");
      expect(same.stderr).not.toContain("copied");
      expect((await inspect()).attempts).toMatchObject([{ state: "running" }]);
      expect((await nl("node", "ls", "-o", "json")).stdout).toContain("50%;$(id)");
      await nl("cancel", id);
    });

    test("an existing node accepts its own name, and rejects another name or address", async () => {
      const add = (...flags: readonly string[]): Promise<Outcome> =>
        run(["cluster", "add", "--binary", "newer", ...flags, "ann@plain"]);

      expect((await add("--name", worker)).stdout).toContain("unchanged");
      expect((await add("--name", "other")).stderr).toContain(`whose --name is ${worker} and`);
      expect((await add("--listen", `${plain.address}:9171`)).stderr).toContain(
        `nl node move --listen ${plain.address}:9171`,
      );
    });

    test("after the cluster's address has changed, repeating the command reconnects a worker", async () => {
      network.hub.run(`ip address add ${OTHER_ADDRESS}/32 dev lo`);
      await nl("up", "--listen", OTHER_ADDRESS);

      const repeated = await nl("cluster", "add", "--binary", "newer", "ann@plain");

      expect(repeated.stderr).toContain(`${worker} ran job`);
    });

    test("its servers move to three machines, with its jobs, schedules and users", async () => {
      const third = await startHost("third", "none");
      const first = (await nl("ps", "--all", "-q")).stdout.trim().split("\n").at(-1) ?? "";

      const added = await nl(
        "cluster",
        "add",
        "--server",
        "root@cron",
        "root@systemd",
        "root@third",
      );
      for (const id of ["n2", "n3"]) await nl("cluster", "leave", id);
      await nl("down");
      const kept = await nl("up");
      await nl("cluster", "leave", "n1");

      const servers = [cron, systemd, third].map(({ name }) => nodeIn(added, `root@${name}`));
      expect(kept.stderr).toContain("Cluster is up.");
      expect(await members()).toEqual([...servers, worker].sort());
      expect((await nl("cluster", "members")).stderr).toContain("3 voters: 1 may fail");
      expect((await nl("up")).stderr).toContain("run on other machines");
      expect((await nl("up", "--allow", "plain")).stderr).toMatch(/ignored .*--allow/);
      expect((await nl("logs", first)).stdout).toBe("from the start\n");
      expect((await nl("schedule", "ls", "-q")).stdout).toBe("yearly\n");
      expect((await nl("certs", "ls")).stdout).toContain("bob");
      expect((await nl("run", "--require", `node=${worker}`, "--", "echo", "hi")).stdout).toBe(
        "hi\n",
      );
      expect(cron.run("cat /var/spool/cron/crontabs/root")).toContain(
        "@reboot /usr/local/lib/nl/nl agent",
      );
      expect(systemd.read("units/nl.service")).toContain("ExecStart=/usr/local/lib/nl/nl agent");
    });

    test("repeating the command restarts servers with new settings", async () => {
      const { stdout } = await nl("cluster", "add", "--slots", "3", "root@cron", "root@systemd");
      const { stderr } = await nl("cluster", "add", "--slots", "4", "root@cron");

      expect(stderr).toContain("root@cron: this replaces the saved --slots 3 with --slots 4");
      expect(stdout.match(/upgraded/g)).toHaveLength(2);
      expect(systemd.read("units/nl.service")).toContain("--slots 3");
      expect(cron.run("grep -c @reboot /var/spool/cron/crontabs/root")).toBe("1\n");
    });

    test("a server that does not start with new settings gets its old ones back", async () => {
      const broken = await run(["cluster", "add", "--bind", "203.0.113.9", "root@cron"]);
      const repeated = await nl("cluster", "add", "root@cron");

      expect(broken.stderr).toContain("root@cron: cannot start the node: ");
      expect(repeated.stdout).toContain("unchanged");
    });

    test("removing a server also removes its line from the crontab", async () => {
      const { stderr } = await nl("cluster", "remove", "root@cron");

      expect(stderr).toContain("has left the cluster");
      expect(await members()).toHaveLength(3);
      expect(cron.run("cat /var/spool/cron/crontabs/root")).not.toContain("@reboot");
      expect(readdirSync(cron.path("lib"))).toEqual([]);
    });
  },
);
