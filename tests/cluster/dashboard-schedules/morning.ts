import { expect } from "bun:test";
import type { Browser, Page } from "playwright-core";
import { launchBrowser } from "../harness/browser.ts";
import { Lab } from "../harness/lab.ts";
import { LocalCluster } from "../harness/local-cluster.ts";

/** The morning after a night of 30 schedules, as a viewer sees it on a laptop. */

export const LAPTOP = { width: 1366, height: 768 };
export const PHONE = { width: 390, height: 664 };
export const PROBLEMS = "Schedules and jobs that need attention";
export const ZONE = "Pacific/Kiritimati";

export const lab = new Lab();
export const cluster = await LocalCluster.allocate(lab, "dev");
let browser: Browser;
export let page: Page;

/** A daily time, some hours from now, so that no schedule fires during the test. */
export const inHours = (hours: number): string =>
  `0 ${(new Date().getUTCHours() + hours) % 24} * * *`;

const QUIET = Array.from({ length: 23 }, (_, at) => `quiet-${at}`);
const SCHEDULES = {
  ...Object.fromEntries(
    QUIET.map((name) => [name, { cron: inHours(9), driver: "auto", run: "true" }]),
  ),
  poll: { cron: inHours(9), driver: "auto", run: "exit 99", empty_on_exit: 99 },
  release: {
    cron: inHours(9),
    team: "data",
    parameters: [{ name: "region", default: "eu" }],
    jobs: { ship: { run: "true", approve: "Ship?" } },
  },
  "zz-first": { cron: inHours(3), driver: "auto", run: "true" },
  "zz-broken": {
    cron: inHours(9),
    jobs: { load: { run: "seq 99; echo row $((6*7)) is bad; exit 3" }, sum: { run: "true" } },
  },
  "zz-fixed": { cron: inHours(9), driver: "auto", run: "false" },
  "zz-silent": { every: "9h", driver: "auto", run: "true", alert: { no_success_for: "1s" } },
  "zz-dump": {
    cron: "0 1 1 1 *",
    timezone: ZONE,
    jobs: {
      dump: { run: "head -c 2048 /dev/zero >shop.dump", artifacts: ["shop.dump"] },
      check: { run: "true", after: "dump" },
    },
  },
};

export async function nl(command: string, stdin?: string): Promise<string> {
  const { stdout, stderr, code } = await cluster.nl(command.split(" "), stdin ? { stdin } : {});
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout.trim();
}

export const apply = (schedules: object): Promise<string> =>
  nl("apply -f -", JSON.stringify({ schedules }));

export const visit = (path: string): Promise<unknown> => page.goto(new URL(path, page.url()).href);

export const button = (name: string) => page.getByRole("button", { name, exact: true });

/** Signs a new user in, in a browser of her own. */
export async function invite(words: string): Promise<Page> {
  const guest = await (await browser.newContext({ viewport: LAPTOP })).newPage();
  await guest.goto(await nl(`user invite ${words}`));
  await guest.getByRole("main").getByRole("button").click();
  await guest.getByText("● live").waitFor();
  return guest;
}

export async function startMorning(): Promise<void> {
  await cluster.up("--nodes", "1", "--driver", "plain");
  await apply(SCHEDULES);
  for (const name of ["zz-broken", "zz-fixed", "poll"])
    await cluster.nl(["schedule", "run", name, "--wait"]);
  await apply({ "zz-fixed": { ...SCHEDULES["zz-fixed"], run: "true" } });
  await nl("rerun zz-fixed --current --wait");
  await nl("schedule backfill zz-dump --from 2024-01-01 --to 2024-01-01 --wait");
  await nl("schedule run release");
  browser = await launchBrowser();
  page = await (await browser.newContext({ viewport: LAPTOP })).newPage();
  await page.goto(await nl("ui"));
}

export async function endMorning(): Promise<void> {
  await browser?.close();
  await lab.close();
}
