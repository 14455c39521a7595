import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { basename, resolve } from "node:path";
import { baseDisk } from "./base-disk.ts";
import { Guest } from "./guest.ts";

/** `nl cluster add` and `remove` with a real systemd. Each test continues from the one before. */

setDefaultTimeout(1_200_000);

const OWN_ADDRESS = "10.0.2.15";
const LATE_ADDRESS = "10.0.3.1";
/** The file is in /run, so the address is missing after a reboot. */
const ADD_LATE_ADDRESS = `mkdir -p /run/systemd/network
  printf '[Match]\\nName=lo\\n[Network]\\nAddress=${LATE_ADDRESS}/32\\n' >/run/systemd/network/late.network
  networkctl reload; until grep -q ${LATE_ADDRESS} /proc/net/fib_trie; do sleep 1; done`;
const UNIT_STATE = "show nl -p ActiveState -p NRestarts -p ExecMainStatus";

let guest: Guest;

const lines = ({ stdout }: { readonly stdout: string }): readonly string[] =>
  stdout.trim().split("\n").sort();

beforeAll(async () => {
  const program = resolve(process.env["NL_TEST_PROGRAM"] ?? "dist/nl");
  guest = new Guest(await baseDisk());
  await guest.start([program]);
  // Root gets the binary in advance, because one copy under emulation is slow enough.
  await guest.run(
    "root",
    `install /opt/${basename(program)} /usr/local/bin/nl
    install -D /usr/local/bin/nl /usr/local/lib/nl/nl
    ssh-keygen -q -t ed25519 -N '' -f /home/ada/.ssh/id_ed25519
    cat /home/ada/.ssh/id_ed25519.pub | tee -a /root/.ssh/authorized_keys >>/home/bob/.ssh/authorized_keys
    printf 'StrictHostKeyChecking no\\nKexAlgorithms curve25519-sha256\\n' >/home/ada/.ssh/config
    chown -R ada: /home/ada/.ssh
    ${ADD_LATE_ADDRESS}`,
  );
  await guest.run("ada", `nl up --nodes 1 --listen ${OWN_ADDRESS} --at-boot`);
});

afterAll(() => guest.stop());

test("nl cluster add installs a user's worker node and root's server as units", async () => {
  const { stderr } = await guest.run(
    "ada",
    `nl cluster add --timeout 10m bob@localhost
    nl cluster add --timeout 10m --server --listen ${LATE_ADDRESS}:7271 root@localhost`,
  );

  expect(stderr).toContain("bob@localhost: running as a systemd user service");
  expect(stderr).toContain("root@localhost: running as a systemd system service");
  expect(stderr).toContain("n2 is a voter");
});

test("after a reboot, the server waits for its address, and then serves", async () => {
  await guest.reboot();
  await guest.until("root", `journalctl -b -u nl | grep 'waiting for the address ${LATE_ADDRESS}'`);

  await guest.run("root", ADD_LATE_ADDRESS);

  await guest.until("ada", "timeout 120 nl run --require node=n2 -- true");
  const state = await guest.run("root", `systemctl ${UNIT_STATE}`);
  expect(lines(state)).toEqual(["ActiveState=active", "ExecMainStatus=0", "NRestarts=0"]);
});

test("a node that has left stays stopped", async () => {
  await guest.run("ada", "nl cluster leave w1");

  // A unit that is about to be restarted is activating, never failed.
  await guest.until("bob", "systemctl --user is-failed nl");

  const state = await guest.run("bob", `systemctl --user ${UNIT_STATE}`);
  expect(lines(state)).toEqual(["ActiveState=failed", "ExecMainStatus=78", "NRestarts=0"]);
});

test("nl cluster remove leaves only the data directories", async () => {
  const removed = await guest.run(
    "ada",
    "nl cluster remove root@localhost; nl cluster remove bob@localhost; nl cluster members -q",
  );

  const left = await guest.run(
    "root",
    `pgrep -ax nl -u root,bob || true
    find /etc/systemd /usr/local/lib /home/bob/.config /home/bob/.local/lib -name 'nl*'
    systemctl list-units --all --no-legend nl.service
    ls /root/.local/share/nl/node/node.json /home/bob/.local/share/nl/node/node.json`,
  );
  expect(removed.stdout).toBe("n1\n");
  expect(removed.stderr).toContain("kept the data directory /root/.local/share/nl/node");
  expect(lines(left)).toEqual([
    "/home/bob/.local/share/nl/node/node.json",
    "/root/.local/share/nl/node/node.json",
  ]);
});
