import { expect, test } from "bun:test";
import { until } from "../harness/until.ts";
import { apply, button, cluster, inHours, nl, page, visit } from "./morning.ts";

/** What a schedule's page explains and changes. It needs the runs of `testReruns`. */
export function testSchedulePage(): void {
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
}
