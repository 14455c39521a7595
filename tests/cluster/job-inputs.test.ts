import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isMissing, processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/**
 * A job's inputs reach it on any node, in a container or a sandbox, and its outputs outlive that
 * node.
 */

const lab = new Lab();
afterAll(() => lab.close());
const cluster = await LocalCluster.allocate(lab, "dev");
const run = (words: readonly string[], stdin = "") =>
  cluster.nl(["run", "--addr", cluster.addressOf("n1"), ...words], { stdin });

beforeAll(async () => {
  await cluster.up();
  for (const name of ["source", "shared"]) mkdirSync(lab.path(name));
  writeFileSync(lab.path("source", "a.txt"), "uploaded\n");
  writeFileSync(lab.path("shared", "b.txt"), "mounted\n");
  // When nl runs as root, its jobs run as nobody.
  chmodSync(lab.path("shared"), 0o777);
});

const CHEAP_DRIVER = ["--driver", processDriver()];

const drivers = [
  ...(isMissing("docker") ? [] : ["docker"]),
  ...(isMissing("sandbox") ? [] : ["process"]),
];

test("a repeated idempotency key accepts only the same piped input", async () => {
  const words = ["-i", ...CHEAP_DRIVER, "--idempotency-key", "piped", "--", "cat"];

  const first = await run(words, "one\n");
  const inputs = ["one\n", "two\n", "one\nmore\n", "on"];
  const [same, ...others] = await Promise.all(inputs.map((input) => run(words, input)));

  const machineNotes = /^nl: .*still trying\n/gm;
  for (const ran of [first, same]) {
    expect(ran).toMatchObject({ code: 0, stdout: "one\n" });
    expect(ran?.stderr.replace(machineNotes, "")).toBe("");
  }
  const stderr = expect.stringContaining("already exists with different standard input");
  for (const ran of others) expect(ran).toMatchObject({ code: 125, stdout: "", stderr });
});

test("REST accepts the input of a finished job again only if it is the same", async () => {
  const id = "2026samestdn";
  await run(["-i", ...CHEAP_DRIVER, "--id", id, "--", "cat"], "one\n");
  const token = (await cluster.nl(["token", "create"])).stdout.trim();
  const status = await cluster.client([cluster.addressOf("n1")]).getStatus();
  const url = `${status.ok ? status.value.webAddress : ""}/v1/jobs/${id}/input`;
  const headers = { authorization: `Bearer ${token}` };

  const bodies = ["one\n", "two\n", "one\nmore\n", ""];
  const answers = await Promise.all(
    bodies.map((body) => fetch(url, { method: "POST", headers, body })),
  );

  expect(answers.map((answer) => answer.status)).toEqual([200, 409, 409, 409]);
});

test("REST does not continue the input of a running job with another input", async () => {
  const id = "2026rnngstdn";
  const client = cluster.client([cluster.addressOf("n1")]);
  const token = (await cluster.nl(["token", "create"])).stdout.trim();
  const status = await client.getStatus();
  const url = `${status.ok ? status.value.webAddress : ""}/v1/jobs`;
  const headers = { authorization: `Bearer ${token}` };
  await fetch(`${url}?interactive`, {
    method: "POST",
    headers: { ...headers, "content-type": "application/json" },
    body: JSON.stringify({ id, command: ["cat"], driver: processDriver() }),
  });
  const start = { jobId: id, offset: 0, data: Buffer.from("one\n"), end: false };
  await until("the job has the start of its input", async () => {
    const answer = await client.writeInput(start, new AbortController().signal);
    return answer.ok && answer.value.offset > 0;
  });

  const statuses: number[] = [];
  for (const body of ["two\n", "two\nless\n", "on", "one\nmore\n"]) {
    statuses.push((await fetch(`${url}/${id}/input`, { method: "POST", headers, body })).status);
  }

  expect(statuses).toEqual([409, 409, 409, 200]);
  expect((await cluster.nl(["logs", "-f", id])).stdout).toBe("one\nmore\n");
});

test("a job that read only the start of its input can be repeated", async () => {
  const words = ["-i", ...CHEAP_DRIVER, "--idempotency-key", "head", "--", "head", "-n", "1"];

  const first = await run(words, "y\n".repeat(4_000_000));
  const second = await run(words, "y\n".repeat(4_000_000));

  for (const ran of [first, second]) expect(ran).toMatchObject({ code: 0, stdout: "y\n" });
});

