import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bundleReuseTests, reuseTestScript } from "../contracts/reuse-bundle.ts";
import { runInGuest } from "./memory-guest.ts";

setDefaultTimeout(3_000_000);

/** Escapes, the boundary, leases and the counters. Emulation makes the other tests too slow. */
const TITLES = [
  "an element in a reused container",
  "a reused container (gives.*without files|allows no escape|has no process|measures)",
  "reusing docker.*(memory limit|limit of processes)",
].join("|");

const SCRIPT = `
export HOME=/tmp BUN_JSC_useDFGJIT=0
dockerd --iptables=false --bridge=none --storage-driver=vfs --data-root=/tmp/docker >/tmp/log 2>&1 &
until docker info --format 'cgroup v{{.CgroupVersion}}' 2>/dev/null | grep v2; do
  kill -0 $! || { cat /tmp/log; exit; }
  sleep 1
done
cd /contracts
${reuseTestScript(TITLES)}
kill $!`;

const files = mkdtempSync(join(tmpdir(), "nl-docker-"));
afterAll(() => rmSync(files, { recursive: true }));

test("reused containers keep their contracts with cgroup v2", async () => {
  chmodSync(files, 0o755);
  await bundleReuseTests(join(files, "contracts"));
  const guest = { release: "bookworm", machine: "amd64", extraPackages: ["docker.io"] } as const;

  const output = await runInGuest(guest, files, SCRIPT);

  expect(output).toContain("cgroup v2");
  expect(output).toContain("tests: exit 0");
  expect(output).toMatch(/^ 1\d pass$/m);
});
