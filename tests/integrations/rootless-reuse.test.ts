import { expect, test } from "bun:test";
import { copyFileSync, mkdirSync } from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { bundleReuseTests, reuseTestScript } from "../contracts/reuse-bundle.ts";
import { isMissing } from "../support/requirements.ts";
import { DockerMachine } from "./docker-machine.ts";

/** Without systemd a rootless daemon has no cgroups, so the tests of limits are left out. */
const TITLES = [
  "a reused container (gives|allows|reports|serves|has|measures)",
  "an element in a reused container (ends|is)",
  "^an element in a reused container$",
  "reusing docker driver (a task (cannot|has no|does not)|runs as|KILL|nothing outlives)",
];

test.skipIf(isMissing("root", "ip", "docker", "rootlesskit"))(
  "reused containers keep their contracts under rootless Docker",
  async () => {
    await using stack = new AsyncDisposableStack();
    const lab = stack.adopt(new Lab(), (one) => one.close());
    mkdirSync(lab.path("bin"), { recursive: true });
    copyFileSync(process.execPath, lab.path("bin/bun"));
    await bundleReuseTests(lab.path("contracts"));
    const machine = await DockerMachine.start(lab, "rootless");

    for (const titles of TITLES) {
      const script = `set +e; cd ${lab.path("contracts")}; ${reuseTestScript(titles)}`;
      const { stdout } = await machine.run(`export TMPDIR=$HOME; ${script}`);

      console.log(stdout.replace(/^\(skip\).*\n/gm, ""));
      expect(stdout).toContain("tests: exit 0");
      expect(stdout).toMatch(/^ [1-9]\d* pass$/m);
    }
  },
  900_000,
);
