import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { connect } from "node:net";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MemoryCgroup } from "./harness/memory-cgroup.ts";
import { program } from "./harness/program.ts";
import { runNl } from "./harness/run-nl.ts";

/** One server in a real cgroup of 512 MiB. The readers find the jobs of the test before them. */

const MIB = 1024 ** 2;
const LIMIT_MILLIS = 900_000;
const READERS = 1_000;
const OUTPUT_BYTES = 5_000_000;
const FULL = "the cluster has reached its memory budget of 128";

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  let lab: Lab;
  let cgroup: MemoryCgroup;
  let cluster: LocalCluster;
  let [web, token, printer] = ["", "", ""];
  let [peakBytes, clusterCount] = [0, 0];
  let sampling: Timer;

  async function nl(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await cluster.nl(words, { limitMillis: LIMIT_MILLIS });
    if (code !== 0) throw new Error(`nl ${words[0]} exited with ${code}: ${stderr}`);
    return stdout.trim();
  }

  async function up(): Promise<void> {
    const words = ["up", "--nodes", "1", "--driver", "process"];
    const options = { program: [...cgroup.prefix, ...program()], env: cluster.env };
    const { code, stderr } = await runNl([...words, "--port-base", `${cluster.portBase}`], {
      ...options,
      cwd: lab.directory,
    });
    if (code !== 0) throw new Error(stderr);
  }

  async function create(): Promise<void> {
    cluster = await LocalCluster.allocate(lab, `c${++clusterCount}`);
    await up();
    token = await nl("token", "create");
    const status = await cluster.client().getStatus();
    web = status.ok ? status.value.webAddress : "";
  }

  async function recreate(): Promise<void> {
    cluster.closeClients();
    await nl("down", "--now");
    await create();
  }

  async function restart(): Promise<void> {
    await cluster.kill("n1");
    await up();
  }

  function submitWaiting(count: number, fillerBytes: number) {
    const filler = "x".repeat(fillerBytes);
    const line = (i: number): string =>
      JSON.stringify({ command: ["true"], env: { A: `${i}${filler}` }, require: { disk: "no" } });
    const stdin = Array.from({ length: count }, (_, i) => line(i)).join("\n");
    return cluster.nl(["submit", "--jsonl", "-f", "-"], { stdin, limitMillis: LIMIT_MILLIS });
  }

  /** Each on a connection of its own. A stalled one reads nothing; the others read up to `end`. */
  function openReaders(path: string, count: number, end: string | null) {
    const { host, hostname, port } = new URL(web);
    const headers = `Host: ${host}\r\nAuthorization: Bearer ${token}\r\n\r\n`;
    const sockets = Array.from({ length: count }, () => connect(Number(port), hostname));
    const answers = sockets.map((socket) => {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      let tail = "";
      socket.write(`GET ${path} HTTP/1.1\r\n${headers}`);
      if (end === null) return void socket.on("error", () => {}).pause();
      socket.on("error", reject).on("close", () => reject(new Error(`closed after: ${tail}`)));
      socket.on("data", (data) => {
        const text = tail + data.toString("latin1");
        if (text.includes(end)) resolve();
        tail = text.slice(-200);
      });
      return promise;
    });
    return {
      done: Promise.all(answers),
      [Symbol.dispose]: () => sockets.forEach((socket) => void socket.destroy()),
    };
  }

  async function expectAlive(load: string): Promise<void> {
    console.log(`${load}: a peak of ${Math.round(peakBytes / MIB)} MiB`);
    peakBytes = 0;
    expect(cgroup.kills).toBe(0);
    await cluster.leader();
  }

  beforeAll(async () => {
    lab = new Lab({ runtime: {} });
    cgroup = new MemoryCgroup(512 * MIB);
    sampling = setInterval(() => {
      peakBytes = Math.max(peakBytes, cgroup.anonymousBytes);
    }, 50);
    await create();
  }, LIMIT_MILLIS);

  afterAll(async () => {
    clearInterval(sampling);
    cluster.closeClients();
    await lab.close();
    await cgroup.remove();
  }, LIMIT_MILLIS);

  test(
    "runs the largest array",
    async () => {
      const array = await nl("submit", "--array", `${ARRAY_COUNT_MAX}`, "--", "echo", "hello");

      await nl("wait", array);

      await expectAlive("a finished array");
      await restart();
      await expectAlive("a restart with finished jobs");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "opens a cluster that is above its budget, and deletes nothing",
    async () => {
      cgroup.limit(1024 * MIB);
      await restart();
      expect((await submitWaiting(6_500, 30_000)).code).toBe(0);
      await nl("cancel", "--all", "--yes");
      await nl("down", "--now");

      cgroup.limit(512 * MIB);
      peakBytes = 0;
      await up();

      await expectAlive("a start above the budget");
      const { stdout, stderr } = await cluster.nl(["status"]);
      expect(stdout).toContain("6500 cancelled");
      expect(stderr).toContain("run nl cluster confirm-budget");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "rejects the large jobs that do not fit",
    async () => {
      const { stdout, stderr } = await submitWaiting(5_000, 30_000);

      await expectAlive("large waiting jobs");
      expect(stdout.split("\n").length).toBeGreaterThan(4_000);
      expect(stderr).toContain(FULL);
      await restart();
      await expectAlive("a restart with large jobs");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "rejects the small jobs that do not fit",
    async () => {
      printer = await nl("submit", "--", "sh", "-c", `yes | head -c ${OUTPUT_BYTES}; echo END`);
      await nl("wait", printer);

      const { stdout, stderr } = await submitWaiting(90_000, 0);

      await expectAlive("small waiting jobs");
      expect(stdout.split("\n").length).toBeGreaterThan(80_000);
      expect(stderr).toContain(FULL);
      expect((await cluster.nl(["status"])).stderr).toContain("of its memory budget");
      expect((await cluster.nl(["doctor"])).stdout).toContain("of its memory budget");
    },
    LIMIT_MILLIS,
  );

  test.each([
    ["watchers", "/v1/watch?status=0&nodes=0", 50, '"done":true'],
    ["lists", "/v1/jobs?limit=1000", 100, '"nextCursor"'],
    ["downloads", "/v1/jobs/PRINTER/output", 100, "END\n"],
  ])(
    "serves %s in turn, and survives those that stall",
    async (name, path, count, end) => {
      const url = path.replace("PRINTER", printer);
      {
        using readers = openReaders(url, count, end);
        await readers.done;
      }
      await expectAlive(name);
      using _ = openReaders(url, READERS, null);

      // Nothing happens once they have stalled, so this waits for two releases of their turns.
      await Bun.sleep(name === "watchers" ? 22_000 : 8_000);

      await expectAlive(`stalled ${name}`);
    },
    LIMIT_MILLIS,
  );
});
