import { expect, test } from "bun:test";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";
import { idArguments } from "./id-arguments.ts";

function given(lines: readonly string[]): Promise<readonly string[]> {
  const world = {
    inputLines: async function* () {
      yield* lines;
    },
  } as unknown as World;
  return idArguments({ positionals: ["-"], jobCommand: [] }, world);
}

test("reads one or more ids per line, ignoring quotes and commas", async () => {
  const ids = await given([
    "01j9xk5aaaaa",
    "",
    '"01jabbbbbbbb",',
    " 01jacccccccc 01j9xk5aaaaa\r",
    "- 01jadddddddd;",
  ]);

  expect(ids).toEqual(["01j9xk5aaaaa", "01jabbbbbbbb", "01jacccccccc", "01jadddddddd"]);
});

test.each(["ID            NAME  STATE", "[", '  {"id":"01j9xk5aaaaa"}', "- api: v1"])(
  "rejects %j, whose other words could be mistaken for ids",
  async (line) => {
    await expect(given([line])).rejects.toBeInstanceOf(UsageError);
  },
);
