import { expect, test } from "bun:test";
import { listOf, readItems } from "./item-list.ts";

const read = (text: string, endsWithNul = false) =>
  readItems(new Blob([Buffer.from(text, "latin1")]).stream(), { name: "input", endsWithNul });

test("every line is an item, also an empty one and one without a newline", async () => {
  expect(await read(" a\r\n\n-b")).toEqual(listOf([" a\r", "", "-b"]));
  expect(await read("a\nb\0", true)).toEqual(listOf(["a\nb"]));
  expect(await read("")).toEqual(listOf([]));
});

test("input that cannot be passed as arguments is rejected with its line", async () => {
  await expect(read("a\n\xff\n")).rejects.toThrow("line 2 of input is not valid UTF-8");
  await expect(read("a\0b\0")).rejects.toThrow("line 1 of input contains NUL");
  await expect(read("\n".repeat(100_001))).rejects.toThrow("more than 100000 items");
});
