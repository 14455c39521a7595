import { expect, test } from "bun:test";
import { downloadHeaders } from "./download-headers.ts";

test("a file name chosen by a job cannot break out of its header", () => {
  const headers = new Headers(downloadHeaders('out/ü"\r\n;\u202e.html'));

  expect(headers.get("content-disposition")).toBe(
    `attachment; filename="______.html"; filename*=UTF-8''%C3%BC%22__%3B_.html`,
  );
});
