import { expect, test } from "bun:test";
import { tarHeader } from "./tar-header.ts";

test.each([2 ** 33 - 1, 2 ** 33, 2 ** 40 + 1])("tar reads a size of %d bytes", (size) => {
  const entry = { name: "dump", link: "", size, isExecutable: false, modifiedMillis: 0 };
  const stdin = Buffer.concat([...tarHeader(entry)], 10_240);

  const listed = Bun.spawnSync(["tar", "-tvf", "-"], { stdin });

  expect(listed.stdout.toString()).toContain(` ${size} `);
});
