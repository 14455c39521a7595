import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsCheckoutOf } from "./source-agent.ts";

test.skipIf(Bun.which("git") === null)(
  "an agent from source has the build of its checkout's commit, unless a file differs",
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), "nl-checkout-"));
    const main = join(cwd, "cmd", "nl.ts");
    const git = (...words: string[]): string =>
      `${Bun.spawnSync(["git", "-c", "user.name=a", "-c", "user.email=a@b", ...words], { cwd }).stdout}`;
    mkdirSync(join(cwd, "cmd"));
    writeFileSync(main, "");
    git("init");
    git("add", ".");
    git("commit", "--no-gpg-sign", "-m", "first");
    const commit = git("rev-parse", "HEAD").trim();
    const agent = Bun.spawn(["sh", "-c", "echo; read _", main, "agent"], { stdin: "pipe" });
    await agent.stdout.getReader().read();

    const clean = [commit, "0".repeat(40), null].map((one) => runsCheckoutOf(agent.pid, one));
    writeFileSync(main, "edited");
    const dirty = [commit, `${commit}-dirty`].map((one) => runsCheckoutOf(agent.pid, one));
    agent.kill();
    rmSync(cwd, { recursive: true });

    expect([clean, dirty]).toEqual([
      [true, false, false],
      [false, false],
    ]);
  },
);
