import { expect, test } from "bun:test";
import type { OverviewRecord } from "../../../engine/records/overview-record.ts";
import { until } from "../harness/until.ts";
import { button, LAPTOP, nl, PHONE, page, visit } from "./morning.ts";

const HAS_COLOUR_OF_LEGEND = `{
  const canvas = document.querySelector("figure canvas");
  const wanted = getComputedStyle(document.querySelector("figure .tone-ok")).color;
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
  data.some((_, at) => at % 4 === 0 && \`rgb(\${data.subarray(at, at + 3).join(", ")})\` === wanted);
}`;

/** Charts, filters, addresses and keys. */
export function testNavigation(): void {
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

  test.each(["2024-01-01", "01-01 01:00"])(
    "the filter of jobs finds the run of %s",
    async (date) => {
      await visit(`/jobs?q=zz-half ${date}`);
      const headings = page.getByRole("region", { name: "Jobs", exact: true }).locator("tr.run");
      await headings.first().waitFor();

      expect(await headings.count()).toBe(date.startsWith("2024") ? 1 : 2);
      expect(await headings.allTextContents()).toContainEqual(
        expect.stringContaining("2024-01-01"),
      );
    },
  );

  test("a deleted job leaves its open page", async () => {
    const id = (await nl("submit -q --name zz-deleted --wait -- true")).trim();
    await visit(`/jobs/${id}`);
    await button("Rerun").waitFor();

    await nl(`rm ${id} --yes`);

    await button("Rerun").waitFor({ state: "detached" });
    expect(await page.getByRole("main").textContent()).toMatch(/deleted|expired|not found/);
  });

  test.each(["light", "dark"] as const)(
    "a curve has the colour of its legend in the %s scheme",
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await visit("/");
      await page.locator("figure canvas").first().waitFor();

      await until("the curve is drawn", () => page.evaluate<boolean>(HAS_COLOUR_OF_LEGEND));
    },
  );
}
