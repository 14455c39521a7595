import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "../../cmd/cli/version.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { installBinary } from "./harness/program.ts";

/** Installed as `nl`, the program shadows the one of coreutils for every script on the machine. */

const lab = new Lab();
const [BINARY, LINK] = [lab.path("binary"), lab.path("link")];

beforeAll(async () => {
  await installBinary(join(BINARY, "nl"));
  symlinkSync("nl", join(BINARY, "scheduler"));
  mkdirSync(LINK);
  symlinkSync(join(import.meta.dir, "../../scripts/nl"), join(LINK, "nl"));
  for (const name of ["text", "-dash", "version", "list", "crontab", "adopt"])
    writeFileSync(lab.path(name), "a\n\nb\n");
});
afterAll(() => lab.close());

function shell(script: string, directory: string) {
  const { stdout, stderr, exitCode } = Bun.spawnSync(["bash", "-c", script], {
    cwd: lab.directory,
    env: { ...lab.env, PATH: `${directory}:/usr/bin:/bin` },
    timeout: 30_000,
  });
  return { stdout: stdout.toString("latin1"), stderr: stderr.toString(), exitCode };
}

const EVERY_INSTALLATION = ["cat text | nl", "nl -ba text", "nl <(cat text)", "nl -- -dash"];

describe("a call meant for coreutils has its output and exit code", () => {
  test.each([
    ...EVERY_INSTALLATION,
    "nl <text",
    "nl crontab",
    "nl -ba crontab text",
    "nl text - <text",
    "nl -b a -n rz -w3 -s ': ' -v 10 <text",
    "nl -pba text -h a",
    "nl --body=a --number-width 2 --no-renumber text",
    "nl -s version text",
    "nl -b wrong text",
    "cp text $'caf\\xe9'; nl -s $'\\xff' $'caf\\xe9'",
    "seq 99999 >long; nl long | head -n 1; echo $PIPESTATUS",
  ])("%s", (script) => {
    expect(shell(script, BINARY)).toEqual(shell(script, "/usr/bin"));
  });

  test.each(EVERY_INSTALLATION)("%s, through the link of a package manager", (script) => {
    expect(shell(script, LINK)).toEqual(shell(script, "/usr/bin"));
  });
});

test.each([
  ["nl </dev/null", "job scheduler"],
  ["nl --help <text", "job scheduler"],
  ["nl -h <text", "job scheduler"],
  ["nl --version <text", `nl ${VERSION}`],
  ["nl -v", `nl ${VERSION}`],
  ["nl version", `nl ${VERSION}`],
  ["nl -h list", "nl ps"],
  ["nl -ba version", "unknown flag -ba"],
  ["nl crontab --help", "Run your crontab"],
  ["nl crontab adopt", "no cluster"],
  ["cd binary; nl crontab", "Run your crontab"],
  ["nl text missing", "unknown command"],
  ["scheduler <text", "job scheduler"],
])("%s stays with the scheduler", (script, expected) => {
  expect(shell(`${script} 2>&1`, BINARY).stdout).toContain(expected);
});

test.skipIf(isMissing("root"))("fails instead of looping when /usr/bin/nl leads back to it", () => {
  writeFileSync(lab.path("wrapper"), `#!/bin/sh\nexec ${BINARY}/nl "$@"\n`, { mode: 0o755 });

  for (const replacement of ["binary/nl", "wrapper"]) {
    const script = `mount --bind ${replacement} /usr/bin/nl && nl text`;
    const done = shell(`unshare --mount sh -c '${script}'`, BINARY);

    expect(done).toEqual({ stdout: "", stderr: expect.stringContaining("cat -n"), exitCode: 127 });
  }
});
