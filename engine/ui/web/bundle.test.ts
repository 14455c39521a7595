import { expect, test } from "bun:test";
import { bundlePage } from "./bundle.ts";

const BYTES_MAX = 180_000;

test("the bundle is under 180 kB and includes the whole manual", async () => {
  const assets = await bundlePage();

  const loaded = [...assets]
    .filter(([path]) => !path.startsWith("/assets/help"))
    .map(([, { body }]) => Bun.gzipSync(body).length);
  const topics = new TextDecoder().decode(assets.get("/assets/help.txt")?.body).split("\n");

  expect(loaded).toHaveLength(8);
  expect(loaded.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(BYTES_MAX);
  expect(topics[0]).toBe("Guide\tgetting-started\tGetting started");
  expect(topics.at(-1)).toStartWith("Reference\t");
  for (const topic of topics) {
    expect(assets.has(`/assets/help-${topic.split("\t")[1]}.md`)).toBeTrue();
  }
});
