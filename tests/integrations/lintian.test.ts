import { afterAll, expect, test } from "bun:test";
import { join } from "node:path";
import { $ } from "bun";
import { Lab } from "../cluster/harness/lab.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";

const lab = new Lab();
afterAll(() => lab.close());

test.skipIf(isMissing("lintian"))(
  "lintian finds no error in the Debian package, which has the man pages",
  async () => {
    const [binary, file] = [lab.path("nl"), lab.path("nl.deb")];
    // lintian needs much longer for the real program than for a small one.
    if (runsTier("release")) await installBinary(binary);
    else await Bun.write(binary, Bun.file("/bin/true"));
    await $`${join(import.meta.dir, "../../scripts/debian/build")} ${binary} amd64 ${file}`.quiet();

    // That check starts man for each page. man-pages.test.ts formats them all in one process.
    const flags = ["--dont-check-part", "documentation/manual"];
    const { exitCode, stdout } = await $`${toolPath("lintian")} ${flags} ${file}`.quiet().nothrow();

    expect([exitCode, stdout.toString().match(/^E: .*/gm)]).toEqual([0, null]);
    expect(await $`dpkg-deb --contents ${file}`.text()).toContain("/usr/share/man/man7/nl.7.gz");
  },
);
