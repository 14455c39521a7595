import { expect, test } from "bun:test";
import type { Request } from "playwright-core";
import { accessibilityViolations } from "../harness/browser.ts";
import { apply, button, cluster, inHours, lab, nl, PROBLEMS, page, visit } from "./morning.ts";

/** Reruns and cancellations of steps, flows and arrays. */
export function testReruns(): void {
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

  test("Rerun on an old failure waits for its rerun, and asks once that has completed", async () => {
    const [fixed, done] = [lab.path("fixed"), lab.path("done")];
    const run = `test -e ${fixed}; until test -e ${done}; do sleep 0.1; done`;
    const failed = await nl("submit -f -", JSON.stringify({ name: "zz-twice", run }));
    await cluster.nl(["wait", failed]);
    await Bun.write(fixed, "");
    const [first] = (await nl(`rerun ${failed}`)).split(" ");
    await visit(`/jobs/${failed}`);

    await button("Rerun").click();
    await page.getByText(`its rerun ${first} has not finished`).waitFor();
    await Bun.write(done, "");
    await nl(`wait ${first}`);
    await button("Rerun").click();
    await page.getByRole("dialog").getByText(`its rerun ${first} has completed`).waitFor();
    expect(await nl("inspect -q zz-twice")).toBe(first ?? "");
    await button("Run it again").click();

    await page.getByText(/^Submitted \w+$/).waitFor();
  });
}
