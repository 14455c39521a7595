import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { GUIDE } from "../../cmd/help/topics.ts";
import { isMissing } from "../support/requirements.ts";
import { GUIDE_NEEDS, GuideReader, PAGE_MILLIS } from "./harness/guide-reader.ts";
import { Lab } from "./harness/lab.ts";
import { MANUAL, SEQUELS, stepsOf } from "./harness/manual-page.ts";
import { until } from "./harness/until.ts";

/** Follows the guide from its first page to its last, and then tries what its text promises. */

const blockOf = (page: string, language: string, line = 0): string =>
  readFileSync(`${MANUAL}/${page}.md`, "utf8").split(`\`\`\`${language}\n`)[1]?.split("\n")[line] ??
  "";

const lab = new Lab();
const reader = await GuideReader.create(lab, {
  crontabLine: blockOf("replace-cron", "text"),
  editor: `sed -i '/^      failing:/a\\    ${blockOf("alerts", "yaml", 2)}'`,
});
const { mail, messages } = reader;

afterAll(async () => {
  await lab.close();
  await reader.close();
});

describe.skipIf(isMissing(...GUIDE_NEEDS))("the guide", () => {
  beforeAll(() => reader.install(), PAGE_MILLIS);

  test.each([...GUIDE.keys(), ...SEQUELS])(
    "%s: every command succeeds and prints what the page shows",
    (page) => reader.follow(page, stepsOf(`${MANUAL}/${page}.md`)),
    PAGE_MILLIS,
  );

  test("failures have reached the chat and the mailbox, with the job's output", async () => {
    await until("the chat has the failure", async () => messages.join().includes("akw"));
    await until("the email has arrived", async () =>
      mail.received.some(({ text }) => text?.includes("no connection")),
    );

    expect(mail.received[0]?.recipients).toEqual(["data@example.com"]);
  });

  const inShop = (...commands: readonly string[]): Promise<string> => reader.inShop(commands);
  const runFails = (name: string): string =>
    `nl schedule run ${name} --wait || true; nl schedule history ${name} --limit 1 | grep -w failed`;

  test.each([
    ["inbox", "its directory is missing", "mv inbox inbox.away"],
    [
      "orders",
      "its ids were reset",
      "sqlite3 shop.db 'DELETE FROM orders; DELETE FROM sqlite_sequence'",
    ],
    ["orders", "its database is missing", "rm shop.db"],
  ])("the schedule %s fails if %s", (name, _, damage) => inShop(damage, runFails(name)));

  test("the hint after a failed run of one job is a command that repeats it", async () => {
    const output = await inShop("nl schedule run orders --wait || true");
    const [repeat = ""] = /rerun orders --date [^(\n]+/.exec(output) ?? [];

    expect(output).toMatch(/to repeat it: \S*nl rerun /);
    await inShop(`nl ${repeat}`);
  });

  test("nl logs explains that the restore has lost the output of earlier runs", () =>
    inShop("nl logs sales --date 2026-03-02 --name report 2>&1 | grep 'backup holds no output'"));

  test("no example maps over files that are missing, and succeeds", async () => {
    const maps = [`${MANUAL}/many-files.md`, `${MANUAL}/../../README.md`]
      .flatMap(stepsOf)
      .filter(({ command }) => command.includes("nl map") && command.includes("*.csv"));

    await inShop(
      "rm -rf data *.csv",
      ...maps.map(({ command }) => `if ${command}; then exit 1; fi`),
    );

    expect(maps.length).toBeGreaterThan(2);
  });

  test("the schedule deploy does not take a virtual environment from another", async () => {
    await inShop(
      "PATH=$PWD/.venv/bin:$PATH nl apply -f schedules/stock.yaml --renew-env",
      "nl schedule run deploy --wait",
      "nl schedule export stock | grep .venv/bin",
    );
  });

  test("the adopted line has run, and has the alert that was added in the editor", () =>
    inShop(
      "nl schedule export backup | grep no_success_for",
      "nl schedule history backup | grep completed",
    ));

  test("the cluster starts at boot", () => {
    expect(readFileSync(lab.path("ann", "crontab"), "utf8")).toMatch(/^@reboot .*nl/m);
  });
});
