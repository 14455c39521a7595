import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { $ } from "bun";
import { isMissing, toolPath } from "../support/requirements.ts";
import { launchBrowser } from "./harness/browser.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** A server whose machine has newer time zone rules than nl, the client and the browser. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

const nl = async (line: string): Promise<string> => (await cluster.nl(line.split(" "))).stdout;

async function upWith(version: string, offset: string): Promise<void> {
  const directory = lab.path(version);
  await $`${toolPath("zic")} -d ${directory} - < ${Buffer.from(`Zone Asia/Tokyo ${offset} - %z\n`)}`;
  await Bun.write(`${directory}/tzdata.zi`, `# version ${version}\n`);
  const ports = ["--port-base", `${cluster.portBase}`];
  await cluster.nl(["up", "--nodes", "1", "--driver", "plain", ...ports], {
    env: { TZDIR: directory },
  });
}

describe.skipIf(isMissing("zic", "chromium"))("the machine's newer rules", () => {
  beforeAll(async () => {
    await upWith("9999a", "3:00");
    const timing = ["--cron", "0 8 29 2 *", "--timezone", "Asia/Tokyo", "--driver", "auto"];
    await cluster.nl(["schedule", "add", "leap", ...timing, "--", "printenv", "NL_SCHEDULED_AT"]);
    await nl("schedule backfill leap --from 2020-02-29 --to 2020-02-29 --wait");
  });

  test("decide the times of schedules, of their jobs and of the CLI", async () => {
    expect(await nl("schedule next leap 1")).toMatch(/02-29 08:00 UTC\+3 +\S+ 05:00:00/);
    expect(await nl("logs leap --date 2020-02-29")).toBe("2020-02-29T08:00:00+03:00\n");
    expect(await nl("doctor")).toContain("9999a on n1");
  });

  test("decide the times in the dashboard", async () => {
    const browser = await launchBrowser();
    try {
      const page = await browser.newPage();
      await page.goto((await nl("ui")).trim());

      await page.goto(new URL("/schedules/leap", page.url()).href);

      expect(await page.getByText(/^Next run /).textContent()).toEndWith("08:00 UTC+3");
    } finally {
      await browser.close();
    }
  });

  test("move the next run when they change, and repeat no earlier one", async () => {
    await nl("down");
    await upWith("9999b", "2:00");

    const backfill = await nl("schedule backfill leap --from 2020-02-29 --to 2024-02-29 --wait");

    expect(backfill).toContain("1 completed, 1 skipped");
    expect(await nl("schedule get leap")).toMatch(/^next .*02-29 08:00 UTC\+2$/m);
  });
});
