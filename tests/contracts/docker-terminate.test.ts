import { describe, expect, test } from "bun:test";
import type Dockerode from "dockerode";
import { dockerAddress } from "../../engine/task-host/drivers/docker/address.ts";
import { connectDocker } from "../../engine/task-host/drivers/docker/connect.ts";
import { terminateContainer } from "../../engine/task-host/drivers/docker/terminate.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";

/** HUP ends its work. It exits with 0 after TERM too, so its exit code does not tell them apart. */
const COMMAND = ["sh", "-c", "trap 'exit 0' HUP TERM; echo up; read -r line"];

describe.skipIf(isMissing("docker"))("the stop of a container's shell", () => {
  /** `beforeExec` runs while init is suspended, and nothing else has been signalled. */
  async function stop(beforeExec: (container: Dockerode.Container) => Promise<void>) {
    const address = dockerAddress(process.env);
    if (!address.ok) throw new Error(address.error);
    const container = await (await connectDocker(address.value)).createContainer({
      Image: "alpine:latest",
      Cmd: COMMAND,
      OpenStdin: true,
      HostConfig: { Init: true, NetworkMode: "none" },
    });
    try {
      await container.start();
      await until("it has set its trap", async () =>
        (await container.logs({ stdout: true })).includes("up"),
      );
      const slow: Dockerode.Container = Object.assign(Object.create(container), {
        exec: (options: Dockerode.ExecCreateOptions) =>
          beforeExec(container).then(() => container.exec(options)),
      });
      const stopping = { command: COMMAND, stopSignal: "SIGTERM", hasRelay: false };
      const wasSignalled = await terminateContainer(slow, stopping);
      return { wasSignalled, exitCode: (await container.wait()).StatusCode };
    } finally {
      await container.remove({ force: true });
    }
  }

  async function finishWork(container: Dockerode.Container): Promise<void> {
    const script = "kill -HUP -1; until grep -qs ') Z ' /proc/[0-9]*/stat; do sleep 0.01; done";
    const exec = await container.exec({ Cmd: ["sh", "-c", script] });
    await exec.start({ Detach: true });
    await until("the command has exited", async () => (await exec.inspect()).ExitCode === 0);
  }

  test("interrupts a command that is still working", async () => {
    expect(await stop(async () => undefined)).toEqual({ wasSignalled: true, exitCode: 0 });
  });

  test("does not interrupt a command that finishes before the signal reaches it", async () => {
    expect(await stop(finishWork)).toEqual({ wasSignalled: false, exitCode: 0 });
  });
});
