import { afterEach, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { $ } from "bun";
import Dockerode from "dockerode";
import type { AttemptId } from "../../engine/model/ids.ts";
import {
  attemptDirectory,
  hostDirectory,
  nextHostDirectory,
} from "../../engine/model/node/host-directories.ts";
import { helperLabels, labelsOf } from "../../engine/task-host/drivers/docker/container.ts";
import { createContainer } from "../../engine/task-host/drivers/docker/create.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { LAUNCH } from "../../engine/task-host/drivers/docker/testing/fake-daemon.ts";
import { PROBE_PREFIX } from "../../engine/task-host/server/abandoned-probes.ts";
import { hostKeyOf, nodeKeyOf } from "../../engine/task-host/server/host-key.ts";
import { program } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { DriverLab } from "./driver-lab.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { HostLab } from "./task-host-lab.ts";

/** What the daemon reports while a new host probes it and runs one job. */
const STEPS = ["create", "destroy", "create", "start", "die", "create", "start"];

describe.skipIf(isMissing("docker"))("the containers of a node", () => {
  let lab: HostLab;
  let hostKeys: string[] = [];

  function openLab(...otherDirectories: readonly string[]): void {
    lab = new HostLab("docker", { directoryName: hostDirectory() });
    const others = otherDirectories.map((name) => join(dirname(lab.directory), name));
    hostKeys = [lab.directory, ...others].map(hostKeyOf);
  }

  async function containers(): Promise<string[]> {
    const lines = await $`docker ps --all --format ${"{{.Names}} {{.Labels}}"}`.text();
    const own = lines.split("\n").filter((line) => hostKeys.some((key) => line.includes(key)));
    return own.map((line) => line.split(" ")[0] ?? "");
  }

  afterEach(async () => {
    await lab.tearDown();
    for (const name of await containers()) await $`docker rm --force ${name}`.quiet().nothrow();
  });

  /** Starts a host and a job, and resolves at that one of `STEPS`. */
  async function runUntil(step: number): Promise<Agent> {
    const filters = [...new Set(STEPS)].flatMap((event) => ["--filter", `event=${event}`]);
    const since = `${Date.now() / 1000}`;
    const events = Bun.spawn(["docker", "events", "--since", since, ...filters]);
    const agent = new Agent(lab);
    void agent
      .listed()
      .then(() => {
        agent.renew();
        return agent.start(taskRequest(["sleep", "600"]));
      })
      .catch(() => undefined);
    let text = "";
    for await (const chunk of events.stdout) {
      text += Buffer.from(chunk);
      if (text.split("\n").filter((line) => line.includes(hostKeys[0] ?? "")).length > step) break;
    }
    events.kill();
    return agent;
  }

  const steps = runsTier("release") ? [...STEPS.keys()] : [0, 2];

  test.each(steps)("are removed by the next start after a kill at step %d", async (step) => {
    openLab();
    (await runUntil(step)).disconnect();
    await lab.killHost();

    const next = new Agent(lab);
    await next.listed();
    await lab.stopHost();

    expect(await containers()).toEqual([]);
  });

  test.each(steps)("are removed by a shutdown at step %d", async (step) => {
    openLab();
    await runUntil(step);

    await lab.stopHost();

    expect(await containers()).toEqual([]);
  });

  test("are removed by a next start that does not allow Docker", async () => {
    openLab();
    (await runUntil(2)).disconnect();
    await lab.killHost();

    lab = new HostLab("plain", { parent: dirname(lab.directory), directoryName: hostDirectory() });
    await new Agent(lab).listed();

    await until("no container is left", async () => (await containers()).length === 0);
  });

  test("of a killed nl doctor are removed by the next one", async () => {
    openLab();
    const parent = dirname(lab.directory);
    const doctor = () => Bun.spawn([...program("doctor", "--data", parent)]);
    const probes = () => readdirSync(parent).filter((name) => name.startsWith(PROBE_PREFIX));
    const killed = doctor();
    await until("it has a container", async () => {
      hostKeys = probes().map((name) => hostKeyOf(join(parent, name)));
      killed.kill("SIGSTOP");
      const hasContainer = (await containers()).length > 0;
      killed.kill(hasContainer ? "SIGKILL" : "SIGCONT");
      return hasContainer;
    });

    await doctor().exited;

    expect([await containers(), probes()]).toEqual([[], []]);
  });

  test("include those of its earlier hosts, unless a host will adopt them", async () => {
    openLab(hostDirectory(8), "../another-node/tasks", nextHostDirectory(hostDirectory()) ?? "");
    const [, earlier = "", foreign = "", deleted = ""] = hostKeys;
    const adopted = "testtesttest.2" as AttemptId;
    const earlierDirectory = join(dirname(lab.directory), hostDirectory(8));
    mkdirSync(attemptDirectory(earlierDirectory, adopted), { recursive: true });
    const create = (name: string, ...labels: readonly string[]) =>
      $`docker create --name ${name} ${labels.map((one) => `--label=${one}`)} alpine true`.quiet();
    await create(`nl-trial-${earlier}`, `nl.trial=${earlier}`);
    await create(`nl-probe-${earlier}`, `nl.host=${earlier}`, "nl.attempt=probeprobe00.1");
    await create(`nl-adopted-${earlier}`, `nl.host=${earlier}`, `nl.attempt=${adopted}`);
    mkdirSync(lab.directory);
    await create(
      `nl-probe-${deleted}`,
      `nl.host=${deleted}`,
      `nl.node=${nodeKeyOf(lab.directory)}`,
    );
    await create(`nl-trial-${foreign}`, `nl.trial=${foreign}`);
    const host = { hostKey: hostKeyOf(lab.directory), directory: lab.directory };

    await new DockerDriver(host).sweep(() => false);

    expect((await containers()).sort()).toEqual([`nl-adopted-${earlier}`, `nl-trial-${foreign}`]);
  });

  test("include the helpers of a killed host, also for an attempt that is being adopted", async () => {
    openLab();
    const host = { hostKey: hostKeys[0] ?? "", directory: lab.directory };
    const create = async (name: string, labels: Record<string, string>): Promise<string> => {
      const options = { name: `nl-${name}-${host.hostKey}`, Image: "alpine", Cmd: ["true"] };
      await new Dockerode().createContainer({ ...options, Labels: labels });
      return options.name;
    };
    const own = helperLabels(host.hostKey, LAUNCH);
    const inUse = [
      await create("helper", own),
      await create("task", labelsOf(host.hostKey, LAUNCH)),
    ];
    await create("earlier", { ...own, "nl.helper": crypto.randomUUID() });

    await new DockerDriver(host).sweep(() => true);

    expect((await containers()).sort()).toEqual(inUse);
  });

  test("include none that the daemon was still creating when the driver closed", async () => {
    openLab();
    const [hostKey = ""] = hostKeys;
    const docker = new Dockerode();
    const aborting = new AbortController();
    const create = docker.createContainer.bind(docker);
    let isRemoved = false;
    const createAndAbort = async (options: Dockerode.ContainerCreateOptions) => {
      const container = await create(options);
      aborting.abort();
      const remove = async (removal: Dockerode.ContainerRemoveOptions) => {
        await container.remove(removal);
        isRemoved = true;
      };
      return { remove };
    };
    Object.assign(docker, { createContainer: createAndAbort });
    const options = { name: `nl-late-${hostKey}`, Image: "alpine", Cmd: ["true"] };
    await expect(createContainer(docker, options, aborting.signal)).rejects.toThrow();

    await new DockerDriver({ hostKey, directory: lab.directory }).close();

    expect([isRemoved, await containers()]).toEqual([true, []]);
  });

  test("do not include one whose creation was aborted", async () => {
    openLab();
    const [hostKey = ""] = hostKeys;
    const drivers = new DriverLab((directory) => new DockerDriver({ hostKey, directory }));
    await drivers.run(["true"]);

    for (const millis of [10, 20, 40, 80]) {
      const gate = { mayStart: () => false, signal: AbortSignal.timeout(millis) };
      await drivers.driver.start(drivers.launch(["true"]), gate);
    }
    // The daemon has answered the earlier requests by the end of this job.
    await drivers.run(["true"]);

    await until("no container is left", async () => (await containers()).length === 0);
    drivers.remove();
  });
});
