import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../drivers/task-driver.ts";
import { withOwnGpus } from "./assigned-gpus.ts";
import { withGpuAccess } from "./gpu-devices.ts";

/** A machine whose device numbers are not in PCI bus order. */
const FILES = {
  "dev/nvidiactl": "",
  "dev/nvidia-uvm": "",
  "dev/nvidia0": "",
  "dev/nvidia1": "",
  "proc/driver/nvidia/gpus/0000:1a:00.0/information": "GPU UUID: \t GPU-a\nDevice Minor: \t 1\n",
  "proc/driver/nvidia/gpus/0000:3b:00.0/information": "GPU UUID: \t GPU-b\nDevice Minor: \t 0\n",
};

const root = mkdtempSync(join(tmpdir(), "nl-gpus-"));
for (const [path, text] of Object.entries(FILES)) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}
afterAll(() => rmSync(root, { recursive: true }));

const BASE = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };

const launchOn = (id: string, env: TaskLaunch["env"] = {}): TaskLaunch => ({
  attemptId: "testtesttest.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory: "/",
  env,
  spec: { ...BASE, gpus: "1", env: { NL_GPU_IDS: id } },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});

test.each(["1", "GPU-b"])(
  "a sandbox gets only the device of GPU %s, numbered from 0",
  async (id) => {
    expect(await withGpuAccess(launchOn(id), { hasOwnDevices: true, root })).toMatchObject({
      value: {
        gpuDevices: ["/dev/nvidiactl", "/dev/nvidia-uvm", "/dev/nvidia0"],
        env: { CUDA_VISIBLE_DEVICES: "0", NL_GPU_IDS: id },
      },
    });
  },
);

test("a sandbox rejects a GPU without a device file", async () => {
  expect((await withGpuAccess(launchOn("2"), { hasOwnDevices: true, root })).ok).toBe(false);
});

test("after a boot, the unified memory device is created, or else the job gets a note", async () => {
  const [device, helper] = [join(root, "dev/nvidia-uvm"), join(root, "usr/bin/nvidia-modprobe")];
  rmSync(device);
  const notes: string[] = [];
  const launch = { ...launchOn("1"), onNote: (note: string) => void notes.push(note) };

  const withoutHelper = await withGpuAccess(launch, { hasOwnDevices: true, root });
  mkdirSync(dirname(helper), { recursive: true });
  writeFileSync(helper, `#!/bin/sh\n[ "$*" = "-u -c=0" ] && : >${device}`, { mode: 0o755 });
  const withHelper = await withGpuAccess(launch, { hasOwnDevices: true, root });

  expect(withoutHelper).toMatchObject({
    value: { gpuDevices: ["/dev/nvidiactl", "/dev/nvidia0"] },
  });
  expect(notes).toEqual([expect.stringContaining("nvidia-modprobe -u")]);
  expect(withHelper.ok && withHelper.value.gpuDevices).toContain("/dev/nvidia-uvm");
});

test("without a sandbox the node's id replaces the job's own choice", async () => {
  const launch = launchOn("1", { CUDA_VISIBLE_DEVICES: "0" });

  expect(await withGpuAccess(launch, { hasOwnDevices: false, root })).toMatchObject({
    value: { env: { CUDA_VISIBLE_DEVICES: "1", CUDA_DEVICE_ORDER: "PCI_BUS_ID" } },
  });
});

test("a task gets no GPU that the node does not offer", () => {
  const offered = { ids: ["2", "3"], machine: "" };

  expect(withOwnGpus(launchOn("1").spec, offered).ok).toBe(false);
  expect(withOwnGpus({ ...BASE, gpus: "1" }, offered)).toMatchObject({
    value: { env: { NL_GPU_IDS: "2" } },
  });
});
