import { expect, test } from "bun:test";
import { join } from "node:path";
import { $ } from "bun";
import { isMissing } from "../support/requirements.ts";
import { SANDBOXES } from "./sandboxes.ts";

/** The version, then the owner, user 1 and nobody (who may read), the group, the mask and others. */
const ACL = [
  ...["02000000", "01000600ffffffff", "0200040001000000", "02000400feff0000"],
  ...["04000000ffffffff", "10000400ffffffff", "20000000ffffffff"],
].join("");

/** nl's directory is public here, so that only its being sealed protects it. */
const PREPARE = `umask 022
for path in /usr/local /etc/ssl /mnt; do
  mount -t tmpfs -o mode=755 marker $path; mount --make-shared $path
done
for path in /usr/share /usr/include; do mount -t tmpfs -o mode=755 empty $path; done
cd /usr/local
mkdir -p nl data a/b/c /etc/ssl/private
for file in public nl/key data/table a/b/c/own a/b/c/shared /etc/ssl/private/key; do
  echo $file >$file
done
chown 1 data a/b/c/own; chgrp 1 a/b/c/shared /etc/ssl/private
chmod 700 data; chmod 600 a/b/c/own; chmod 640 a/b/c/shared; chmod 710 /etc/ssl/private
latin=latin/$(printf 'caf\\351'); mkdir -p bin many $latin
for file in bin/script $latin/file acl; do echo $file >$file; chmod 600 $file; done
chown 65534 bin/script; chown 1 $latin/file
python3 -c 'import os; os.setxattr("acl", "system.posix_acl_access", bytes.fromhex("${ACL}"))'
cp /bin/echo execute-only; chmod 711 execute-only
(umask 027; cd many; touch $(seq 1001))
exec "$@"`;

for (const [name] of SANDBOXES) {
  test.skipIf(isMissing(name, "root", "python"))(
    `a job in ${name} reads no private file of its node, and no later mount where it may only read`,
    async () => {
      const lab = [process.execPath, join(import.meta.dir, "private-files-lab.ts"), name];

      const seen: unknown = await $`unshare --mount sh -ec ${PREPARE} sh ${lab}`.json();

      expect(seen).toEqual({
        nobody: "65534 runs public",
        user: "1 runs public",
        group: "65534 runs public",
        element: "1 runs public",
        later: "started\n/mnt/rw\n",
        outage: ["65534 runs public", "1 runs public"],
        // bubblewrap cannot cover what it may not examine, so the job does not start.
        foreign: name === "unshare" ? "empty\n" : expect.stringContaining("/usr/local/foreign"),
      });
    },
    60_000,
  );
}
