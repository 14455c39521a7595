import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser, Page, Request } from "playwright-core";
import type { OverviewRecord } from "../../engine/records/history-schema.ts";
import { isMissing } from "../support/requirements.ts";
import { accessibilityViolations, launchBrowser } from "./harness/browser.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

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

const button = (name: string) => page.getByRole("button", { name, exact: true });

/** Signs a new user in, in a browser of her own. */
async function invite(words: string): Promise<Page> {
  const guest = await (await browser.newContext({ viewport: LAPTOP })).newPage();
  await guest.goto(await nl(`user invite ${words}`));
  await guest.getByRole("main").getByRole("button").click();
  await guest.getByText("● live").waitFor();
  return guest;
}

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

  test("a resumption asks before it starts a paused time, or else reports it", async () => {
    const paused = { every: "1s", paused: true, driver: "auto", run: "sleep 60" };
    await apply({ prompts: paused, reports: { ...paused, catch_up: 2 } });
    await visit("/schedules/prompts");
    await until("a time has passed", async () => {
      const answer = await page.request.get(new URL("/v1/schedules/prompts", page.url()).href);
      return "startsOnResume" in (await answer.json());
    });

    await button("Resume prompts").click();
    await button("Resume without it").click();
    await page.getByText(/^prompts resumed; .* will stay missed/).waitFor();
    await visit("/schedules/reports");
    await button("Resume reports").click();
    await page.getByText(/^reports resumed; .* will start late/).waitFor();

    for (const name of ["prompts", "reports"]) await nl(`schedule rm ${name} --yes`);
    await button("Run now: reports").waitFor({ state: "detached" });
    expect(await page.getByRole("main").textContent()).toContain("was removed");
  });

  test("a backfill shows its runs and notes before it starts, and can be cancelled", async () => {
    await apply({ "zz-range": { cron: "@daily", driver: "auto", run: "date; sleep 60" } });
    await visit("/schedules/zz-range");
    await button("Backfill").click();
    await page.getByLabel("From", { exact: true }).fill("2023-01-01");
    await page.getByLabel("To", { exact: true }).fill("2024-01-03");

    await button("Preview").click();

    const question = page.getByRole("dialog", { name: "Start 368 runs of zz-range?" });
    await question.getByText("each run will see today's date").waitFor();
    expect((await cluster.nl(["schedule", "backfill", "zz-range"])).stderr).toContain(
      "no backfill",
    );
    await button("Start backfill").click();
    await button("Cancel backfill").click();
    await page.getByRole("dialog").getByRole("button", { name: "Cancel backfill" }).click();
    await button("Backfill").waitFor();
    expect(await nl("schedule backfill zz-range")).toContain("cancelled");
  });

  test("a schedule's page opens the run of a date, and shows the end of a pause", async () => {
    await nl("schedule pause zz-half --until 2099-01-05");
    await visit("/schedules/zz-half");
    await page.getByText("Paused until 2099-01-05 00:00 UTC").waitFor();

    await page.getByLabel("Date of a run").fill("2022-01-01");
    await button("Open run").click();
    await page.getByRole("alert").getByText("2022-01-01").waitFor();
    await page.getByLabel("Date of a run").fill("2023-01-01");
    await button("Open run").click();

    await page.waitForURL("**/flows/*");
    await page.locator(".title").getByText("2023-01-01 01:00").waitFor();
  });

  test("the second click of a double click does nothing, also on the button that replaced the first", async () => {
    await visit("/schedules/quiet-0");
    const requests: string[] = [];
    const note = (request: Request) => request.method() === "POST" && requests.push(request.url());
    page.on("request", note);
    const clickAgain = async (name: string): Promise<void> => {
      await button(name).hover();
      await page.mouse.down({ clickCount: 2 });
      await page.mouse.up({ clickCount: 2 });
    };

    await button("Run now: quiet-0").click();
    await page.getByText("quiet-0 triggered").waitFor();
    await clickAgain("Run now: quiet-0");
    await button("Pause quiet-0").click();
    await clickAgain("Resume quiet-0");
    await page.getByRole("table", { name: "Runs" }).getByText("completed").first().waitFor();
    await page.getByRole("table", { name: "Runs" }).getByRole("link").first().click();
    await clickAgain("Rerun");
    await button("Rerun").click();
    await page.getByText(/^Submitted \w+$/).waitFor();
    page.off("request", note);

    expect(requests.map((url) => url.split("/").at(-1))).toEqual(["run", "pause", "rerun"]);
  });

  test("the failed elements of a running array are selected and rerun", async () => {
    const run = `case $NL_ARRAY_INDEX in 0) ;; 3) sleep 60;; *) test -e ${lab.path("ready")};; esac`;
    const id = await nl("submit -f -", JSON.stringify({ run, array: { count: 4 } }));
    await visit(`/jobs/${id}`);
    const elements = page.getByRole("region", { name: "Elements", exact: true });
    await elements.getByRole("row", { name: "failed" }).nth(1).waitFor();
    await Bun.write(lab.path("ready"), "");

    await button("Only failed").click();
    await page.getByLabel("Select all").check();
    await button("Rerun 2").click();
    await button("Rerun jobs").click();

    await page.getByText("Resubmitted 2 jobs").waitFor();
    expect(await accessibilityViolations(page, "Array")).toEqual([]);
    await nl(`cancel ${id} --yes`);
  });

  test("the count of failures above the chart includes all that the chart shows", async () => {
    await visit("/");
    const section = page.getByRole("region", { name: /^Jobs since/ });
    const total = await section.getByRole("link", { name: "failed" }).textContent();
    const answer = await page.request.get(new URL("/v1/overview", page.url()).href);

    const { buckets } = (await answer.json()) as OverviewRecord;
    const drawn = buckets.reduce((sum, { failed, repaired = 0 }) => sum + failed - repaired, 0);
    expect(total).toBe(`${drawn} failed`);
  });

  test("a mistyped filter lists no job, and a malformed address has a page", async () => {
    await visit("/jobs?q=status:failed");
    await page
      .getByRole("status")
      .getByText(/^0 of [1-9]/)
      .waitFor();
    expect(await page.getByLabel("Select all").count()).toBe(0);

    await visit("/jobs/100%");
    await page.getByRole("heading", { name: "Job 100%" }).waitFor();
  });

  test("the arrow keys scroll the manual, whose text is in view on a phone", async () => {
    await visit("/help/dashboard");
    await page.getByRole("heading", { name: "Web dashboard", level: 1 }).waitFor();
    await page.keyboard.press("ArrowDown");
    await until("the page has scrolled", () => page.evaluate<boolean>("scrollY > 0"));

    await page.setViewportSize(PHONE);
    await page.getByRole("link", { name: "All topics" }).click();
    const topic = page.getByRole("navigation", { name: "Topics" }).getByRole("link").nth(1);
    await topic.click();
    const name = (await topic.textContent()) ?? "";
    const heading = page.getByRole("heading", { name, level: 1 });
    const box = await heading.boundingBox();
    await page.setViewportSize(LAPTOP);

    expect(box?.y).toBeWithin(0, PHONE.height / 2);
  });

  test("an operator is not offered the rerun of another user's here job, and signs out", async () => {
    const [here, sandboxed] = [
      await nl("submit --wait --here -- true"),
      await nl("submit --wait -- true"),
    ];
    const operator = await invite("otto --role operator");
    const rerun = operator.getByRole("button", { name: "Rerun", exact: true });
    const open = async (id: string): Promise<void> => {
      await operator.goto(new URL(`/jobs/${id}`, operator.url()).href);
      await operator.getByText("otto (operator)").waitFor();
      await operator.getByText("✓ completed").waitFor();
    };

    await open(sandboxed);
    expect(await rerun.count()).toBe(1);
    await open(here);
    expect(await rerun.count()).toBe(0);

    const [session] = await operator.context().cookies();
    await operator.getByRole("button", { name: "Sign out" }).click();
    await operator.getByText("You are not signed in").waitFor();
    const headers = { cookie: `${session?.name}=${session?.value}` };
    expect((await fetch(new URL("/v1/status", operator.url()), { headers })).status).toBe(401);

    const link = await nl("ui");
    await fetch(link, { redirect: "manual" });
    await operator.goto(link);
    await operator.getByText("This link has expired or has already been used").waitFor();
  });

  test("a viewer is not offered files, and learns that she was disabled", async () => {
    const viewer = await invite("vera --role viewer");
    await viewer.goto(new URL("/schedules/zz-dump", viewer.url()).href);
    await viewer.getByText("vera (viewer)").waitFor();
    const runs = viewer.getByRole("table", { name: "Runs" });
    await runs.waitFor();
    expect(await runs.textContent()).not.toMatch(/Files|denied/);

    await nl("user disable vera --yes");

    await viewer.getByText("You have no access.").waitFor();
    await viewer.getByText("user vera is disabled").waitFor();
    expect(await viewer.locator("body").textContent()).not.toMatch(/not responding|zz-dump/);
  });

  test("a member of its team can run a schedule, and is not offered its parameters", async () => {
    const member = await invite("bea --team data");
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
