import { expect, test } from "bun:test";
import { isLeaf } from "../../cmd/cli/command.ts";
import { listCommands } from "./command-tree.ts";
import { callsIn, errorIn } from "./parse-calls.ts";

test("the command-line parser accepts every example of --help", async () => {
  const examples = (await listCommands()).flatMap(({ definition }) =>
    isLeaf(definition) ? definition.strict.examples : [],
  );

  const errors = await Promise.all(
    examples.map(async (example) => {
      const found = await Promise.all(callsIn(example).map(errorIn));
      return found.length === 0
        ? `${example}: it does not call nl`
        : found.join("") && `${example}: ${found}`;
    }),
  );

  expect(examples.length).toBeGreaterThan(250);
  expect(errors.filter(Boolean)).toEqual([]);
});