describe.each(drivers)("a job in %s", (driver) => {
  test("reads what is piped into nl run, on every node, to its last byte", async () => {
    const input = "0123456789abcdef".repeat(200_000);
    const words = ["-i", "--cpu", "0.1", "--driver", driver];

    const sums = await Promise.all(
      cluster.nodeIds.map((id) =>
        run([...words, "--require", `node=${id}`, "--", "md5sum"], input),
      ),
    );

    const sum = new Bun.CryptoHasher("md5").update(input).digest("hex");
    // If a checksum is missing, stderr shows why.
    const output = sums.map(({ stdout, stderr }) => stdout || stderr);
    expect(output).toEqual([1, 2, 3].map(() => `${sum}  -\n`));
  });

  test("can exit without reading all of its input", async () => {
    const input = "y\n".repeat(4_000_000);

    const head = await run(["-i", "--driver", driver, "--", "head", "-n", "1"], input);

    expect(head).toMatchObject({ code: 0, stdout: "y\n" });
  });

  test("finds its directory, files, volume and stored input", async () => {
    const locations = [
      ...["--upload", lab.path("source"), "--copy", `${lab.path("shared", "b.txt")}:/work/sub/`],
      ...["-v", `${lab.path("shared")}:/data`, "--stdin", lab.path("source", "a.txt")],
    ];
    const script = `cat a.txt sub/b.txt /data/b.txt -; echo from ${driver} >/data/${driver}; pwd`;

    const job = await run(["--driver", driver, ...locations, "--", "sh", "-c", script]);

    expect(job).toMatchObject({ code: 0, stdout: "uploaded\nmounted\nmounted\nuploaded\n/work\n" });
    expect(readFileSync(lab.path("shared", driver), "utf8")).toBe(`from ${driver}\n`);
  });

  test("gets the upload next to its flow file, and the previous job's artifacts", async () => {
    const file = lab.path("flow.yaml");
    const build = "cp a.txt b.txt; echo 7 >n.json";
    const jobs = {
      build: { run: build, driver, upload: "source", artifacts: ["b.txt"], result: "n.json" },
      [`use-${driver}`]: { run: "cat build/b.txt; echo $NL_RESULT_BUILD", driver, after: "build" },
    };
    writeFileSync(file, JSON.stringify({ jobs }));

    const flow = await cluster.nl(["flow", "run", "--wait", file]);

    expect(flow.code).toBe(0);
    expect((await cluster.nl(["logs", `use-${driver}`])).stdout).toBe("uploaded\n7\n");
  });

  test("is debugged with the upload, inputs and variables that it failed with", async () => {
    const [file, name] = [lab.path("broken.yaml"), `broken-${driver}`];
    const merge = { run: "./missing.sh", env: { STAGE: "test" }, artifacts: ["out"] };
    const jobs = {
      count: { run: "echo 7 >n.json", driver, result: "n.json" },
      merge: { ...merge, driver, upload: "source", after: "count" },
    };
    writeFileSync(file, JSON.stringify({ name, jobs }));
    const flow = await cluster.nl(["flow", "run", "--wait", file]);
    const flowId = flow.stdout.trim();
    const stdin = "cat a.txt count/n.json; echo $NL_RESULT_COUNT $STAGE $NL_FLOW_ID; exit 3";

    const shell = await cluster.nl(["debug", "--flow", name], { stdin });

    expect(flow.stderr).toContain("merge failed: exit code 127 (command not found)\n");
    expect(shell.stderr).toContain("its command was: ./missing.sh\n");
    expect(shell).toMatchObject({ code: 3, stdout: `uploaded\n7\n7 test ${flowId}\n` });
    expect((await cluster.nl(["ps", "--all", "-q", "-l", "nl.debug"])).stdout).toBe("");
  });

  test("gets a directory uploaded over REST", async () => {
    const directory = lab.path(`sent-to-${driver}`);
    mkdirSync(directory);
    writeFileSync(join(directory, "a.txt"), `for ${driver}\n`);
    const tar = await Bun.$`tar -c -C ${directory} .`.arrayBuffer();
    const upload = new Bun.CryptoHasher("sha256").update(tar).digest("hex");
    const token = (await cluster.nl(["token", "create"])).stdout.trim();
    const n1 = cluster.client([cluster.addressOf("n1")]);
    const status = await n1.getStatus();
    const address = status.ok ? status.value.webAddress : "";
    const post = async (path: string, body: string | ArrayBuffer) => {
      const headers = { authorization: `Bearer ${token}` };
      const answer = await fetch(`${address}${path}`, { method: "POST", headers, body });
      return (await answer.json()) as Readonly<Record<string, unknown>>;
    };

    const half = await post(`/v1/uploads/${upload}`, tar.slice(0, 512));
    const data = Buffer.from(tar.slice(0, 700));
    const cut = { hash: upload, totalBytes: tar.byteLength, offset: 0, data };
    expect(await n1.putUpload(cut)).toMatchObject({ value: { offset: 700, complete: false } });
    const sent = await post(`/v1/uploads/${upload}`, tar);
    const again = await post(`/v1/uploads/${upload}`, tar);
    const { id } = await post("/v1/jobs", JSON.stringify({ run: "cat a.txt", driver, upload }));

    expect([half["code"], sent["complete"], again["complete"]]).toEqual([
      ...["invalid_argument", true, true],
    ]);
    expect((await cluster.nl(["logs", "-f", String(id)])).stdout).toBe(`for ${driver}\n`);
  });

  test("never sees nl's own data", async () => {
    const job = await run(["--driver", driver, "-v", `${lab.directory}:/x`, "--", "ls", "/x"]);

    expect(job.code).toBe(125);
    expect(job.stderr).toContain(`volumes: ${lab.directory} would expose ${cluster.root}`);
  });
});

