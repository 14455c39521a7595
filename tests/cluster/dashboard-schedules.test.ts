import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser, Page } from "playwright-core";
import { isMissing } from "../support/requirements.ts";
import { accessibilityViolations, launchBrowser } from "./harness/browser.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** The morning after a night of 30 schedules, as a viewer sees it on a laptop. */

const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 664 };
const PROBLEMS = "Schedules and jobs that need attention";
const ZONE = "Pacific/Kiritimati";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
let browser: Browser;
let page: Page;

afterAll(async () => {
  await browser?.close();
  await lab.close();
});

/** A daily time, some hours from now, so that no schedule fires during the test. */
const inHours = (hours: number): string => `0 ${(new Date().getUTCHours() + hours) % 24} * * *`;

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

async function nl(command: string, stdin?: string): Promise<string> {
  const { stdout, stderr, code } = await cluster.nl(command.split(" "), stdin ? { stdin } : {});
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout.trim();
}

const apply = (schedules: object): Promise<string> =>
  nl("apply -f -", JSON.stringify({ schedules }));

const visit = (path: string): Promise<unknown> => page.goto(new URL(path, page.url()).href);

const statusRows = (status: string): Promise<readonly string[]> =>
  page
    .getByRole("row")
    .filter({ has: page.getByRole("link", { name: status, exact: true }) })
    .getByRole("rowheader")
    .allTextContents();

