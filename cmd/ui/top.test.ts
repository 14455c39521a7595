import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";
import { pageOutput } from "./page-output.ts";
import { top } from "./top.ts";

const NO_FLAGS = { positionals: [], jobCommand: [] };

test.each([
  [{ outIsTerminal: false, inIsTerminal: true, env: {} }, "nl top needs a terminal"],
  [{ outIsTerminal: true, inIsTerminal: true, env: { TERM: "dumb" } }, "a dumb terminal"],
])("fails without a usable terminal: %p", async (world, message) => {
  expect(top.start(NO_FLAGS, world as unknown as World)).rejects.toThrow(message);
});

test("the pager installs no handler through which its Ctrl-C would interrupt nl top", async () => {
  let handlers = 0;
  const world = {
    env: { PAGER: "true" },
    get interrupted() {
      handlers++;
      return new AbortController().signal;
    },
  } as unknown as World;
  const client = { async *readOutput() {} } as unknown as Client;

  await pageOutput(client, world, { jobId: "a", attempt: 0, showsTimes: false, isReadOnly: false });

  expect(handlers).toBe(0);
});

test("less does not quit at a short output, whatever LESS says", async () => {
  const file = join(mkdtempSync(join(tmpdir(), "nl-pager-")), "options");
  const world = { env: { LESS: "FRX", PAGER: `echo "$LESS" >${file}` } } as unknown as World;
  const client = { async *readOutput() {} } as unknown as Client;

  await pageOutput(client, world, { jobId: "a", attempt: 0, showsTimes: false, isReadOnly: false });

  expect(readFileSync(file, "utf8")).toBe("FRX$ -+F\n");
  rmSync(dirname(file), { recursive: true });
});
