import { expect, test } from "bun:test";

test.each(["launcher", "../docker/reuse/starter"])(
  "scripts/build-launcher.ts has run since the last change of %s.c",
  async (program) => {
    const read = (path: string): Promise<string> => Bun.file(`${import.meta.dir}/${path}`).text();
    const sources = await Promise.all([`${program}.c`, "system-call.h"].map(read));

    const builds = await read(`${program}-builds.ts`);

    for (const source of sources)
      expect(builds).toContain(Bun.CryptoHasher.hash("sha256", source, "hex"));
  },
);
