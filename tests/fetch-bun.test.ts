import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const directory = mkdtempSync(join(tmpdir(), "nl-fetch-bun-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("an interrupted download of Bun stops, and does not try the next source", async () => {
  // This npm fails once its input is closed, and this curl leaves a file behind.
  writeFileSync(join(directory, "npm"), "#!/bin/sh\ncat\nexit 1\n", { mode: 0o755 });
  writeFileSync(join(directory, "curl"), '#!/bin/sh\ntouch "$0.called"\nexit 1\n', { mode: 0o755 });
  const script = join(import.meta.dir, "../scripts/fetch-bun");
  const child = Bun.spawn([script, "linux-x64", join(directory, "bun")], {
    env: { PATH: `${directory}:/usr/bin:/bin` },
    stdin: "pipe",
    stderr: "pipe",
  });
  await child.stderr.getReader().read();

  child.kill("SIGTERM");
  await child.stdin.end();

  expect(await child.exited).toBe(130);
  expect(readdirSync(directory).sort()).toEqual(["curl", "npm"]);
});
