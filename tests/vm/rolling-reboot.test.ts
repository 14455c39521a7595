import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { Lab } from "../cluster/harness/lab.ts";
import { HUB_ADDRESS } from "../cluster/harness/network.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { SshFleet } from "../integrations/ssh-fleet.ts";
import { baseDisk } from "./base-disk.ts";
import { Guest } from "./guest.ts";

/** The guest is a worker node. Its server and the operator are outside, in a network namespace. */

const lab = new Lab();
// After the lab, which sets a shorter one.
setDefaultTimeout(1_200_000);

const BOOT_ID = "cat /proc/sys/kernel/random/boot_id";
let fleet: SshFleet;
let guest: Guest;

beforeAll(async () => {
  await installBinary(lab.path("nl"));
  fleet = await SshFleet.create(lab);
  guest = new Guest(await baseDisk(), fleet.network.hub.command());
  fleet.configure(guest.sshConfig);
  await guest.start([lab.path("nl")]);
  await guest.run(
    "root",
    `mkdir /usr/local/lib/nl; mv /opt/nl /usr/local/lib/nl/nl
    echo Gateway=10.0.2.2 >>/etc/systemd/network/qemu.network; networkctl reload`,
  );
  await fleet.nl("up", "--nodes", "1", "--driver", "process", "--listen", HUB_ADDRESS);
  await fleet.nl("cluster", "add", "--timeout", "10m", "root@guest");
});

afterAll(async () => {
  await guest.stop();
  await lab.close();
});

test("nl cluster restart --reboot waits for a job, reboots, and runs jobs again", async () => {
  const onGuest = ["--require", "node=w1", "--", "sh", "-c"];
  const job = fleet.nl("run", ...onGuest, `sleep 9999; echo $NL_ATTEMPT; ${BOOT_ID}`);
  await guest.until("root", "pgrep -fx 'sleep 9999'");

  const restart = fleet.run("cluster", "restart", "--reboot", "w1");
  const isDraining = async () => (await fleet.nl("node", "ls")).stdout.includes("draining");
  await until("the node drains", isDraining, 600_000);
  const before = await guest.run("root", `${BOOT_ID}; kill $(pgrep -fx 'sleep 9999')`);
  const { code, stdout, stderr } = await restart;
  console.log(stderr + stdout);

  expect(code).toBe(0);
  expect(stderr).toContain("w1 ran job");
  expect((await job).stdout).toBe(`1\n${before.stdout}`);
  expect((await fleet.nl("run", ...onGuest, BOOT_ID)).stdout).not.toBe(before.stdout);
});
