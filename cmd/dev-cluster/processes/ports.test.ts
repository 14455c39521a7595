import { expect, test } from "bun:test";
import { join } from "node:path";
import { claimRow, letPortsGo } from "./ports.ts";

const PORTS = join(import.meta.dir, "ports.ts");

test("ports for nodes that start are nobody else's until then, and go with who claims them", async () => {
  // Nobody listens there: other runs of this test have other numbers.
  const port = 10_000 + (process.pid % 20_000);
  const other = Bun.spawn(
    [
      process.execPath,
      "-e",
      `await (await import(${JSON.stringify(PORTS)})).claimRow(${port}, 1);
       console.log("claimed"); await Bun.stdin.text();`,
    ],
    { stdin: "pipe", stdout: "pipe" },
  );
  await other.stdout.getReader().read();

  const during = await claimRow(port, 1);
  other.kill("SIGKILL");
  await other.exited;
  const after = await claimRow(port, 1);
  letPortsGo();

  expect(during).toEqual({ port, holder: "another nl that starts nodes" });
  expect(after?.holder).not.toBe("another nl that starts nodes");
});
