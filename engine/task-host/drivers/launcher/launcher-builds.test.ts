import { expect, test } from "bun:test";

const INIT_HEADERS = ["background", "command"].map((name) => `../docker/init/${name}.h`);

test.each<[string, readonly string[]]>([
  ["launcher", ["../warm/starter.h", "../warm/sandbox-starter.h"]],
  ["../docker/init/init", [...INIT_HEADERS, "../docker/init/relay.h"]],
  ["../docker/reuse/starter", [...INIT_HEADERS, "../warm/starter.h"]],
])("scripts/build-launcher.ts has run since the last change of %s.c", async (program, headers) => {
  const read = (path: string): Promise<string> => Bun.file(`${import.meta.dir}/${path}`).text();
  const paths = [`${program}.c`, "system-call.h", "runtime.h", ...headers];
  const sources = await Promise.all(paths.map(read));

  const builds = await read(`${program}-builds.ts`);

  for (const source of sources)
    expect(builds).toContain(Bun.CryptoHasher.hash("sha256", source, "hex"));
});