test("nothing is uploaded for an invalid spec", async () => {
  mkdirSync(lab.path("unsent"));
  writeFileSync(lab.path("unsent", "a.txt"), "never sent\n");
  const job = { run: "true", upload: "unsent", timeout: "soon" };
  const file = lab.path("invalid.json");
  const stored = () => [...new Bun.Glob("*/uploads/**").scanSync(cluster.root)];
  const before = new Set(stored().map((path) => basename(path)));
  const attempts = [
    [job, "submit", "-f", file],
    [job, "submit", "--jsonl", "-f", file],
    [job, "template", "apply", file],
    [{ jobs: { job } }, "flow", "run", file],
    [{ schedules: { job: { ...job, cron: "@daily" } } }, "apply", "-f", file],
    [{}, "run", "--upload", lab.path("unsent"), "-v", `${lab.path("shared")}:/work`, "--", "true"],
    ["x".repeat(100_000), "submit", "--type", "custom", "--payload", file, "--timeout", "1ms"],
  ] as const;

  for (const [document, ...words] of attempts) {
    writeFileSync(file, JSON.stringify(document));
    const { stderr } = await cluster.nl(words);
    const added = stored().filter((path) => !before.has(basename(path)));

    expect([words, stderr, added]).toEqual([words, expect.stringMatching(/timeout|volumes/), []]);
  }
});

test.skipIf(drivers.length === 0)("a schedule keeps the upload next to its file", async () => {
  const [file, source] = [lab.path("schedules.yaml"), lab.path("nightly")];
  mkdirSync(source);
  writeFileSync(join(source, "a.txt"), "first\n");
  const nightly = { cron: "15 2 * * *", run: "cat a.txt", upload: "nightly" };
  writeFileSync(file, JSON.stringify({ schedules: { nightly } }));
  const apply = (...words: readonly string[]) => cluster.nl(["apply", "-f", file, ...words]);

  const first = await apply();
  // Simulates another checkout of the same files.
  utimesSync(join(source, "a.txt"), 0, 0);
  const same = await apply();
  writeFileSync(join(source, "a.txt"), "second\n");
  const changed = await apply("--dry-run", "-o", "json");
  const id = (await cluster.nl(["schedule", "run", "nightly"])).stdout.trim();

  expect(first.stderr).toMatch(/^1 changed$/m);
  expect(same.stderr).toBe("nothing to change\n");
  expect(changed.stdout).toContain('"jobs.nightly.upload"');
  expect((await cluster.nl(["logs", "-f", id])).stdout).toBe("first\n");
});

test.skipIf(isMissing("sandbox"))(
  "a fan-out passes each item on, and its reruns keep or reread the list",
  async () => {
    const shared = lab.path("shared");
    const write = (name: string, text: string) => writeFileSync(join(shared, name), text);
    const driver = runsTier("release") ? "auto" : "process";
    const common = { driver, volumes: [`${shared}:/shared:ro`], resources: { cpu: 0.1 } };
    const jobs = {
      list: { ...common, run: "cp /shared/list .", result: "./list" },
      part: {
        ...common,
        run: 'test $NL_ARRAY_ITEM != "$(cat /shared/bad)"; echo $NL_ARRAY_ITEM >r',
        array: { items_from: "list" },
        result: "r",
      },
      gather: { ...common, run: "echo $NL_RESULT_PART; cat part/results.json", after: "part" },
    };
    const file = lab.path("fan-out.json");
    writeFileSync(file, JSON.stringify({ name: "fan-out", jobs }));
    const gathered = async (...words: string[]) => {
      const { code, stdout } = await cluster.nl(["flow", ...words, "--wait"]);
      if (code !== 0) return "failed";
      return (await cluster.nl(["logs", "--flow", stdout.trim(), "--name", "gather"])).stdout;
    };
    write("list", "[3.10, 2, 12345678901234567890]");
    write("bad", "2");
    expect(await gathered("run", file)).toBe("failed");

    write("list", "[5]");
    write("bad", "");

    const all = "[3.10,2,12345678901234567890]";
    expect(await gathered("rerun", "--failed", "fan-out")).toBe(`${all}\n${all}`);
    const kept = await cluster.nl(["result", "--flow", "fan-out", "--name", "part/0"]);
    expect(kept.stdout).toBe("3.10\n");
    const files = await cluster.nl(["cp", "--ls", "-q", "--flow", "fan-out", "part:"]);
    expect(files.stdout.trim().split("\n").sort()).toEqual(["0/r", "1/r", "2/r"]);
    expect(await gathered("rerun", "fan-out")).toBe("[5]\n[5]");
    const stdin = JSON.stringify({ name: "other", jobs });
    const other = await cluster.nl(["flow", "rerun", "fan-out", "--dry-run", "-f", "-"], { stdin });
    expect(other).toMatchObject({ code: 2, stderr: expect.stringContaining("other, not fan-out") });
    const part = (await cluster.nl(["ps", "--all", "-q", "--name", "part"])).stdout.split("\n")[0];
    expect((await cluster.nl(["result", `${part}`])).stdout).toContain('"index":0');
  },
);

