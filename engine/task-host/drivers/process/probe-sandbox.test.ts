import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSandbox } from "./plain.ts";
import { probeSandbox } from "./probe-sandbox.ts";
import type { Sandbox } from "./sandbox.ts";

test("the cleanup of one probe does not kill another", async () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-probe-"));
  const [entered, end] = [join(directory, "entered"), join(directory, "end")];
  const plain = plainSandbox(() => true);
  const running = (script: string): Sandbox => ({
    ...plain,
    enter: (one) => plain.enter({ ...one, spec: { ...one.spec, command: ["sh", "-c", script] } }),
  });
  const until = (file: string) => `until [ -e ${file} ]; do sleep 0.01; done`;

  const slow = probeSandbox(running(`touch ${entered}; ${until(end)}`), directory);
  const fast = await probeSandbox(running(until(entered)), directory);
  await Bun.write(end, "");

  expect([await slow, fast]).toEqual(["", ""]);
  rmSync(directory, { recursive: true });
});
