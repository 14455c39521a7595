import { expect, test } from "bun:test";
import { createItemList, readItems } from "./item-list.ts";

const read = (text: string, endsWithNul = false) =>
  readItems(new Blob([Buffer.from(text, "latin1")]).stream(), { name: "input", endsWithNul });

test("every line is an item, also an empty one and one without a newline", async () => {
  expect(await read(" a\rc \n\n-b")).toEqual(createItemList([" a\rc ", "", "-b"]));
  expect(await read("a\nb\0", true)).toEqual(createItemList(["a\nb"]));
  expect(await read("")).toEqual(createItemList([]));
});

test.each([
  "a\r\nb\r\n",
  "a\r\nb",
  "a\rb\r",
  "\xef\xbb\xbfa\nb\n",
  "\xff\xfea\0\r\0\n\0b\0\r\0\n\0",
])("the line endings and byte order mark of %j are not part of its items", async (text) => {
  expect(await read(text)).toEqual(createItemList(["a", "b"]));
});

test("a carriage return that ends only some lines is rejected, unless NUL separates", async () => {
  await expect(read("a\nb\r\n")).rejects.toThrow("line 2 of input ends with a carriage return");
  expect(await read("a\r\0b\r\0", true)).toEqual(createItemList(["a\r", "b\r"]));
});

test("input that cannot be passed as arguments is rejected with its line", async () => {
  await expect(read("a\n\xff\n")).rejects.toThrow("line 2 of input is not valid UTF-8");
  await expect(read("a\0b\0")).rejects.toThrow("line 1 of input contains NUL");
  await expect(read("\n".repeat(100_001))).rejects.toThrow("more than 100000 items");
});
