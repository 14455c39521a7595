import { expect, test } from "bun:test";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";

const UNREACHABLE = "RTNETLINK answers: Network is unreachable\n";

/** The host's own network is not touched: see `bridge-lab.ts`. */
const CASES = [
  ["root", "bubblewrap", "10.77.0.1"],
  ["root", "unshare", "169.254.20.10"],
  ["user", "bubblewrap", "10.77.0.2"],
  ["user", "unshare", "127.0.0.11"],
] as const;

for (const [user, sandbox, resolver] of CASES) {
  const title = `for ${user} a bridge of ${sandbox} with DNS at ${resolver} reaches other hosts by address and name, but not the host or link-local`;
  test.skipIf(isMissing("root", "pasta", sandbox))(title, async () => {
    const own = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    const lab = [process.execPath, join(import.meta.dir, "bridge-lab.ts"), user, sandbox, resolver];

    const child = Bun.spawn([...own, ...lab], { stderr: "inherit" });

    expect(JSON.parse(await child.stdout.text())).toEqual({
      exitCode: 7,
      stdout: `by-address\nby-name\n${UNREACHABLE}`,
      stderr: "",
      left: 0,
      execResult: { code: 0, stdout: "by-address\n", stderr: "" },
    });
  });
}
