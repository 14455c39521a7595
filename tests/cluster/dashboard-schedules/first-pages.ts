import { expect, test } from "bun:test";
import { accessibilityViolations } from "../harness/browser.ts";
import { LAPTOP, nl, PHONE, PROBLEMS, page, visit, ZONE } from "./morning.ts";

const statusRows = (status: string): Promise<readonly string[]> =>
  page
    .getByRole("row")
    .filter({ has: page.getByRole("link", { name: status, exact: true }) })
    .getByRole("rowheader")
    .allTextContents();

/** These change nothing, and expect the cluster as the night has left it. */
export function testFirstPages(): void {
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
}