describe.skipIf(isMissing("chromium"))("schedules in the dashboard", () => {
  beforeAll(async () => {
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
  });

  test("the overview shows what failed, is late, was repaired and starts next, without scrolling", async () => {
    const region = (name: string) => page.getByRole("region", { name, exact: true });
    await region(PROBLEMS).getByRole("link", { name: "zz-silent" }).waitFor();

    const rows = await page.getByRole("rowheader").all();
    const boxes = await Promise.all(rows.map((row) => row.boundingBox()));

    expect(rows).toHaveLength(30);
    expect(boxes.filter((box) => box === null || box.y + box.height > LAPTOP.height)).toEqual([]);
    expect(await statusRows("failed")).toEqual(["zz-broken"]);
    expect(await statusRows("alerting")).toEqual(["zz-silent"]);
    expect(await statusRows("completed")).toEqual(["zz-dump", "zz-fixed"]);
    expect(await statusRows("empty")).toEqual(["poll"]);
    expect(await statusRows("waiting")).toEqual(["release"]);
    expect(await region("Approval of ship").textContent()).toStartWith("release › ship");
    expect(await region("Next").getByRole("link").first().textContent()).toBe("zz-first");
    expect(await page.getByText("Raft").count()).toBe(0);
    expect(await accessibilityViolations(page, "Overview")).toEqual([]);
  });

  test("with one server, the cluster's page does not mention consensus", async () => {
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await page.getByRole("link", { name: "n1", exact: true }).waitFor();
    const text = await page.locator("body").textContent();
    await page.goBack();
    await page.getByRole("region", { name: PROBLEMS }).waitFor();

    expect(text).not.toMatch(/leader|term \d|commit|Raft|voter|quorum/);
  });

  test("a repaired failure is repaired in the list of failures, the chart and the history", async () => {
    const failed = page.getByRole("region", { name: PROBLEMS });
    const chart = page.getByRole("figure").filter({ hasText: "Finished jobs" });

    expect(await failed.getByRole("heading").textContent()).toBe("2 Need attention");
    expect(await page.getByRole("region", { name: /^Jobs since/ }).textContent()).toContain(
      "1 failed1 repaired",
    );
    expect(await failed.textContent()).not.toContain("zz-fixed");
    expect(await chart.textContent()).toContain("repaired");
    expect(await nl("schedule history zz-fixed")).toContain("repaired");
    await visit("/schedules/zz-fixed");
    await page.getByRole("table", { name: "Runs" }).getByText("repaired").waitFor();
  });

  test.each([LAPTOP, PHONE])(
    "a failed schedule, its run and its job show the cause and the repair at %j",
    async (size) => {
      const expectCauseInView = async (repair: string): Promise<void> => {
        const parts = [
          page.locator(".title").getByText("failed exit 3"),
          page.getByText("row 42 is bad"),
          page.getByRole("button", { name: repair, exact: true }),
        ];
        for (const part of parts) await part.waitFor();
        for (const part of parts) {
          const box = await part.boundingBox();
          expect((box?.y ?? size.height) + (box?.height ?? 1)).toBeLessThanOrEqual(size.height);
        }
      };
      await page.setViewportSize(size);
      await visit("/");

      await page
        .getByRole("region", { name: PROBLEMS })
        .getByRole("link", { name: "zz-broken" })
        .click();
      await expectCauseInView("Rerun failed jobs");
      await page.getByRole("region", { name: "Cause of the failure" }).getByRole("link").click();
      await expectCauseInView("Rerun");
      await visit("/flows/zz-broken");
      await page.getByRole("region", { name: "Selected step" }).waitFor();
      await expectCauseInView("Rerun failed jobs");
      await page.setViewportSize(LAPTOP);
    },
  );

  test("the list has one line for each schedule, problems first, and a filter in its URL", async () => {
    await visit("/schedules");
    const names = page.getByRole("rowheader");
    await names.nth(29).waitFor();

    expect((await names.allTextContents()).slice(0, 3)).toEqual([
      "zz-broken",
      "zz-silent",
      "release",
    ]);
    expect((await names.first().boundingBox())?.height).toBeLessThan(36);
    expect(await accessibilityViolations(page, "Schedules")).toEqual([]);

    await page.getByLabel("Filter").fill("ZZ !first");
    await page.getByRole("link", { name: "4 in all" }).waitFor();
    await page.getByRole("link", { name: "1 alerting" }).click();
    await page.reload();
    await names.first().waitFor();
    expect(await names.allTextContents()).toEqual(["zz-silent"]);
  });

  test("a run has its files with sizes and links, and its job has the scheduled day", async () => {
    await visit("/schedules/zz-dump");
    const run = page.getByRole("row", { name: "shop.dump 2.0 KiB" });
    const href = await run.getByRole("link", { name: "shop.dump" }).getAttribute("href");
    const file = await page.request.get(new URL(href ?? "", page.url()).href);

    expect((await file.body()).length).toBe(2048);
    expect(await accessibilityViolations(page, "Schedule")).toEqual([]);

    await run.getByRole("link", { name: "2024-01-01 01:00" }).click();
    await page.getByRole("region", { name: "Files" }).getByText("2.0 KiB").waitFor();
    await page
      .getByRole("region", { name: "Selected step" })
      .getByRole("link", { name: "check" })
      .click();
    await page.getByRole("heading", { level: 1, name: "check" }).waitFor();
    await page.getByText(`2024-01-01 01:00 ${ZONE}`).waitFor();
  });

  test("the rerun of a step offers to continue its run, which stays listed until it is repaired", async () => {
    const flag = lab.path("repaired");
    const jobs = { first: { run: `test -e ${flag}` }, last: { run: "true", after: "first" } };
    await apply({ "zz-half": { cron: "0 1 1 1 *", jobs } });
    await cluster.nl(
      "schedule backfill zz-half --from 2023-01-01 --to 2024-01-01 --wait".split(" "),
    );
    await Bun.write(flag, "");
    const button = (name: string) => page.getByRole("button", { name, exact: true });

    await visit("/schedules/zz-half");
    await page.getByRole("region", { name: "Cause of the failure" }).getByRole("link").click();
    await button("Rerun").click();
    await button("Rerun only this job").click();
    await page.getByText("has failed: step last has not run").waitFor();
    expect(await accessibilityViolations(page, "Job")).toEqual([]);
    await visit("/");
    await page.getByRole("region", { name: PROBLEMS }).getByText("last has not run").waitFor();
    await visit("/schedules/zz-half");
    await page.getByText("The run has failed: step last has not run.").waitFor();
    await page.getByRole("region", { name: "Cause of the failure" }).getByRole("link").click();
    await button("Rerun").click();
    await button("Rerun only this job").waitFor();
    await page.keyboard.press("Enter");
    await page.waitForURL("**/flows/*");
    await nl("flow wait zz-half --date 2024-01-01");
    expect(await nl("schedule ls")).toMatch(
      /zz-half .* failed: backfill of 2023-01-01, step first/,
    );

    await visit("/jobs");
    await page.getByLabel("Filter").fill("first state:failed");
    await page.getByRole("row", { name: /first/ }).getByRole("checkbox").first().check();
    await button("Rerun 1").click();
    await button("Continue runs").click();
    await page.getByText(/^Resubmitted/).waitFor();
    await nl("flow wait zz-half --date 2023-01-01");
    expect(await nl("schedule backfill zz-half")).toContain("completed: 2 of 2 done (2 completed)");
  });

  test("Cancel on the page of a flow stops its steps, and Rerun on that of an array has all elements", async () => {
    const confirm = (verb: string) => page.getByRole("dialog").getByRole("button", { name: verb });
    const jobs = { slow: { run: "sleep 60" }, next: { run: "true", after: "slow" } };
    await apply({ "zz-long": { cron: inHours(9), jobs } });
    await nl("schedule run zz-long");
    const array = await nl("submit --name zz-parts --array 3 --wait -- true");
    const element = (await nl(`ps -q --all --array ${array}`)).split("\n")[0];
    const [partial] = (await nl(`rerun ${element} --wait`)).split(" ");

    await visit(`/jobs/${await nl("inspect -q zz-long --name slow")}`);
    await page.locator("main a[href*='/flows/']").first().click();
    await page.waitForURL("**/flows/*");
    await page.getByRole("button", { name: "Cancel", exact: true }).first().click();
    await confirm("Cancel flow").click();
    await cluster.nl(["wait", "zz-long"]);
    await visit(`/jobs/${partial}`);
    await page.getByRole("button", { name: "Rerun", exact: true }).click();
    const toast = await page.getByText(/^Submitted \w+$/).textContent();
    const rerun = toast?.replace("Submitted ", "");
    await nl(`wait ${rerun}`);

    expect(await nl("ps --flow zz-long --state cancelled -q")).toMatch(/^\w+\n\w+$/);
    expect(JSON.parse(await nl(`inspect ${rerun} -o json`))).toMatchObject({
      elements: { total: 3 },
    });
  });

  test("a schedule's page names the timeout of its flow as the cause", async () => {
    const jobs = { slow: { run: "sleep 60" }, next: { run: "true", after: "slow" } };
    await apply({ "zz-slow": { cron: inHours(9), timeout: "1s", jobs } });
    await cluster.nl(["schedule", "run", "zz-slow", "--wait"]);

    await visit("/schedules/zz-slow");

    await page.getByText("The run has failed: the flow timed out.").waitFor();
  });

  test("a member of its team can run a schedule, and is not offered its parameters", async () => {
    const member = await (await browser.newContext({ viewport: LAPTOP })).newPage();
    await member.goto(await nl("user invite bea --team data"));
    await member.getByRole("main").getByRole("button").click();
    await member.getByLabel("Act as").filter({ hasText: "bea (submitter)" }).waitFor();

    const response = member.waitForResponse("**/v1/schedules/release/run");
    await member.getByRole("button", { name: "Run now" }).click();

    expect((await response).status()).not.toBe(403);
    expect(await member.getByRole("dialog").count()).toBe(0);

    // Another user's schedule that is not shared with her shows its exit code, and nothing more.
    await member.goto(new URL("/schedules/zz-broken", member.url()).href);
    const cause = member.getByRole("region", { name: "Cause of the failure" });
    await cause.getByText("may read this output").waitFor();
    expect(await cause.textContent()).toMatch(/^(?!.*(is bad|Rerun)).*failed exit 3/);
  });
});
