import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { rmSync, symlinkSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { $ } from "bun";
import { dockerAddress } from "../../engine/task-host/drivers/docker/address.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab } from "./driver-lab.ts";

const NAME = `nl-client-${process.pid}`;
const DOCKER = Bun.which("docker") ?? "docker";
const { uid, gid, username } = userInfo();
const account = { name: username, uid, gid, home: "/", principal: "user/ci", needsAdmin: false };
const RUN = ["run", "--rm", "--network", "none", "--label", NAME, "alpine:latest"];

describe.skipIf(isMissing("docker"))("a plain job that calls Docker", () => {
  const lab = new DriverLab(
    (hostDirectory) => new ProcessDriver({ sandbox: plainSandbox(), cgroups: null, hostDirectory }),
  );

  beforeAll(async () => {
    await $`docker run -d --name ${NAME} --label ${NAME} --network none alpine:latest sleep 600`.quiet();
  });
  afterAll(async () => {
    lab.remove();
    await $`docker ps -aq --filter label=${NAME} | xargs docker rm --force`.quiet();
    await $`docker rmi ${NAME}`.quiet().nothrow();
  });

  async function start(words: readonly string[], script: string) {
    const notes: string[] = [];
    const command = ["sh", "-c", '"$@"; true', "sh", DOCKER, ...words, "sh", "-c", script];
    const env = { DOCKER_HOST: process.env["DOCKER_HOST"] ?? "" };
    const onNote = (note: string): void => void notes.push(note);
    const started = await lab.start(command, { env, here: "/" }, { onNote, uid, gid, account });
    const { stdout, stderr } = started.output;
    await until("the command prints", () => stdout.length + stderr.length > 0);
    expect(stderr.join("")).toBe("");
    return { task: started.task, notes };
  }

  const copiesOf = async (seconds: number): Promise<number> => {
    const text = await $`docker exec ${NAME} ps -o args`.text();
    return text.split("\n").filter((line) => line === `sleep ${seconds}`).length;
  };
  const containers = async (): Promise<number> =>
    (await $`docker ps -q --filter label=${NAME}`.text()).trim().split("\n").length;

  test("stops the command of its exec, and not an earlier or a different one", async () => {
    const script = "echo up; sleep 501; true";
    await $`docker exec -d ${NAME} sh -c ${script}`;
    await until("the earlier one runs", async () => (await copiesOf(501)) === 1);
    const { task, notes } = await start(["exec", NAME], script);
    await $`docker exec -d ${NAME} sleep 502`;
    await until("all run", async () => (await copiesOf(501)) + (await copiesOf(502)) === 3);

    await task.terminate();
    await task.exited;

    expect([await copiesOf(501), await copiesOf(502), notes]).toEqual([1, 1, []]);
  });

  test("stops the command of a client that reaches the daemon's socket through a link", async () => {
    const address = dockerAddress(process.env);
    const link = join(tmpdir(), `${NAME}-link.sock`);
    if (address.ok && "socketPath" in address.value) symlinkSync(address.value.socketPath, link);
    const words = ["-H", `unix://${link}`, "exec", NAME];
    const { task, notes } = await start(words, "sleep 511 & echo up; wait");

    await task.terminate();
    await task.exited;
    rmSync(link);

    expect([await copiesOf(511), notes]).toEqual([0, []]);
  });

  test("kills a command that ignores TERM when its grace ends", async () => {
    const { task } = await start(["exec", NAME], "trap '' TERM; sleep 503 & echo up; wait");

    await task.terminate();
    await task.kill();
    await task.exited;

    expect(await copiesOf(503)).toBe(0);
  });

  test("stops nothing if two commands could be its own, and reports that", async () => {
    const script = "sleep 504 & echo up; wait";
    const { task, notes } = await start(["exec", NAME], script);
    await $`docker exec -d ${NAME} sh -c ${script}`;
    await until("both run", async () => (await copiesOf(504)) === 2);

    await task.kill();
    await task.exited;

    expect([await copiesOf(504), notes]).toEqual([2, [expect.stringContaining("may continue")]]);
  });

  test.skipIf(isMissing("root"))("stops nothing for a user who may not use Docker", async () => {
    const script = `exec -a docker sh -c 'echo up; sleep 600; true' exec ${NAME} sleep 507`;
    const started = await lab.start(["bash", "-c", script]);
    await until("it runs", () => started.output.stdout.length > 0);
    await $`docker exec -d ${NAME} sleep 507`;
    await until("the other runs", async () => (await copiesOf(507)) === 1);

    await started.task.kill();
    await started.task.exited;

    expect(await copiesOf(507)).toBe(1);
  });

  test("stops the container of its run, and not one with another command", async () => {
    const { task, notes } = await start(RUN, `echo ${NAME}; sleep 505`);
    await $`docker run -d ${RUN.slice(1)} sleep 506`.quiet();

    await task.terminate();
    await task.kill();
    await task.exited;

    expect([await containers(), notes]).toEqual([2, []]);
  });

  const isRunning = async (name: string): Promise<boolean> =>
    (await $`docker ps -q --filter name=${name}`.text()) !== "";

  test("stops its own container after the tag of its image has moved, and not a service", async () => {
    const [own, service] = [`${NAME}-own`, `${NAME}-service`];
    const run = (name: string) => ["run", "--name", name, ...RUN.slice(1, -1), NAME];
    const script = "echo up; sleep 508";
    await $`docker tag alpine:latest ${NAME}`;
    const { task } = await start(run(own), script);
    await $`docker rmi ${NAME} && docker commit ${NAME} ${NAME}`.quiet();
    await $`docker run -d ${run(service).slice(1)} sh -c ${script}`.quiet();

    await task.kill();
    await task.exited;

    expect([await isRunning(own), await isRunning(service)]).toEqual([false, true]);
  });

  test.each(["flag", "variable"])("stops nothing for another daemon's client (%s)", async (how) => {
    const unix = join(tmpdir(), `${NAME}-${how}.sock`);
    const called = Promise.withResolvers<void>();
    const socket = { open: () => called.resolve(), data() {} };
    using _silentDaemon = Bun.listen({ unix, socket });
    const [host, seconds] = [`unix://${unix}`, how === "flag" ? 509 : 510];
    const client = how === "flag" ? [DOCKER, "-H", host] : ["env", `DOCKER_HOST=${host}`, DOCKER];
    const command = [...client, "exec", NAME, "sleep", `${seconds}`];
    const { task } = await lab.start(command, { here: "/" }, { uid, gid, account });
    await called.promise;
    await $`docker exec -d ${NAME} sleep ${seconds}`;
    await until("the local one runs", async () => (await copiesOf(seconds)) === 1);

    await task.kill();
    await task.exited;

    expect(await copiesOf(seconds)).toBe(1);
  });
});
