import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser, Page } from "playwright-core";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { accessibilityViolations, launchBrowser } from "./harness/browser.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** End-to-end tests of the dashboard in Chromium, on a real three-node cluster. */

const HOSTILE = "</script><img src=x onerror=alert(1)>";
const MANY = runsTier("release") ? 10_000 : 2_000;
const SCREEN = { width: 1280, height: 860 };

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
let browser: Browser;
let page: Page;
const consoleErrors: string[] = [];

afterAll(async () => {
  await browser?.close();
  await lab.close();
});

async function open(): Promise<void> {
  browser = await launchBrowser();
  page = await (await browser.newContext({ viewport: SCREEN })).newPage();
  page.on("console", (message) => {
    if (message.type() === "error") consoleErrors.push(message.text());
  });
  page.on("pageerror", ({ message }) => consoleErrors.push(message));
  page.on("dialog", (dialog) => {
    consoleErrors.push(`a script ran: ${dialog.message()}`);
    void dialog.dismiss();
  });
}

describe.skipIf(isMissing("chromium"))("the dashboard", () => {
  beforeAll(async () => {
    await cluster.up("--driver", "plain");
    await open();
  });

  test("requires signing in through nl ui, and a sign-in code works once", async () => {
    const url = (await cluster.nl(["ui"])).stdout.trim();
    await page.goto(new URL("/", url).href);
    await page.getByText("nl ui").waitFor();
    consoleErrors.length = 0;

    await page.goto(url);
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await page.getByRole("table", { name: "Nodes" }).getByText("▲ leader").waitFor();
    const again = await fetch(url, { redirect: "manual" });

    expect(again.status).toBe(401);
    expect(await page.getByRole("table", { name: "Nodes" }).getByRole("row").count()).toBe(4);
  });

  test.each([
    ["2", "/jobs"],
    ["3", "/schedules"],
    ["4", "/flows"],
    ["1", "/"],
  ])("the key %s opens %s", async (key, path) => {
    await page.keyboard.press(key);

    expect(await page.evaluate<string>("location.pathname")).toBe(path);
  });

  test("submits a job and follows it to completion without a reload", async () => {
    await page.getByRole("link", { name: "Submit", exact: true }).click();
    await page
      .getByLabel("Shell command")
      .fill(`echo '${HOSTILE}'; echo done >&2; echo hello >"$NL_OUTPUTS/report.txt"`);
    await page.getByLabel("Name", { exact: true }).fill(HOSTILE);
    expect(await page.getByText("nl run --name").textContent()).toContain("-- sh -ec");

    await page.getByRole("button", { name: "Submit", exact: true }).dblclick();

    await page.getByRole("heading", { name: HOSTILE }).waitFor();
    await page.getByText("✓ completed").first().waitFor();
    await page.locator(".lines").getByText(HOSTILE).waitFor();
    await page.getByText("2 lines · complete").waitFor();
    const href = await page.getByRole("link", { name: "report.txt" }).getAttribute("href");
    const file = await page.request.get(new URL(href ?? "", page.url()).href);
    expect(await file.text()).toBe("hello\n");
    await page.keyboard.press("/");
    await page.keyboard.type("DONE");
    await page.keyboard.press("Enter");
    await page.locator(".found", { hasText: "done" }).waitFor();

    expect(await page.title()).toBe(`✓ ${HOSTILE} · nl dev`);
    expect(await accessibilityViolations(page, "Job")).toEqual([]);
  });

  test("a failed job lists what changed since its last success", async () => {
    const submit = ["submit", "--wait", "--name", "export"];
    await cluster.nl([...submit, "--", "true"]);
    const { stdout } = await cluster.nl([...submit, "-e", "MODE=delta", "--", "false"]);

    await page.goto(new URL(`/jobs/${stdout.trim()}`, page.url()).href);

    const changes = page.getByRole("region", { name: "Changes" });
    await changes.getByText("1 variable: MODE").waitFor();
    expect(await changes.textContent()).not.toContain("delta");
    await page.goto(new URL("/", page.url()).href);
    // Later tests count the jobs.
    expect((await cluster.nl(["rm", "--yes", "--name", "export"])).code).toBe(0);
  });

  test("an array is one row, and links to its elements and its flow", async () => {
    const jobs = {
      parts: {
        run: "echo part $NL_ARRAY_INDEX; test $NL_ARRAY_INDEX != 2",
        array: { count: 4 },
        name: HOSTILE,
      },
      merge: { run: "true", after: "parts" },
    };
    const flow = JSON.stringify({ name: "nightly", jobs });
    await cluster.nl(["flow", "run", "--wait", "-"], { stdin: flow });
    await page.getByRole("link", { name: "Jobs", exact: true }).click();
    const row = page.getByRole("row", { name: "failed 1 of 4" });

    await row.getByRole("link").click();
    const elements = page.getByRole("region", { name: "Table of array elements" });
    await elements.getByRole("row").nth(4).waitFor();
    const first = await elements.getByRole("row").nth(1).textContent();
    await page.getByRole("definition").getByRole("link").click();
    const steps = page.getByRole("region", { name: /^Steps/ });
    await steps.getByText("skipped").waitFor();

    expect(await accessibilityViolations(page, "Flow")).toEqual([]);
    expect(first).toContain(`${HOSTILE}/2`);
    expect(first).toMatch(/\d [KM]iB \/ 256 MiB/);
    expect(await steps.getByRole("link").allTextContents()).toEqual(["parts", "merge"]);
    expect(await row.count()).toBe(0);
  });

  test("the list of flows leads to a graph with the failed step's output next to it", async () => {
    await page.goto(new URL("/flows", page.url()).href);
    await page.getByRole("row", { name: "failed" }).getByRole("link", { name: "nightly" }).click();

    const selected = page.getByRole("region", { name: "Selected step" });
    await selected.getByText("part 2").waitFor();
    await page.getByRole("row", { name: "parts failed, on the critical path" }).waitFor();
    await page
      .getByRole("region", { name: /^Steps/ })
      .getByText("merge")
      .click();
    await page.reload();

    await selected.getByRole("heading", { name: "merge" }).waitFor();
  });

  test("the overview opens with the failures and the charts of the last day", async () => {
    await page.goto(new URL("/", page.url()).href);

    const failed = page.getByRole("region", { name: "Schedules and jobs that need attention" });
    await failed.getByRole("link", { name: "nightly" }).waitFor();

    expect(await failed.getByRole("heading").textContent()).toBe("1 Needs attention");
    await page.getByRole("figure").getByText("Finished jobs per 15 minutes").waitFor();
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await page
      .getByText(/ reserved of /)
      .first()
      .waitFor();
  });

  test("more tabs than the browser has connections all follow a running job", async () => {
    const script = "trap 'echo second; exit' USR1; echo first; while sleep 0.1; do :; done 2>&-";
    const id = (await cluster.nl(["submit", "--", "sh", "-c", script])).stdout.trim();
    const tabs = await Promise.all([1, 2, 3].map(() => page.context().newPage()));

    for (const tab of tabs) await tab.goto(new URL(`/jobs/${id}`, page.url()).href);
    for (const tab of tabs) await tab.getByText("1 line", { exact: true }).waitFor();
    // A new tab shows its content without waiting for its turn, which here never comes.
    const newest = await page.context().newPage();
    await newest.addInitScript(
      'navigator.locks.request("nl-stream-turn", () => new Promise(() => {}))',
    );
    await newest.goto(new URL(`/jobs/${id}`, page.url()).href);
    await newest.getByText("1 line", { exact: true }).waitFor();
    await newest.close();
    await cluster.nl(["signal", "-s", "USR1", id]);

    for (const tab of tabs) {
      await tab.getByText("2 lines · complete").waitFor();
      await tab.getByText("✓ completed").waitFor();
      expect(await tab.locator(".line").allTextContents()).toEqual(["first", "second"]);
    }
    await Promise.all(tabs.map((tab) => tab.close()));
  });

  test("a schedule is run, paused and resumed", async () => {
    // Twelve hours from now, so that the schedule does not fire during the test.
    const hour = (new Date().getUTCHours() + 9 + 12) % 24;
    const cron = `15 ${hour} * * *`;
    const schedules = { nightly: { cron, timezone: "Asia/Tokyo", run: "true", driver: "auto" } };
    const file = JSON.stringify({ schedules });
    await cluster.nl(["apply", "-f", "-"], { stdin: file });
    await page.getByRole("link", { name: "Schedules", exact: true }).click();

    await page.getByRole("button", { name: "Run now: nightly" }).click();
    await page.getByRole("link", { name: "completed", exact: true }).waitFor();
    await page.getByRole("button", { name: "Pause nightly" }).click();
    await page.getByRole("link", { name: "paused", exact: true }).waitFor();
    await page.getByRole("button", { name: "Resume nightly" }).click();
    await page.getByRole("link", { name: "nightly", exact: true }).click();

    const time = `${hour}:15`.padStart(5, "0");
    await page.getByText(new RegExp(`^Next run in .* ${time} UTC\\+9$`)).waitFor();
  });

  test("a schedule's page has a grid of its runs and their durations", async () => {
    await page.goto(new URL("/schedules/nightly", page.url()).href);

    const grid = page.getByRole("region", { name: "Runs by step" });
    await page.getByRole("figure").getByText("Duration of completed runs").waitFor();

    expect(await grid.getByRole("cell", { name: ": completed, " }).count()).toBe(1);
    expect(await accessibilityViolations(page, "Schedule")).toEqual([]);
  });

  test("thousands of jobs can be scrolled and filtered, and the filter is in the URL", async () => {
    const lines = Array.from({ length: MANY }, (_, at) =>
      JSON.stringify({ name: `bulk-${at}`, run: "true", resources: { cpu: 900 } }),
    );
    await cluster.nl(["submit", "--jsonl", "-f", "-"], { stdin: lines.join("\n") });
    await page.getByRole("link", { name: "Jobs", exact: true }).click();
    await page.getByText(`${(MANY + 5).toLocaleString("en")} of`).waitFor();

    const box = page.getByRole("region", { name: "Jobs", exact: true });
    await box.focus();
    await page.keyboard.press("End");
    await box.getByText(HOSTILE, { exact: true }).first().waitFor();
    expect(await box.getByRole("row").count()).toBeLessThan(100);
    await page.getByLabel("Filter").fill("state:pending bulk-17");
    await page.getByText("111 of").waitFor();
    expect(page.url()).toContain("q=state%3Apending+bulk-17");
    await page.reload();
    await page.getByText("111 of").waitFor();
    await page.getByRole("button", { name: "Name" }).click();
    await box.getByRole("row").nth(1).getByText("bulk-17", { exact: true }).click();
    await page
      .getByText(/^is too small/)
      .first()
      .waitFor();
    await page.goBack();
    await page.getByText("111 of").waitFor();
  });

  test("the selected jobs are cancelled and rerun, but none that the filter hides", async () => {
    const confirm = async (button: string, verb: string, outcome: string): Promise<void> => {
      await page.getByLabel("Select all").check();
      await page.getByRole("button", { name: button, exact: true }).click();
      await page.getByRole("dialog").getByRole("button", { name: verb }).click();
      await page.getByText(outcome).waitFor();
    };
    await page.getByLabel("Select all").check();
    await page.getByLabel("Filter").fill("bulk-171");

    await confirm("Cancel 11", "Cancel jobs", "Cancelling 11 jobs");
    const cancelled = await cluster.nl(["ps", "--state", "cancelled", "-o", "jsonl"]);
    await confirm("Rerun 11", "Rerun jobs", "Resubmitted 11 jobs");

    expect(cancelled.stdout.match(/^.*"bulk-/gm)).toHaveLength(11);
  });

  // In CI, the tests above check the pages of a job, a flow and a schedule.
  if (runsTier("release"))
    test("every page passes the accessibility checks and fits a phone", async () => {
      const found: string[] = [];
      for (const name of [
        "Overview",
        "Cluster",
        "n1",
        "Jobs",
        "Flows",
        "Schedules",
        "Timeline",
        "Submit",
        "Manual",
      ]) {
        await page.getByRole("link", { name, exact: true }).first().click();
        await page.getByRole("heading", { level: 1 }).waitFor();
        await page.getByText("Loading …").waitFor({ state: "detached" });
        found.push(...(await accessibilityViolations(page, name)));
      }

      expect(found).toEqual([]);
    });

  test("a schedule with parameters is run from a form", async () => {
    const parameters = [{ name: "region", type: "choice", choices: ["eu", "us"], default: "eu" }];
    const jobs = { load: { driver: "auto", run: "echo ${region}" } };
    const file = JSON.stringify({ schedules: { regional: { every: "24h", parameters, jobs } } });
    await cluster.nl(["apply", "-f", "-"], { stdin: file });
    await page.getByRole("link", { name: "Schedules", exact: true }).click();

    await page.getByRole("button", { name: "Run now: regional" }).click();
    await page.getByRole("dialog").getByLabel("region").selectOption("us");
    await page.getByText("nl schedule run regional -p region=us").waitFor();
    await page.getByRole("button", { name: "Run", exact: true }).click();
    await page.getByText("regional triggered").waitFor();

    const { stdout } = await cluster.nl(["inspect", "--name", "load", "-o", "json"]);
    expect(stdout).toMatch(/"NL_PARAM_region": ?"us"/);
  });

  test("a schedule shows the URL of its webhook", async () => {
    const hooked = { webhook: { verify: "bearer", secret: "hook" }, driver: "auto", run: "true" };
    await cluster.nl(["secret", "set", "hook", "-"], { stdin: "a-long-random-secret" });
    await cluster.nl(["apply", "-f", "-"], { stdin: JSON.stringify({ schedules: { hooked } }) });
    await page.goto(new URL("/schedules/hooked", page.url()).href);

    const url = await page
      .getByRole("figure", { name: "Webhook URL" })
      .locator("pre")
      .textContent();

    expect(url).toBe(new URL("/v1/hooks/hooked", page.url()).href);
  });

  test("a schedule shows its definition, is backfilled, and a run is rerun from a step", async () => {
    const jobs = { load: { run: "true" }, report: { run: "echo reported", after: "load" } };
    const file = JSON.stringify({ schedules: { daily: { cron: "@daily", paused: true, jobs } } });
    await cluster.nl(["apply", "-f", "-"], { stdin: file });
    await page.goto(new URL("/schedules/daily", page.url()).href);
    await page.getByRole("region", { name: "Definition" }).getByText("echo reported").waitFor();

    await page.getByRole("button", { name: "Backfill" }).click();
    await page.getByLabel("From", { exact: true }).fill("2024-02-29");
    await page.getByLabel("To", { exact: true }).fill("2024-02-29");
    await page.getByRole("button", { name: "Preview" }).click();
    await page.getByRole("button", { name: "Start backfill" }).click();
    await page.getByRole("row", { name: "2024-02-29 00:00 completed" }).getByRole("link").click();
    await page.getByRole("button", { name: "Rerun from report" }).click();
    const first = page.url();
    await page.getByRole("button", { name: "Run", exact: true }).click();
    await page.waitForURL((url) => url.href !== first);

    const { stdout } = await cluster.nl(["ps", "--all", "--name", "report", "-o", "json"]);
    expect(stdout).toMatch(/"newerRun": ?"\w+"/);
    await page.goto(first);
    await page.getByText("This flow has a newer run").waitFor();

    await cluster.nl(["apply", "-f", "-"], { stdin: file.replace("reported", "corrected") });
    await cluster.nl(["flow", "wait", "daily"]);
    await page.getByRole("button", { name: "Rerun", exact: true }).click();
    await page.getByRole("button", { name: "Present definition" }).click();
    await page.waitForURL((url) => url.href !== first);
    await cluster.nl(["flow", "wait", "daily"]);
    expect((await cluster.nl(["logs", "daily", "--name", "report"])).stdout).toContain("corrected");
  });

  test("a member chooses a team, and returns", async () => {
    const me = (await cluster.nl(["whoami", "-q"])).stdout.trim();
    await cluster.nl(["team", "set", "data", "--members", me]);
    await page.goto((await cluster.nl(["ui"])).stdout.trim());
    const choice = page.getByLabel("Act as");

    await choice.selectOption("team:data");

    await choice.filter({ hasText: `${me} as team:data (submitter)` }).waitFor();
    expect(await choice.inputValue()).toBe("team:data");
    await choice.selectOption(me);
    await choice.filter({ hasText: `${me} (admin)` }).waitFor();
  });

  test("reports an unreachable node and links to another one", async () => {
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    const connection = await page.locator(".connection", { hasText: "via" }).textContent();
    const serving = /via (n\d)/.exec(connection ?? "")?.[1] ?? "";
    expect(consoleErrors).toEqual([]);

    await cluster.kill(serving);

    const banner = page.getByRole("alert").filter({ hasText: "is not responding" });
    const other = cluster.nodeIds.find((id) => id !== serving) ?? "";
    await banner.waitFor();
    const opacity = await page.evaluate('getComputedStyle(document.querySelector("main")).opacity');
    expect(Number(opacity)).toBeLessThan(1);
    await banner.getByRole("link", { name: other }).click();
    await page.locator(".connection", { hasText: `via ${other}` }).waitFor();
    await page
      .getByRole("table", { name: "Nodes" })
      .getByRole("row", { name: new RegExp(serving) })
      .getByRole("cell", { name: "down", exact: true })
      .waitFor();
    await page.getByRole("button", { name: `Drain ${other}` }).click();
    await page.getByRole("dialog").getByText("would lose the quorum").waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "Overview", exact: true }).click();
    await page
      .getByRole("list", { name: "Needs attention" })
      .getByText(`${serving} is down`)
      .waitFor();
  });
});
