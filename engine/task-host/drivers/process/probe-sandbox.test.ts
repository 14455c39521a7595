import { afterAll, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSandbox } from "./plain.ts";
import { probeSandbox } from "./probe-sandbox.ts";
import type { Sandbox } from "./sandbox.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-probe-"));
afterAll(() => rmSync(directory, { recursive: true }));

const plain = plainSandbox(() => true);

/** A sandbox whose shell runs `script` before the job's own. */
const after = (script: string): Sandbox => ({
  ...plain,
  enter(launch) {
    const command = ["-c", `${script}; ${launch.spec.command.at(-1)}`];
    return plain.enter({ ...launch, spec: { ...launch.spec, entrypoint: ["sh"], command } });
  },
});

test.each([
  ["finds no programs", "PATH=/none", "not found"],
  ["gets other contents in its file", "exec </dev/null", "did not read its file"],
  ["loses its exit code", "trap 'exit 0' EXIT", "returned exit code 0"],
])("a sandbox does not work if its job %s", async (_name, script, cause) => {
  const outcome = await probeSandbox(after(script), directory);

  expect(outcome).toMatchObject({ detail: expect.stringContaining(cause) });
});

test("a launcher that cannot start fails the probe, which would else repeat forever", async () => {
  using _spawn = spyOn(Bun, "spawn").mockImplementation(() => {
    throw new Error("EACCES");
  });

  const outcome = await probeSandbox(plain, directory);

  expect(outcome).toEqual({ kind: "failed", detail: expect.stringContaining("EACCES") });
});

test("the cleanup of one probe does not kill another", async () => {
  const [entered, end] = [join(directory, "entered"), join(directory, "end")];
  const until = (file: string) => `until [ -e ${file} ]; do sleep 0.01; done`;

  const slow = probeSandbox(after(`touch ${entered}; ${until(end)}`), directory);
  const fast = await probeSandbox(after(until(entered)), directory);
  await Bun.write(end, "");

  expect([await slow, fast]).toEqual([{ kind: "passed" }, { kind: "passed" }]);
});