// Last, because it leaves one node dead.
test.skipIf(drivers.length === 0)(
  "a job's output and artifacts survive the loss of its node",
  async () => {
    const script = "echo said; echo wrong >&2; mkdir out; echo result >out/a; echo $NL_JOB_ID";
    const job = await run([
      "--require",
      "node=n1",
      "--artifact",
      "out/*",
      "--",
      "sh",
      "-c",
      script,
    ]);
    const id = job.stdout.trim().split("\n").at(-1) ?? "";
    const copies = () => ["n2", "n3"].flatMap((node) => cluster.packsOf(node, id));
    await until("the output and the files are copied", () => copies().length === 2);

    await cluster.nl(["node", "kill", "n1"]);
    const addr = ["--addr", cluster.addressOf("n3")];
    // A copy is readable once it is in the log, and that may have to wait for a new leader.
    const read = (...words: readonly string[]) =>
      until(`nl ${words[0]} finds the copy`, async () => {
        const outcome = await cluster.nl([...words, ...addr]);
        return outcome.code === 0 && outcome;
      });
    const logs = await read("logs", id);
    const result = await read("cp", `${id}:out/a`, "-");

    expect(logs).toMatchObject({ code: 0, stdout: job.stdout, stderr: "wrong\n" });
    expect(result).toMatchObject({ code: 0, stdout: "result\n", stderr: "" });
    await cluster.nl(["rm", id, ...addr]);
    await until("the copies are gone with their job", () => copies().length === 0);
  },
);

const environments = [...drivers.slice(0, runsTier("release") ? drivers.length : 1), "here"];

describe.each(environments)("a result from standard output, with %s", (driver) => {
  const location = driver === "here" ? { here: lab.path("shared") } : { driver };
  const defaults = { ...location, resources: { cpu: 0.1 } };
  const printed = (format: string) => ({ result: { from: "stdout", format } });
  const runFlow = (name: string, jobs: object) => {
    const flow = { name, description: "Counts parts", defaults, jobs };
    return cluster.nl(["flow", "run", "--wait", "-"], { stdin: JSON.stringify(flow) });
  };

  test("fans out and reaches later steps, none of which moves to /work", async () => {
    const name = `printed-${driver}`;

    const flow = await runFlow(name, {
      list: { run: "echo working >&2; echo 1; echo 2", ...printed("lines") },
      start: { run: "pwd", ...printed("text") },
      part: { run: "echo $NL_ARRAY_ITEM", array: { items_from: "list" }, ...printed("json") },
      sum: {
        run: 'test "$PWD" = "$NL_RESULT_START"; echo "$NL_RESULT_LIST $NL_RESULT_PART $PWD"',
        after: ["list", "start", "part"],
        ...printed("text"),
      },
    });

    expect(flow).toMatchObject({ code: 0 });
    const directory = driver === "here" ? lab.path("shared") : "/tmp";
    const { steps, description } = JSON.parse(
      (await cluster.nl(["flow", "show", name, "-o", "json"])).stdout,
    );
    const result = await cluster.nl(["result", steps.at(-1).job.id]);
    expect(result.stdout).toBe(`["1","2"] [1,2] ${directory}\n`);
    expect(description).toBe("Counts parts");
  });

  test("fails where it is invalid or too large", async () => {
    const name = `misprinted-${driver}`;

    await runFlow(name, {
      chatty: { run: "echo loading; echo 1", ...printed("json") },
      large: { run: "seq 20000", ...printed("lines") },
      use: { run: "true", after: "large" },
    });

    const { stdout } = await cluster.nl(["flow", "show", name]);
    expect(stdout).toMatch(/chatty .* failed .*its standard output is not one JSON value/);
    expect(stdout).toMatch(/use .* failed .*the result of large exceeds 64 KiB/);
  });
});
