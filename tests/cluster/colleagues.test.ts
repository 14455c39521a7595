import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { type BrowserContext, chromium } from "playwright-core";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { isMissing } from "../support/requirements.ts";
import { type Account, createAccounts } from "./harness/accounts.ts";
import { accessibilityViolations, BROWSER_ARGUMENTS } from "./harness/browser.ts";
import { Lab } from "./harness/lab.ts";
import { HUB_ADDRESS, isIsolated, isolatedCommand, Network } from "./harness/network.ts";
import { installBinary } from "./harness/program.ts";
import { Terminal } from "./harness/terminal.ts";
import { until } from "./harness/until.ts";

/**
 * Colleagues join a cluster of `nl up`, while one job runs throughout. Root only creates their
 * accounts and the network; every command and the browser run as an ordinary user.
 */

const SCHEDULES = `
x-shared: &shared {team: data, here: ..}
schedules:
  deploy: {<<: *shared, cron: "0 0 1 1 *", run: git pull && nl apply -f schedules --prune -y --keep-env}
  sales:
    team: data
    cron: "0 0 * * *"
    paused: true
    alert: {no_success_for: 26h}
    jobs:
      extract: {here: .., run: sh extract.sh, outputs: required}
      report: {after: extract, run: sort extract/rows.csv >report.csv, artifacts: [report.csv]}
`;
const EXTRACT = `test -e ../database || { echo no database >&2; exit 1; }
echo "extracted by $(id -un)"; printf 'pear\\napple\\n' >"$NL_OUTPUTS/rows.csv"`;
const DASHBOARD = `https://${HUB_ADDRESS}:7181`;

const lab = new Lab();
afterAll(() => lab.close());

if (isIsolated) describe("a team's first month", firstMonth);
else {
  const isUnable = isMissing("root", "ip", "git", "curl", "tmux", "chromium", "sandbox");
  test.skipIf(isUnable)(
    "colleagues share the schedules of an ordinary user",
    async () => {
      const command = isolatedCommand(process.execPath, "test", import.meta.path);
      const child = Bun.spawn(command, { stdout: "ignore", stderr: "pipe" });

      const [output, code] = await Promise.all([child.stderr.text(), child.exited]);

      expect(code, output).toBe(0);
      expect(output).toContain("9 pass");
    },
    900_000,
  );
}

/** Requires success, and returns all that was printed. */
async function run(account: Account, script: string): Promise<string> {
  const { code, stdout, stderr } = await account.shell(script);
  expect(code, `${script}\n${stdout}${stderr}`).toBe(0);
  return stdout + stderr;
}

/** It accepts the cluster's certificate, as a user does at the browser's warning. */
function openBrowser({ prefix, home, env }: Account): Promise<BrowserContext> {
  const executablePath = lab.path("bin", "browser");
  const script = `#!/bin/sh\nexec ${prefix.join(" ")} ${Bun.which("chromium")} "$@"\n`;
  writeFileSync(executablePath, script, { mode: 0o755 });
  const options = { executablePath, env, args: BROWSER_ARGUMENTS, ignoreHTTPSErrors: true };
  return chromium.launchPersistentContext(home, options);
}

