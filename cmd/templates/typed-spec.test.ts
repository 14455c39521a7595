import { afterAll, beforeAll, expect, test } from "bun:test";
import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { typedSpec } from "./typed-spec.ts";

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "nl-typed-"));
});
afterAll(() => rm(directory, { recursive: true }));

test("a job file without -f is rejected, but an executable with such a name is not", async () => {
  const file = join(directory, "job.yaml");
  await writeFile(file, "#!/bin/sh\n");

  expect(() => typedSpec([file])).toThrow(`${file} is a job file, not a program`);
  // The file may exist on the node.
  expect(typedSpec(["elsewhere.yaml"]).command).toEqual(["elsewhere.yaml"]);
  expect(typedSpec(["cat", file]).command).toEqual(["cat", file]);
  await chmod(file, 0o755);
  expect(typedSpec([file]).command).toEqual([file]);
});
