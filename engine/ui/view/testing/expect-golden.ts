import { expect } from "bun:test";
import { join } from "node:path";

/** Compares a screen with its golden frame, which `UPDATE=1` rewrites. */
export async function expectGolden(name: string, lines: readonly string[]): Promise<void> {
  const text = `${lines.map((line) => line.trimEnd()).join("\n")}\n`;
  const golden = join(import.meta.dir, `../../../../tests/golden/frames/${name}.txt`);

  if (process.env["UPDATE"] === "1") await Bun.write(golden, text);

  expect(text).toBe(await Bun.file(golden).text());
}
