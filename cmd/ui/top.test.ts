import { expect, test } from "bun:test";
import { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { top } from "./top.ts";

const NO_FLAGS = new Invocation({ flags: new Map(), positionals: [], command: [] });

test.each([
  [{ outIsTerminal: false, inIsTerminal: true, env: {} }, "nl top needs a terminal"],
  [{ outIsTerminal: true, inIsTerminal: true, env: { TERM: "dumb" } }, "a dumb terminal"],
])("fails without a usable terminal: %p", async (world, message) => {
  expect(top.start(NO_FLAGS, world as unknown as World)).rejects.toThrow(message);
});
