import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { GUIDE } from "../../cmd/help/topics.ts";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { isMissing } from "../support/requirements.ts";
import { writeBootTools } from "./harness/boot-tools.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MANUAL, quoted, runSteps, SEQUELS, type Step, stepsOf } from "./harness/manual-page.ts";
import { installBinary } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/**
 * Follows the guide from its first page to its last, in one directory and without root. The
 * colleague, CI and the second machine have homes of their own, and connect over loopback.
 */

const NOBODY = 65_534;
const PAGE_MILLIS = 240_000;
const isRoot = process.getuid?.() === 0;
const sh = isRoot
  ? ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "sh"]
  : ["sh"];

const lab = new Lab();
const { portBase } = await LocalCluster.allocate(lab, "unused");
const mail = await startMailServer();
const messages: string[] = [];
const chat = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: async (request) => new Response(`${messages.push(await request.text())}`),
});

afterAll(async () => {
  await lab.close();
  await Promise.all([mail.stop(), chat.stop(true)]);
});

const blockOf = (page: string, language: string, line = 0): string =>
  readFileSync(`${MANUAL}/${page}.md`, "utf8").split(`\`\`\`${language}\n`)[1]?.split("\n")[line] ??
  "";

/** The empty `MAILTO` keeps the line away from the machine's sendmail. */
const WRITE_CRONTAB = `printf '#!/bin/sh\\necho saved\\n' >~/backup.sh; chmod +x ~/backup.sh
  printf '%s\\n' 'MAILTO=""' ${quoted(blockOf("replace-cron", "text"))} | crontab -`;
const ADD_ALERT = `sed -i '/^      failing:/a\\    ${blockOf("alerts", "yaml", 2)}'`;

/** What the guide leaves to the reader, and what this test has in its place. */
const REPLACEMENTS: readonly (readonly [string | RegExp, string])[] = [
  [/^nl up$/g, `nl up --port-base ${portBase}`],
  ["nl crontab adopt", `${WRITE_CRONTAB}; nl crontab adopt --yes`],
  ["nl schedule edit", `VISUAL=${quoted(ADD_ALERT)} nl schedule edit`],
  ["--nodes 1 --dir", `--nodes 1 --port-base ${portBase} --dir`],
  ["10.0.0.1:7171", `127.0.0.1:${portBase}`],
  ["10.0.0.1", "127.0.0.1"],
  ["127.0.0.1:7191", `127.0.0.1:${portBase + 20}`],
  ["cluster add me@box", `cluster add me@box --listen 127.0.0.1:${portBase + 4}`],
  ["machine: box", `machine: "${hostname()}"\nrequire: {node: box}`],
  ["https://hooks.example.com", chat.url.origin],
  ["https://monitor.example.com", chat.url.origin],
  ["hooks.example.com", chat.url.host],
  ["smtp://mail.example.com", mail.url],
  ["git@example.com:shop.git", lab.path("ann", "shop.git")],
  ["git init", `git init -q --bare ${lab.path("ann", "shop.git")} && git init`],
  ["nl user invite bea --team data", `nl user invite bea --team data >${lab.path("link")}`],
  ["nl worker up", "nl worker up --yes"],
  ["'LINK'", `"$(cat ${lab.path("link")})"`],
  [">../ci-token", `>${lab.path("ci-token")}`],
  ["export NL_ADDR=127", `export NL_TOKEN="$(cat ${lab.path("ci-token")})" NL_ADDR=127`],
];

const SSH = `for command; do :; done; cd ${lab.path("box")}; HOME=$PWD exec sh -c "$command"`;

const homeOf = (user: string): string => lab.path(user || "ann");

function adapted({ user = "", command, expected }: Step): Step {
  const own = REPLACEMENTS.reduce((text, [from, to]) => text.replaceAll(from, to), command);
  if (user === "") return { command: own, expected };
  // Exported variables last from one of the user's commands to the next, as in a terminal.
  const script = `touch .env; . ./.env; ${own}; export -p >.env`;
  return { command: `(cd ${homeOf(user)}; HOME=$PWD sh -ec ${quoted(script)})`, expected };
}

describe.skipIf(isMissing("sandbox", "curl", "git", "sqlite"))("the guide", () => {
  const env = { ...lab.env, HOME: homeOf(""), PATH: `${lab.path("bin")}:/usr/bin:/bin` };

  beforeAll(async () => {
    await installBinary(lab.path("bin", "nl"));
    writeBootTools(lab.path("bin"), lab.path("ann", "crontab"));
    writeFileSync(lab.path("bin", "ssh"), `#!/bin/sh\n${SSH}\n`, { mode: 0o755 });
    for (const user of ["ann", "bea", "ci", "box"]) {
      mkdirSync(homeOf(user));
      if (isRoot) chownSync(homeOf(user), NOBODY, NOBODY);
    }
    const setup = [
      "git config --global user.name ann && git config --global user.email ann@example.com",
    ].map((command) => ({ command, expected: [] }));
    await runSteps(setup, { cwd: homeOf(""), env, sh });
  }, PAGE_MILLIS);

  test.each([...GUIDE.keys(), ...SEQUELS])(
    "%s: every command succeeds and prints what the page shows",
    async (page) => {
      const cwd = page === "getting-started" ? homeOf("") : lab.path("ann", "shop");

      await runSteps(stepsOf(`${MANUAL}/${page}.md`).map(adapted), { cwd, env, sh });
    },
    PAGE_MILLIS,
  );

  test("failures have reached the chat and the mailbox, with the job's output", async () => {
    await until("the chat has the failure", async () => messages.join().includes("akw"));
    await until("the email has arrived", async () =>
      mail.received.some(({ text }) => text?.includes("no connection")),
    );

    expect(mail.received[0]?.recipients).toEqual(["data@example.com"]);
  });

  const inShop = (...commands: readonly string[]): Promise<string> =>
    runSteps(
      commands.map((command) => ({ command, expected: [] })),
      { cwd: lab.path("ann", "shop"), env, sh },
    );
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
