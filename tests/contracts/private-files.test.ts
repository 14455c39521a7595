import { expect, test } from "bun:test";
import { join } from "node:path";
import { $ } from "bun";
import { isMissing } from "../support/requirements.ts";
import { SANDBOXES } from "./sandboxes.ts";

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
exec "$@"`;

for (const [name] of SANDBOXES) {
  test.skipIf(isMissing(name, "root"))(
    `a job in ${name} reads no private file of its node, and no later mount where it may only read`,
    async () => {
      const lab = [process.execPath, join(import.meta.dir, "private-files-lab.ts"), name];

      const seen: unknown = await $`unshare --mount sh -ec ${PREPARE} sh ${lab}`.json();

      expect(seen).toEqual({
        nobody: "65534 public",
        user: "1 public",
        group: "65534 public",
        element: "1 public",
        later: "started\n/mnt/rw\n",
      });
    },
    60_000,
  );
}
