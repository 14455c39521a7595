import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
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

test("REST returns an array's output, results and artifacts, and names missing elements", async () => {
  const client = cluster.client();
  const web = value(await client.getStatus()).webAddress;
  const get = async (
    path: string,
    { user = "", ...headers }: Record<string, string> = {},
  ): Promise<string> => {
    const wanted = { user, role: user && "submitter", lifetimeMillis: 0 };
    const authorization = `Bearer ${value(await client.createToken(wanted)).token}`;
    const response = await fetch(`${web}/v1/jobs/${path}`, {
      headers: { authorization, ...headers },
    });
    return `${response.status} ${await response.text()}`;
  };
  const run = "echo 1234567890123456789$NL_ARRAY_INDEX; [ $NL_ARRAY_INDEX != 5 ]";
  const array = { count: 9, only: [1, 2, 3, 5, 8], max_parallel: 1, max_failures: 1 };
  writeFileSync(lab.path("array.json"), JSON.stringify({ run, array, result: { from: "stdout" } }));
  const id = (await cluster.nl(["submit", "-f", lab.path("array.json")])).stdout.trim();
  const line = (index: number): string => `1234567890123456789${index}`;
  const gap = (index: number, cause: string): string =>
    `\n[nl: parts of the output of element ${index} are missing (${cause})]\n`;

  const followed = await get(`${id}/output?follow`);
  await cluster.nl(["rm", `${id}/2`]);

  const last = `${line(3)}\n${line(5)}\n${gap(8, "not-started")}`;
  expect(followed).toBe(`200 ${line(1)}\n${line(2)}\n${last}`);
  expect(await get(`${id}/output`)).toBe(`200 ${line(1)}\n${gap(2, "unavailable")}${last}`);
  expect(await get(`${id}/output?stream=stdout`)).toMatch(/element 2 .*element 8 /s);
  const resumed = await get(`${id}/output?since=2.1.21`, { accept: "text/event-stream" });
  expect(resumed.match(/"element":\d/g)).toEqual(['"element":5', '"element":8']);
  expect(await get(`${id}%2F3/result`)).toBe(`200 ${line(3)}\n`);
  expect(await get(`${id}/result?partial`)).toBe(`200 [${line(1)},null,${line(3)},null,null]\n`);
  expect(await get(`${id}/artifacts?partial`)).toMatch(
    /"1\/\/stdout.json".*"3\/\/stdout.json".*"element":8/,
  );
  expect(await get(`${id}/artifacts/3//stdout.json`)).toBe(`200 ${line(3)}`);
  expect(await get(`${id}/artifacts/3/a%0A%0D%1Bb`)).toMatch(/^404 (?!.*no such endpoint)/s);
  const file = `${id}/artifacts/3//stdout.json`;
  expect(await get(file, { range: "bytes=17-" })).toBe("206 893");
  expect(await get(file, { range: "bytes=17-", "if-range": '"other"' })).toBe(`200 ${line(3)}`);
  expect(await get(file, { range: "bytes=20-" })).toBe("416 ");
  for (const part of ["result", "artifacts"]) {
    expect(await get(`${id}/${part}`)).toMatch(/^409 .*2 \(.*5 \(failed\), 8 \(not-started\)/s);
  }
  for (const part of ["output", "result?partial", "artifacts?partial", "artifacts/3/a"]) {
    expect(await get(`${id}/${part}`, { user: "eve" })).toStartWith("403 ");
  }
});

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
});

test("a new attempt replaces the earlier output in a file; with a pipe the run fails", async () => {
  const [file, piped] = [lab.path("file"), lab.path("piped")];
  writeFileSync(file, "before\n");
  await cluster.client().setJobDefaults({ onLost: "rerun" });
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
});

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
