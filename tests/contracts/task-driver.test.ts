import { afterAll, describe, expect } from "bun:test";
import { readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { landlockSandbox } from "../../engine/task-host/drivers/process/landlock-sandbox.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { isRoot, type Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { confinementContract } from "./driver-confinement.ts";
import { ARRAY, ReusingDriver } from "./reusing-driver.ts";
import { SANDBOXES } from "./sandboxes.ts";
import { type DriverTraits, taskDriverContract } from "./task-driver.ts";

const CGROUPS = "/sys/fs/cgroup";
const hostKey = `contract-${process.pid}`;
const cgroups = Cgroups.open(hostKey);
const limitsMemory = cgroups !== null;

afterAll(() => {
  if (cgroups === null) return;
  const hierarchies = readdirSync(CGROUPS).map((name) => join(CGROUPS, name));
  for (const hierarchy of [CGROUPS, ...hierarchies]) {
    try {
      rmdirSync(join(hierarchy, "nl", hostKey));
    } catch {
      // There is none in this hierarchy.
    }
  }
});

const processDriver = (sandbox: (directory: string) => Sandbox) => (directory: string) =>
  new ProcessDriver({ sandbox: sandbox(directory), cgroups, hostDirectory: directory });

const sandboxed: DriverTraits = {
  isSandbox: true,
  limitsMemory,
  isAdoptable: false,
  obeys: "all",
  isImageless: true,
  reportsTmp: true,
};
const plain: DriverTraits = {
  ...sandboxed,
  isSandbox: false,
  obeys: "command",
  reportsTmp: false,
  isImageless: false,
};

if (runsTier("ci")) testEveryDriver();
else testBestSandbox();

function testBestSandbox(): void {
  const [name, sandbox] = SANDBOXES.find(([one]) => !isMissing(one)) ?? SANDBOXES[0];
  describe.skipIf(isMissing("sandbox"))("in a new sandbox", () => {
    taskDriverContract(name, processDriver(sandbox), sandboxed);
  });
}

function testEveryDriver(): void {
  describe.skipIf(isMissing("docker"))("in a container", () => {
    const traits = {
      ...sandboxed,
      limitsMemory: true,
      isAdoptable: true,
      isImageless: false,
      reportsTmp: isRoot(),
    };
    taskDriverContract("docker", (directory) => new DockerDriver({ hostKey, directory }), traits);
    const reused = { ...traits, isAdoptable: false, array: ARRAY };
    let driver: ReusingDriver | undefined;
    const create = (directory: string): ReusingDriver => {
      driver = new ReusingDriver(hostKey, directory, { counts: true });
      return driver;
    };
    taskDriverContract("reusing docker", create, reused);
    // The contract would also hold in new containers.
    afterAll(() => expect(driver?.notReused ?? []).toEqual([]));
  });
  for (const [name, sandbox] of SANDBOXES) {
    describe.skipIf(isMissing(name))("in a new sandbox", () => {
      taskDriverContract(name, processDriver(sandbox), sandboxed);
    });
    describe.skipIf(isMissing(name))("in an array", () => {
      taskDriverContract(`warm ${name}`, processDriver(sandbox), { ...sandboxed, array: "a" });
    });
  }
  taskDriverContract(
    "plain",
    processDriver(() => plainSandbox()),
    plain,
  );
  taskDriverContract(
    "warm plain",
    processDriver(() => plainSandbox()),
    { ...plain, limitsMemory: false, array: "a" },
  );
  describe.skipIf(isMissing("landlock"))("without namespaces", testLandlock);
}

/** Limits do not depend on the version, so only one checks them. */
function testLandlock(): void {
  const confined = { ...plain, limitsMemory: false, isConfined: true };
  const upTo = (version: number) => processDriver(() => landlockSandbox(undefined, "", version));
  taskDriverContract("landlock", upTo(6), { ...confined, limitsMemory });
  taskDriverContract("landlock 4", upTo(4), confined);
  taskDriverContract("landlock 2", upTo(2), confined);
  for (const version of [2, 4, 6]) confinementContract(version, upTo(version));
}
