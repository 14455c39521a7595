import { expect, test } from "bun:test";
import { join } from "node:path";
import { releasePorts, reservePorts } from "./ports.ts";

const PORTS = join(import.meta.dir, "ports.ts");

test("reserved ports are exclusive until the reserving process exits", async () => {
  // Nothing listens there, and concurrent runs of this test use other ports.
  const port = 10_000 + (process.pid % 20_000);
  const other = Bun.spawn(
    [
      process.execPath,
      "-e",
      `await (await import(${JSON.stringify(PORTS)})).reservePorts(${port}, 1);
       console.log("claimed"); await Bun.stdin.text();`,
    ],
    { stdin: "pipe", stdout: "pipe" },
  );
  await other.stdout.getReader().read();

  const during = await reservePorts(port, 1);
  other.kill("SIGKILL");
  await other.exited;
  const after = await reservePorts(port, 1);
  releasePorts();

  expect(during).toEqual({ port, holder: "another nl process that is starting nodes" });
  expect(after?.holder).not.toBe("another nl process that is starting nodes");
});
