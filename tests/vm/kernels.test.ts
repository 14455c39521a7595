import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildCallProbe } from "../contracts/call-probe.ts";
import { addContainer, START_CONTAINER } from "./guest-container.ts";
import { type MemoryGuest, runInGuest } from "./memory-guest.ts";

setDefaultTimeout(1_800_000);

/** Runs the launcher's contracts on other kernels, with cgroup v2, as an ordinary user and as root. */

const TESTS = [
  ...["task-driver", "sandbox-escapes", "sandbox-boundary"],
  ...["warm-sandbox", "launcher", "bridge"],
];

/** The titles of the tests that depend most on the kernel. Emulation makes the others too slow. */
const ISOLATION =
  "reach|network|fork bomb|limit of|CPU limit|as nobody|exec command|were mounted|exit code";
const CORE = `the unshare driver .*(${ISOLATION})|warm unshare.*(reach out|fork bomb)|forbidden|launcher`;
/** With `CORE`, these are all tests of escapes, boundaries, fork bombs and networks. */
const REST = [
  "of (the )?unshare|the unshare driver kills a task|warm unshare.*(reach|network)",
  "an element (finds|cannot|can listen)|no escape|traces its child",
  "stay in the job|a job of the plain",
].join("|");

const X64: MemoryGuest = { release: "bookworm", machine: "amd64" };

const files = mkdtempSync(join(tmpdir(), "nl-kernels-"));

beforeAll(async () => {
  chmodSync(files, 0o755);
  // The guest has no compiler, so its `gcc -static -o FILE` copies the one program that is needed.
  buildCallProbe(files);
  await Bun.write(join(files, "usr/bin/gcc"), '#!/bin/sh\ncp /call-probe "$3"\n');
  chmodSync(join(files, "usr/bin/gcc"), 0o755);
  for (const name of [...TESTS.map((one) => `${one}.test.ts`), "bridge-lab.ts"]) {
    const entrypoints = [join(import.meta.dir, "../contracts", name)];
    const { outputs } = await Bun.build({ entrypoints, target: "bun" });
    await Bun.write(join(files, "contracts", name), outputs[0] ?? "");
  }
});
afterAll(() => rmSync(files, { recursive: true }));

/** The user owns the cgroups, as after a delegation. */
const script = (titles: string): string => `
cd /sys/fs/cgroup; chown 1000 . cgroup.procs cgroup.subtree_control; chmod u+w .; cd /contracts
export NL_TEST_TIER=ci NL_TEST_MISSING=docker,bubblewrap,landlock BUN_JSC_useDFGJIT=0 HOME=/tmp
set -- bun test --timeout=60000 -t '${titles}'
NL_TEST_MISSING=$NL_TEST_MISSING,root setpriv --reuid=1000 --regid=1000 --clear-groups "$@"
echo "user: exit $?"
stat -c "cgroups of %u" /sys/fs/cgroup/nl
"$@"
echo "root: exit $?"`;

test.each<[string, MemoryGuest, string]>([
  ["6.1 on x64", X64, `${CORE}|${REST}`],
  ["5.10 on arm64", { release: "bullseye", machine: "arm64" }, CORE],
])("the sandbox holds with Linux %s", async (_, guest, titles) => {
  const output = await runInGuest(guest, files, script(titles));

  expect(output.match(/^\w+: exit \d+$/gm)).toEqual(["user: exit 0", "root: exit 0"]);
  expect(output).toContain("cgroups of 1000");
  expect(output.match(/^ [1-9]\d+ pass$/gm)).toHaveLength(2);
});

/** Unlike the shell's own `echo`, the program names the error. */
const IN_CONTAINER = `
echo "uid $(id -u) in $(cat /proc/self/cgroup) with $(cat /sys/fs/cgroup/cgroup.controllers)"
echo "enabling: $(env echo +memory 2>&1 >/sys/fs/cgroup/cgroup.subtree_control)"
cd /contracts
export NL_TEST_TIER=ci NL_TEST_MISSING=docker,landlock BUN_JSC_useDFGJIT=0 HOME=/tmp
bun test --timeout=60000 ./task-driver.test.ts
echo "container: exit $?"`;

test("the drivers pass their contracts as root in a container that cannot enable cgroups", async () => {
  await addContainer(files, IN_CONTAINER);

  const output = await runInGuest(X64, files, START_CONTAINER);

  expect(output).toMatch(/^uid 0 in 0::\/ with .*\bcpu\b.*\bmemory\b.*\bpids\b/m);
  expect(output).toMatch(/^enabling: .*Device or resource busy$/m);
  expect(output).toContain("container: exit 0");
  // Both sandboxes, new and warm.
  expect(output.match(/^\(pass\) .*CPU limit/gm)).toHaveLength(4);
});
