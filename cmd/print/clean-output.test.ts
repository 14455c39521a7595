import { expect, test } from "bun:test";
import { nlError } from "../../engine/model/error-code.ts";
import { reportError } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { printRecord, printRows } from "./print.ts";
import { yamlText } from "./yaml-text.ts";

/** Clears the reader's screen and reverses the direction of the following text. */
const HOSTILE = "\u001b[2J\u202ename";

const given = (format: string) => ({ output: format });

/** Prints the name in a list, in a record and in an error. */
function printed(name: string, format: string, outIsTerminal: boolean): string {
  let text = "";
  const take = (more: string | Uint8Array): void => {
    text += more;
  };
  const world = { out: take, err: take, env: {}, columns: 200, outIsTerminal } as unknown as World;
  const context = { args: given(format), world };
  const columns = [{ title: "NAME", value: () => name }];
  printRows([{}], { columns, data: () => ({}), name: () => name }, context);
  printRecord({ fields: [["name", name]], data: {}, name }, context);
  reportError(nlError("refused", HOSTILE, HOSTILE), world, format);
  return text;
}

test.each([
  ["table", true],
  ["table", false],
  ["wide", true],
  ["name", true],
])("untrusted text cannot move the cursor: %s, terminal %p", (format, isTerminal) => {
  const text = printed(HOSTILE, format, isTerminal);

  expect(text.match(/␛\[2J/g)).toHaveLength(4);
  for (const control of ["\u001b", "\u202e"]) expect(text).not.toContain(control);
});

test.each([
  ["table", "soft\u00adly 👩\u200d🔬"],
  ["name", "\u200fa  \u0007b\u200c"],
])("a name is unchanged in a pipe: %s", (format, name) => {
  expect(printed(name, format, false).split(`${name}\n`)).toHaveLength(3);
});

test("YAML escapes control characters and still parses to the same data", () => {
  const data = { "k\u202e": ["a\\\u202e", "\u009b31m $&", "plain"], text: HOSTILE };

  const text = yamlText(data);

  expect(text).not.toMatch(/[\u009b\u202e]/);
  expect(Bun.YAML.parse(text)).toEqual(data);
});