function firstMonth(): void {
  const { ann, bea, cy, ci } = createAccounts(lab, ["ann", "bea", "cy", "ci"]);
  const chat: string[] = [];
  const links: string[] = [];
  let mail: Awaited<ReturnType<typeof startMailServer>>;
  let hook: Bun.Server<undefined>;
  let browser: BrowserContext;

  beforeAll(async () => {
    await Network.create(lab);
    await installBinary(lab.path("bin", "nl"));
    mail = await startMailServer({ disabledCommands: ["STARTTLS"] });
    hook = Bun.serve({
      hostname: HUB_ADDRESS,
      port: 0,
      fetch: async (request) => new Response(`${chat.push(await request.text())}`),
    });
    await run(ann, "nl up --nodes 1 --driver process");
    await run(
      ann,
      "nl submit --here --name long -- sh -c 'echo started >>starts; exec sleep 3600'",
    );
    await until("the long job runs", () => readFileSync(`${ann.home}/starts`, "utf8") !== "");
  });

  afterAll(async () => {
    await Promise.all([browser?.close(), mail.stop(), hook.stop()]);
  });

  test("mail, chat and an address are set without nl down", async () => {
    const variables = `NL_NOTIFY_SMTP=${mail.url} NL_NOTIFY_FROM=nl@example.com NL_NOTIFY_DOMAIN=example.com`;

    await run(ann, `${variables} nl up --listen ${HUB_ADDRESS}`);
    const restarted = await run(ann, `NL_NOTIFY_HOST=${hook.url.host} nl up`);
    await run(ann, `printf %s ${hook.url}chat >url.txt; nl secret set chat-url url.txt`);
    await run(ann, "nl notify default secret:chat-url mailto:data@example.com");

    expect(restarted).toContain("restarted n1; 1 job keeps running");
  });

  test("CI deploys the schedules without an administrator's certificate", async () => {
    await run(
      ann,
      `git init -q --bare origin; git clone -q origin work; cd work; mkdir schedules
      cat >schedules/all.yaml <<'END'${SCHEDULES}END
      cat >extract.sh <<'END'\n${EXTRACT}\nEND
      git add .; git -c user.name=ann -c user.email=ann@example.com commit -qm first; git push -q -u origin HEAD`,
    );
    await run(
      ann,
      "nl certs issue --user ci --role submitter --out ci; nl team set data --members ci",
    );
    await Bun.$`cp -r ${ann.home}/ci/. ${ci.home} && chown -R ci ${ci.home}`;
    const asCi = `nl --addr ${HUB_ADDRESS}:7171 --ca-cert ca.pem --cert client.pem --key client-key.pem`;

    const applied = await run(ann, "cd work; nl apply -f schedules");
    const deployed = await run(ci, `${asCi} schedule run deploy --wait`);

    expect(applied).toContain("team data can read the variables");
    expect(deployed).toContain("completed");
  });

  test("a colleague joins with a terminal, and another with only a browser", async () => {
    for (const words of ["bea --team data", "cy --team data --role viewer"]) {
      links.push((await ann.shell(`nl user invite ${words}`)).stdout.trim());
    }
    const [forBea = "", forCy = ""] = links;
    browser = await openBrowser(cy);
    const [preview, page] = [await browser.newPage(), await browser.newPage()];

    const joined = await run(bea, `nl login '${forBea}'`);
    await preview.goto(forCy);
    await preview.getByRole("button", { name: "Sign in as cy" }).waitFor();
    const violations = await accessibilityViolations(preview, "Invitation");
    await page.goto(forCy);
    await page.getByRole("button", { name: "Sign in as cy" }).click();
    await page.getByRole("link", { name: "sales" }).first().waitFor();
    await preview.getByRole("button", { name: "Sign in as cy" }).click();
    await preview.getByText("already been used").waitFor();

    expect(forBea).toStartWith(`${DASHBOARD}/#invite=`);
    expect(joined).toContain("bea (submitter), team data");
    expect(violations).toEqual([]);
    expect((await ci.shell(`nl login '${forBea}'`)).stderr).toContain("already been used");
    expect(await run(ann, "nl team ls")).toMatch(/bea.*ci.*cy/);
  });

  test("the link in a failure mail opens the output for a viewer", async () => {
    await ann.shell("nl schedule backfill sales --from yesterday --to yesterday --wait");
    const link = await until(
      "the failure is mailed",
      () =>
        /https:\S+\/(jobs|flows)\/\w+/.exec(mail.received.map(({ text }) => text).join())?.[0] ??
        null,
    );
    const page = await browser.newPage();

    await page.goto(link);

    await page.locator(".lines").getByText("no database").waitFor();
    expect(await page.getByRole("button", { name: /Rerun|Retry/ }).count()).toBe(0);
    await until("the chat has the failure", () => chat.join().includes("sales"));
  });

  test("a colleague repairs a day and backfills a week, as the owner", async () => {
    await run(ann, "touch database");

    const repaired = await run(bea, "nl rerun sales --date yesterday --failed --wait");
    await run(bea, "nl schedule backfill sales --from 7d --to yesterday --wait");

    expect(repaired).toContain("runs as ann");
    expect(
      (await run(bea, "nl schedule history sales")).match(/completed|repaired/g)?.length,
    ).toBeGreaterThan(5);
    expect(await run(bea, "nl logs sales --date yesterday")).toContain("extracted by ann");
    expect(await run(ann, "nl audit tail -n 100")).toMatch(/bea as ann +submit/);
    expect((await bea.shell("nl logs long")).stderr).toContain("permission denied");
  });

  test("a viewer's token gets the latest report at a fixed URL", async () => {
    const token = (
      await ann.shell("nl token create --user cy --role viewer --ttl 90d")
    ).stdout.trim();
    await Bun.$`install -m 644 ${ci.home}/ca.pem ${lab.path("ca.pem")}`;
    const url = `${DASHBOARD}/v1/jobs/sales/artifacts/report.csv?date=last&step=report`;

    const report = await run(
      cy,
      `curl -sS --cacert ${lab.path("ca.pem")} -H "Authorization: Bearer ${token}" '${url}'`,
    );

    expect(report).toBe("apple\npear\n");
  });

  test("a colleague pauses in nl top, and resumes and reruns in the dashboard", async () => {
    const terminal = await Terminal.open(lab, bea.env, { columns: 120, rows: 30 });
    const isPaused = async () =>
      JSON.parse((await bea.shell("nl schedule get deploy -o json")).stdout).paused;
    const signIn = /https:\S+/.exec(await run(bea, "nl ui"))?.[0] ?? "";
    const page = await browser.newPage();

    await terminal.type(`${bea.prefix.join(" ")} nl top\n`);
    await terminal.untilShows(/n1/);
    await terminal.type("3");
    // The header names the next run before the list has loaded.
    await terminal.untilShows(/LAST RUNS.*deploy.*p pause/s);
    await terminal.type("p");
    await until("nl top has paused the schedule", isPaused);
    await page.goto(signIn);
    await page.goto(`${DASHBOARD}/schedules/deploy`);
    await page.getByRole("button", { name: "Resume deploy" }).click();
    await page.getByRole("button", { name: "Pause deploy" }).waitFor();
    await page.goto(`${DASHBOARD}/flows/sales`);
    await page.getByRole("button", { name: "Rerun", exact: true }).click();

    await until(
      "the dashboard has rerun the flow",
      async () =>
        (await run(ann, "nl audit tail -n 100")).match(/bea as ann +submit/g)?.length === 2,
    );
  });

  test("the dashboard offers a colleague the way to repeat a run with its own parameters", async () => {
    const file = `schedules: {trial: {team: data, cron: "0 0 1 1 *", parameters: [{name: w, default: a}],
      jobs: {one: {run: "true"}, two: {run: "true"}}}}`;
    await run(ann, `echo '${file}' | nl apply -f -; nl schedule run trial -p w=b --wait`);
    const page = await browser.newPage();
    await page.goto(`${DASHBOARD}/flows/trial`);
    await page.getByRole("button", { name: "Rerun", exact: true }).click();

    await page.getByRole("button", { name: "Present definition" }).click();

    await until("the dashboard has rerun the flow", async () =>
      /bea as ann +submit flow trial/.test(await run(ann, "nl audit tail -n 100")),
    );
    expect(await run(ann, "nl flow wait trial && echo completed")).toContain("completed");
  });

  test("the long job never stopped, and no file of the cluster has an invitation", async () => {
    const signatures = links.map((link) => `-e ${link.slice(-40)}`).join(" ");
    await run(ann, "nl snapshot save state.snap --no-secrets");

    const found = await ann.shell(`grep -rlaF ${signatures} .`);

    expect(found).toMatchObject({ code: 1, stdout: "" });
    expect(await run(ann, "nl ps")).toMatch(/long.*running|running.*long/);
    expect(readFileSync(`${ann.home}/starts`, "utf8")).toBe("started\n");
  });
}
