import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type MemoryGuest, runInGuest } from "./memory-guest.ts";

setDefaultTimeout(1_800_000);

/** nl as an ordinary user on ext4 with real quotas. The oracle is a write by the shell. */

const GUEST: MemoryGuest = {
  release: "trixie",
  machine: "amd64",
  extraPackages: ["e2fsprogs", "quota"],
  extraModules: ["loop", "quota_tree", "quota_v2"],
};

/** The user has 96 MiB of files. Her soft limit is 64 MiB, and so is that of her group. */
const SCRIPT = `set -e
mount -t tmpfs shm /dev/shm
echo ada:x:1000:1000::/home/ada:/bin/sh >>/etc/passwd
export HOME=/home/ada PATH=/opt:$PATH BUN_JSC_useBaselineJIT=0 BUN_JSC_useDFGJIT=0
ln -sf /proc/mounts /etc/mtab
ada() { setpriv --reuid=1000 --regid=1000 --clear-groups env -C $HOME "$@"; }
try() {
  ada dd if=/dev/zero of=written bs=1M count=1 status=none && shell=writes || shell=fails
  ada nl up --nodes 1 --driver process || true
  ada timeout 60 nl run -- true && job=runs || job=fails
  ada nl status || true
  ada nl down --now || true
  echo "$1: the shell $shell, a job $job"
}
truncate -s 8G /tmp/disk
mkfs.ext4 -q -O quota,^has_journal -T largefile /tmp/disk
mount -o loop,usrquota,grpquota /tmp/disk /home
install -d -o 1000 -g 1000 $HOME
setquota -u ada 64M 4G 0 0 /home
setquota -g 1000 64M 4G 0 0 /home
ada fallocate -l 96M large
try "within the grace time"
setquota -u ada 64M 80M 0 0 /home
quotaoff -u /home
try "without enforcement"
quotaon -u /home
setquota -t 1 1 /home
setquota -u ada 0 0 0 0 /home
setquota -u ada 64M 4G 0 0 /home
sleep 2
try "after the grace time"
setquota -u ada 0 0 0 0 /home
setquota -g 1000 0 80M 0 0 /home
try "beyond the hard limit of the group"`;

const files = mkdtempSync(join(tmpdir(), "nl-quotas-"));
afterAll(() => rmSync(files, { recursive: true }));

test("jobs run beyond a soft quota for as long as the kernel allows writes", async () => {
  chmodSync(files, 0o755);
  cpSync(process.env["NL_TEST_PROGRAM"] ?? "dist/nl", join(files, "opt/nl"));

  const output = await runInGuest(GUEST, files, SCRIPT);

  expect(output.match(/^.*: the shell .*$/gm), output).toEqual([
    "within the grace time: the shell writes, a job runs",
    "without enforcement: the shell writes, a job runs",
    "after the grace time: the shell fails, a job fails",
    "beyond the hard limit of the group: the shell fails, a job fails",
  ]);
});
