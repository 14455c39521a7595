import { expect, test } from "bun:test";
import { nlError } from "../../engine/model/error-code.ts";
import { Invocation } from "../cli/invocation.ts";
import { reportError } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { printRecord, printRows } from "./print.ts";
import { yamlText } from "./yaml-text.ts";

/** Clears the reader's screen and reverses the direction of the following text. */
const HOSTILE = "\u001b[2J\u202ename";

const given = (format: string) =>
  new Invocation({ flags: new Map([["output", format]]), positionals: [], command: [] });

test.each(["table", "wide", "name"])("untrusted text cannot move the cursor: %s", (format) => {
  let text = "";
  const take = (more: string | Uint8Array): void => {
    text += more;
  };
  const world = { out: take, err: take, env: {}, columns: 200 } as unknown as World;
  const context = { invocation: given(format), world };
  const columns = [{ title: "NAME", value: () => HOSTILE }];

  printRows([{}], { columns, data: () => ({}), name: () => HOSTILE }, context);
  printRecord({ fields: [["name", HOSTILE]], data: {}, name: HOSTILE }, context);
  reportError(nlError("refused", HOSTILE, HOSTILE), world, format);

  expect(text.match(/␛\[2J/g)).toHaveLength(4);
  for (const control of ["\u001b", "\u202e"]) expect(text).not.toContain(control);
});

test("YAML escapes control characters and still parses to the same data", () => {
  const data = { "k\u202e": ["a\\\u202e", "\u009b31m $&", "plain"], text: HOSTILE };

  const text = yamlText(data);

  expect(text).not.toMatch(/[\u009b\u202e]/);
  expect(Bun.YAML.parse(text)).toEqual(data);
});
