import { expect, test } from "bun:test";
import type { World } from "../../cli/world.ts";
import { RejectedLines } from "./rejected-lines.ts";

test("one mistake in many lines is one message with a count", () => {
  const printed: string[] = [];
  const rejections = new RejectedLines({
    err: (text: string) => printed.push(text),
  } as unknown as World);

  for (let line = 1; line <= 500; line++)
    rejections.add(line, `resources.cpu: must be at most 8 (cpu: ${line + 8})`);
  rejections.add(501, "run: is empty");
  rejections.print();

  expect(printed).toEqual([
    "lines 1, 2, 3 and 497 more: resources.cpu: must be at most 8 (cpu: 9)\n",
    "line 501: run: is empty\n",
  ]);
});
