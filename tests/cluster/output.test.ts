import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** The output that `nl run` streams through real nodes. */

const MIB = 1024 * 1024;
const LINE = `${"0123456789abcdef".repeat(4).slice(1)}\n`;
const DUMP_MIB = 100;
/** The memory limit of a task host that has streamed a dump; it buffers only a small part. */
const HOST_BYTES_MAX = 250 * MIB;

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");

beforeAll(() => cluster.up("--driver", "plain"));
afterAll(() => lab.close());

/** Runs the line in a shell, with real redirections. */
function shell(line: string, addr = cluster.addresses.join()) {
  const run = cluster.shellCommand("run", "--grace", "1s", "--", "sh", "-c");
  const env = { ...cluster.env, NL_ADDR: addr };
  return Bun.spawn(["sh", "-c", line.replace("RUN", run)], { env, stdout: "pipe", stderr: "pipe" });
}

test("a slow reader on another node gets every byte, with bounded memory", async () => {
  const expected = new Bun.CryptoHasher("sha1");
  for (let i = 0; i < DUMP_MIB; i++) expected.update(LINE.repeat(MIB / LINE.length));
  await cluster.nl(["drain", "n1"]);

  const script = `yes ${LINE.trim()} | head -c ${DUMP_MIB * MIB}`;
  const dump = shell(`RUN '${script}'`, cluster.addressOf("n1"));
  const seen = new Bun.CryptoHasher("sha1");
  for await (const bytes of dump.stdout) {
    seen.update(bytes);
    // Without backpressure the task would finish long before.
    if (bytes.length > 0) await Bun.sleep(1);
  }

  expect(await dump.exited).toBe(0);
  expect(seen.digest("hex")).toBe(expected.digest("hex"));
  for (const id of ["n2", "n3"])
    expect(residentBytes(cluster.taskHostPid(id))).toBeLessThan(HOST_BYTES_MAX);
  await cluster.nl(["undrain", "n1"]);
}, 120_000);

test("a new attempt replaces the earlier output in a file; with a pipe the run fails", async () => {
  const [file, piped] = [lab.path("file"), lab.path("piped")];
  writeFileSync(file, "before\n");
  const script = "echo attempt $NL_ATTEMPT; [ $NL_ATTEMPT = 2 ] || sleep 60";
  const intoFile = shell(`RUN '${script}' >>${file}`);
  const intoPipe = shell(`{ RUN '${script}'; echo "exit $?"; } | tee ${piped}`);
  await until("both have passed something on", () =>
    [file, piped].every((path) => readText(path).includes("attempt 1")),
  );

  // Their output may arrive before the cluster knows that they are running.
  const nodes = await until("both are known to run", async () => {
    const running = await cluster.client().listJobs({ states: ["running"] });
    const jobs = running.ok ? running.value.jobs : [];
    return jobs.length === 2 && new Set(jobs.map(({ nodeId }) => nodeId));
  });
  await Promise.all([...nodes].map((id) => cluster.nl(["drain", id, "--deadline", "1s"])));

  expect(await intoFile.exited).toBe(0);
  expect(readText(file)).toBe("before\nattempt 2\n");
  expect(await intoPipe.stdout.text()).toBe("attempt 1\nexit 125\n");
  expect(await intoPipe.stderr.text()).toContain("code: output_incomplete");
}, 120_000);

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

function residentBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}
