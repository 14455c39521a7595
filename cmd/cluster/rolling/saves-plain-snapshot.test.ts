import { expect, test } from "bun:test";
import { savesPlainSnapshot } from "./saves-plain-snapshot.ts";

test.each([
  ["nl snapshot save a.snap --force", true],
  ['cd /srv && "/usr/bin/nl" --context prod snapshot save - | age --recipient x', true],
  ["$NL snapshot save a --recipient x; $NL snapshot save b", true],
  ["curl -o a.snap http://localhost:7190/v1/snapshot", true],
  ["nl snapshot save $(date +%F | tr - _).age 2>&1 \\\n  --passphrase-file ~/key", false],
  ["nl snapshot save a.snap --no-secrets", false],
  ["true\n# nl snapshot save a.snap", false],
  ["etcdctl snapshot save a.db", false],
])("%j saves a plain snapshot: %p", (script, expected) => {
  expect(savesPlainSnapshot({ entrypoint: [], command: ["sh", "-ec", script] })).toBe(expected);
});
