import { expect } from "bun:test";

/** Compares `text` with a golden file. `UPDATE=1` rewrites the file; review the diff. */
export async function expectGolden(path: string, text: string): Promise<void> {
  if (process.env["UPDATE"] === "1") await Bun.write(path, text);
  expect(text).toBe(await Bun.file(path).text());
}
