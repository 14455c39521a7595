import { expect, expectTypeOf, test } from "bun:test";
import { agent } from "../agent/agent.ts";
import { usingClient } from "../connection/with-client.ts";
import { run } from "../jobs/run.ts";
import { logs } from "../output/logs.ts";
import { integerFlag, listFlag, switchFlag, valueFlag } from "./args.ts";
import { command } from "./command.ts";
import { parseArguments } from "./parse-arguments.ts";

// The compiler checks `expectTypeOf`, so these assertions fail in the type check.

test("run gets the declared flags with their types, and a misspelt one does not compile", () => {
  const leaf = command({
    name: "leaf",
    summary: "Show",
    operation: "local",
    examples: [],
    args: {
      times: switchFlag(""),
      name: valueFlag("NAME", ""),
      label: listFlag("KEY=VALUE", ""),
      lines: integerFlag("", { min: 1, max: 9 }),
    },
    run: usingClient(async (_, { args }) => {
      expectTypeOf(args.times).toEqualTypeOf<boolean | undefined>();
      expectTypeOf(args.name).toEqualTypeOf<string | undefined>();
      expectTypeOf(args.label).toEqualTypeOf<readonly string[] | undefined>();
      expectTypeOf(args.lines).toEqualTypeOf<number | undefined>();
      expectTypeOf(args).not.toHaveProperty("time");
    }),
  });

  const args = parseArguments(leaf, ["--times", "--label", "a=1", "--lines", "3"]);

  expect(args).toEqual({ times: true, label: ["a=1"], lines: 3, positionals: [], jobCommand: [] });
});

test("nl logs has --times, and no --time", () => {
  const args = parseArguments(logs, ["-t"]);

  expectTypeOf(args).not.toHaveProperty("time");
  expect(args.times).toBe(true);
});

test("the flags of job fields have the types that their rows give them", () => {
  const args = parseArguments(run, ["--once", "--memory", "1Gi", "-e", "A=1", "--require", "ssd"]);

  const values = [args.once, args.memory, args.env, args.require] as const;

  type List = readonly string[] | undefined;
  expectTypeOf(values).toEqualTypeOf<
    readonly [boolean | undefined, string | undefined, List, List]
  >();
  expectTypeOf(args).not.toHaveProperty("memroy");
  expect(values).toEqual([true, "1Gi", ["A=1"], ["ssd"]]);
});

test("the flags of node settings have the types that their rows give them", () => {
  const args = parseArguments(agent, ["--no-campaign", "--https-key", "k", "--label", "ssd"]);

  const values = [args["no-campaign"], args["https-key"], args.label] as const;

  type List = readonly string[] | undefined;
  expectTypeOf(values).toEqualTypeOf<readonly [boolean | undefined, string | undefined, List]>();
  expectTypeOf(args).not.toHaveProperty("slot");
  expect(values).toEqual([true, "k", ["ssd"]]);
});
