import { expect, test } from "bun:test";
import { join } from "node:path";

test("the frozen machine of 1.6.0 is never edited", async () => {
  const bytes = await Bun.file(join(import.meta.dir, "machine-1.6.0.js")).bytes();

  expect(Bun.CryptoHasher.hash("sha256", bytes, "hex")).toBe(
    "f4d745e4db98f0fe2c6737fdd4bbefbe62b6c31d9d4fedc0d777e15dc5814f53",
  );
});
