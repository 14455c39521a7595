import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  await cluster.leader();
});
afterAll(() => cluster.stop());

const as = (user: string, role: "submitter" | "operator" = "submitter", at = cluster.addresses) =>
  cluster.client({ addresses: at, role, user });

async function runs(user: string): Promise<string> {
  const client = await as(user);
  const jobId = newJobId();
  value(await client.submitJob({ jobId, spec: specOf("hold") }));
  while (value(await client.getJob(jobId)).job?.state !== "running") await Bun.sleep(5);
  return jobId;
}

function execIn(jobId: string, input = "") {
  const output = { stdout: "", stderr: "" };
  const program = {
    jobId,
    command: ["look", "around"],
    terminal: null,
    signal: new AbortController().signal,
    input: new Response(input).body ?? new ReadableStream<Uint8Array>(),
    onOutput: (stream: "stdout" | "stderr", data: Uint8Array) => {
      output[stream] += Buffer.from(data).toString();
    },
  };
  return { output, program };
}

test("exec runs a program in a job through any node", async () => {
  const jobId = await runs("bob");
  const long = "typed\n".repeat(100_000);

  for (const address of cluster.addresses) {
    const { output, program } = execIn(jobId, long);
    const client = await as("bob", "submitter", [address]);

    expect(value(await client.runProgram(program))).toBe(7);
    expect(output.stderr).toBe("look around\n");
    expect(output.stdout === long).toBe(true);
  }
});

test("an input read error stops the program and is reported to the caller", async () => {
  const jobId = await runs("bob");
  const input = new ReadableStream<Uint8Array>({
    start: (controller) => controller.error(new Error("the disk failed")),
  });

  const running = (await as("bob")).runProgram({ ...execIn(jobId).program, input });

  await expect(running).rejects.toThrow("the disk failed");
});

test("only a job's owner or an administrator may exec in it", async () => {
  const jobId = await runs("bob");

  const eve = await (await as("eve")).runProgram(execIn(jobId).program);
  const operator = await (await as("olga", "operator")).runProgram(execIn(jobId).program);
  const root = await (await cluster.client({ user: "root" })).runProgram(execIn(jobId).program);

  expect(eve).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect(operator).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect(value(root)).toBe(7);
});

test("exec is rejected for a job that is not running", async () => {
  const client = await as("bob");
  const jobId = newJobId();
  value(await client.submitJob({ jobId, spec: specOf("exit", "0") }));
  value(await client.waitJob(jobId, AbortSignal.timeout(50_000)));

  const late = await client.runProgram(execIn(jobId).program);

  expect(late).toMatchObject({ ok: false, error: { code: "wrong_state" } });
});

test("exec works over REST", async () => {
  const jobId = await runs("root");
  const client = await cluster.client({ user: "root" });
  const { webAddress } = value(await client.getStatus());
  const { token } = value(
    await client.createToken({ user: "", role: "admin", lifetimeMillis: 60_000 }),
  );

  const answer = await fetch(`${webAddress}/v1/jobs/${jobId}/exec`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify({ command: ["look"], input: "typed" }),
  });

  expect(await answer.json()).toMatchObject({
    exitCode: 7,
    stdout: "typed",
    stderr: "look\n",
    cut: false,
  });
});
