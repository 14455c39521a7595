import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type MemoryGuest, runInGuest } from "./memory-guest.ts";

setDefaultTimeout(1_800_000);

/** nl as an ordinary user under the profile for bubblewrap that Ubuntu loads since 25.04. */

const GUEST: MemoryGuest = {
  release: "trixie",
  machine: "amd64",
  extraPackages: ["apparmor", "apparmor-profiles", "gzip"],
};

/**
 * Debian's kernel lacks Ubuntu's restriction of user namespaces, so this profile has its effect:
 * it allows everything but a new user namespace, and gives bubblewrap its own profile.
 */
const RESTRICTION = `abi <abi/4.0>,
profile restricted flags=(attach_disconnected,mediate_deleted) {
  file rwlkmix /{,**},
  file rmpx /usr/bin/bwrap,
  capability, network, unix, ptrace, signal, mqueue, io_uring, mount, umount, pivot_root, dbus,
}
`;

const AS_ROOT = `set -e
mount -t securityfs security /sys/kernel/security
mount -t tmpfs shm /dev/shm
mount -t tmpfs -o size=8G home /home
apparmor_parser --skip-cache /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /restriction
echo ada:x:1000:1000::/home/ada:/bin/sh >>/etc/passwd
install -d -o 1000 -g 1000 /home/ada
export HOME=/home/ada PATH=/opt:$PATH BUN_JSC_useBaselineJIT=0 BUN_JSC_useDFGJIT=0
cd
setpriv --reuid=1000 --regid=1000 --clear-groups aa-exec -p restricted sh -e /examples`;

/** The README's examples for one node, because of the emulation. Then an array and `nl exec`. */
const EXAMPLES = `
nl up --nodes 1 -- echo hello
nl run --driver process -- sh -c 'echo "job: $(cat /proc/self/attr/current)"'
touch a.csv b.csv
ls *.csv | nl map --here -- gzip {}
echo files: *.gz
nl flow run --wait /report.yaml
echo "count: $(nl logs --flow report --name count)"
nl schedule add tidy --cron @daily --here -- ./tidy.sh
seq 2 | nl map -- sh -c 'echo "element $0: $(hostname)"' {}
id=$(nl submit -- sh -c 'echo started; sleep 600')
until nl logs $id | grep -q started; do sleep 1; done
echo "exec: $(nl exec $id -- hostname)"
nl down --now
echo finished`;

const files = mkdtempSync(join(tmpdir(), "nl-apparmor-"));
afterAll(() => rmSync(files, { recursive: true }));

test("the README's examples run in bubblewrap under its AppArmor profile", async () => {
  const readme = readFileSync(join(import.meta.dir, "../../README.md"), "utf8");
  chmodSync(files, 0o755);
  cpSync(process.env["NL_TEST_PROGRAM"] ?? "dist/nl", join(files, "opt/nl"));
  await Bun.write(join(files, "report.yaml"), /```yaml\n(.*?)```/s.exec(readme)?.[1] ?? "");
  await Bun.write(join(files, "restriction"), RESTRICTION);
  await Bun.write(join(files, "examples"), EXAMPLES);

  const lines = (await runInGuest(GUEST, files, AS_ROOT)).split("\n");

  expect(lines).toContainEqual(expect.stringContaining("jobs run in a sandbox"));
  expect(lines).toContainEqual(expect.stringMatching(/^job: .*unpriv_bwrap.* \(enforce\)$/));
  const results = ["hello", "files: a.csv.gz b.csv.gz", "count: 100", "element 2: job"];
  for (const line of [...results, "exec: job", "finished"]) expect(lines).toContain(line);
});
