import { expect, test } from "bun:test";
import { Invocation } from "../invocation.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";
import { idArguments } from "./id-arguments.ts";

function given(lines: readonly string[]): Promise<readonly string[]> {
  const world = {
    inputLines: async function* () {
      yield* lines;
    },
  } as unknown as World;
  return idArguments(new Invocation({ flags: new Map(), positionals: ["-"], command: [] }), world);
}

test("ids come one or more a line, with the quotes and commas of where they were", async () => {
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
  "%j has words that are no ids, and might be taken for some",
  async (line) => {
    await expect(given([line])).rejects.toBeInstanceOf(UsageError);
  },
);
