import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { compressionAlgorithms, credentials, status } from "@grpc/grpc-js";
import { type GetJobResponse, JobsClient } from "../../proto/gen/nl/v1/jobs.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import { installBinary } from "./harness/program.ts";
import { Terminal } from "./harness/terminal.ts";

/** Tests the binary in an empty directory, without the repository and without Bun on the PATH. */

const lab = new Lab();
const binary = lab.path("bin", "nl");
const empty = lab.path("empty");
const cluster = await LocalCluster.allocate(lab, "dev", [binary]);

beforeAll(async () => {
  mkdirSync(empty);
  await installBinary(binary);
});
afterAll(() => lab.close());

const nl = (...words: readonly string[]) =>
  cluster.nl(words, { cwd: empty, env: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" } });

describe("the built binary", () => {
  test("prints its version", async () => {
    expect(await nl("version")).toMatchObject({ code: 0, stdout: expect.stringMatching(/^nl \d/) });
  });

  test("starts a cluster and runs a job", async () => {
    const up = await nl(
      "up",
      "--nodes=1",
      `--port-base=${cluster.portBase}`,
      "--",
      "echo",
      "hello",
    );

    expect(up.stderr).toContain("Cluster is up.");
    expect(up.stdout).toBe("hello\n");
    expect(up.code).toBe(0);
  });

  test.skipIf(isMissing("strace"))("runs a job without loading the time zones", async () => {
    const trace = lab.path("trace");
    const strace = ["strace", "-f", "-e", "trace=openat,/^readlink", "-o", trace];

    const run = Bun.spawn([...strace, binary, "run", "--", "true"], { env: cluster.env });

    expect(await run.exited).toBe(0);
    const calls = await Bun.file(trace).text();
    expect(calls).toContain("/client/client.pem");
    // Every program opens this file, but only a time zone lookup reads the link.
    expect(calls).not.toMatch(/readlink.*"\/etc\/localtime"/);
  });

  test("reads compressed data from other programs", async () => {
    const pem = (file: string) => readFileSync(join(cluster.clientDirectory, file));
    const [ca, key, cert] = [pem("ca.pem"), pem("client-key.pem"), pem("client.pem")];
    const jobs = new JobsClient(cluster.addressOf("n1"), credentials.createSsl(ca, key, cert), {
      "grpc.ssl_target_name_override": "nl-cluster",
      "grpc.default_compression_algorithm": compressionAlgorithms.gzip,
    });

    const answer = Promise.withResolvers<GetJobResponse>();
    const request = { jobId: "x".repeat(1_000), stale: true };
    jobs.getJob(request, (error, job) => (error ? answer.reject(error) : answer.resolve(job)));

    await expect(answer.promise).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
    jobs.close();
  });

  test.skipIf(isMissing("sandbox"))("runs jobs in the process sandbox", async () => {
    const run = await nl("run", "--driver", "process", "--", "sh", "-c", "id -u; exit 7");

    expect(run.stdout).toBe("65534\n");
    expect(run.code).toBe(7);
  });

  test.skipIf(isMissing("docker"))("runs jobs in Docker with the specified image", async () => {
    const image = ["--image", "alpine:latest"];

    const run = await nl("run", ...image, "--", "sh", "-c", "test -e /.dockerenv; exit 9");

    expect(run.stderr).not.toContain("plain");
    expect(run.code).toBe(9);
  });

  test.skipIf(isMissing("docker"))("reports a missing image", async () => {
    const run = await nl("run", "--pull", "never", "--image", "no-such-image:1", "--", "true");

    expect(run.code).toBe(125);
    expect(run.stderr).toContain("no-such-image:1");
    expect(run.stderr).toContain("docker pull");
    expect(run.stderr).toContain("code: no_image");
  });

  test.skipIf(isMissing("tmux"))("shows the cluster live with top", async () => {
    const terminal = await Terminal.open(lab, cluster.env);
    await terminal.type(`cd ${empty}; ${binary} top`);
    await terminal.press("Enter");

    const screen = await terminal.untilShows(/live via n1.*n1 +● server +ready/s);
    await terminal.type("q");
    await terminal.untilShows(/^ready>$/m);

    expect(screen).toContain("1 Cluster");
  });

  test("stops everything it started and leaves the directory empty", async () => {
    const living = cluster.processes();

    const down = await nl("down", "--now");

    expect(down.code).toBe(0);
    expect(living).toHaveLength(2);
    expect(living.filter(isAlive)).toEqual([]);
    expect(readdirSync(empty)).toEqual([]);
  });
});
