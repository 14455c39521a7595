import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gpuFlag, nodeGpusOf } from "./gpu-flags.ts";
import { permissionFlags } from "./permission-flags.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-gpus-"));
afterAll(() => rmSync(directory, { recursive: true }));

const declaring = (...ids: readonly string[]) => ({ gpu: ids });

test.each([
  ["printf '0\\n1\\n'", ["0", "1"]],
  ["echo 0; echo 'Unable to determine the device handle'; exit 15", []],
])("an nvidia-smi that runs %s finds %j", (script, ids) => {
  writeFileSync(join(directory, "nvidia-smi"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  expect(nodeGpusOf(declaring(), directory).ids).toEqual(ids);
});

test("declared GPUs replace discovery, and need no --allow", () => {
  expect(nodeGpusOf(declaring("2", "5,7"), directory).ids).toEqual(["2", "5", "7"]);
  expect(permissionFlags(declaring("2")).gpus).toBe(true);
});

test.each(["all", "01", "1,1", "GPU-8932f937", "0,GPU-00000000-0000-0000-0000-000000000000"])(
  "--gpu %s is rejected, because two ids could name one GPU",
  (ids) => {
    expect(() => gpuFlag(declaring(ids))).toThrow("--gpu: ");
  },
);
