import { expect, test } from "bun:test";

test("scripts/build-launcher.ts has run since the last change of launcher.c", async () => {
  const source = await Bun.file(`${import.meta.dir}/launcher.c`).bytes();

  const builds = await Bun.file(`${import.meta.dir}/launcher-builds.ts`).text();

  expect(builds).toContain(Bun.CryptoHasher.hash("sha256", source, "hex"));
});
