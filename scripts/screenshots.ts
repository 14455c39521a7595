import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { Lab } from "../tests/cluster/harness/lab.ts";
import { LocalCluster } from "../tests/cluster/harness/local-cluster.ts";
import { Terminal } from "../tests/cluster/harness/terminal.ts";
import { terminalHtml } from "./screenshots/terminal-html.ts";

/**
 * Regenerates the README's screenshots of `nl top` and the dashboard from a temporary cluster.
 * Requires `tmux` and `chromium` on PATH, and `bwrap` for the process driver.
 */

const DIRECTORY = join(import.meta.dir, "screenshots");
const TERMINAL = { columns: 120, rows: 21 };
const VIEWPORT = { width: 1200, height: 1060 };
/** The Raft charts show at least one minute, counted from when the page was opened. */
const CHART_MILLIS = 60_000;
const CHROMIUM_FLAGS = [
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-lcd-text",
];

async function nl(cluster: LocalCluster, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.nl(args, { cwd: DIRECTORY });
  if (code !== 0) throw new Error(`nl ${args.join(" ")} failed: ${stderr}`);
  return stdout.trim();
}

async function submitJobs(cluster: LocalCluster): Promise<void> {
  const submit = (name: string, script: string) =>
    nl(cluster, "submit", "--name", name, "--", "sh", "-c", script);
  await nl(cluster, "apply", "-f", "schedules.yaml");
  await submit("build-docs", "sleep 14");
  await submit("integration-tests", "sleep 23; exit 1");
  await submit("train-model", "sleep 600");
  await nl(cluster, "schedule", "run", "backup-db");
  await nl(cluster, "flow", "run", "flow.yaml");
  await nl(cluster, "submit", "-f", "array.yaml");
}

async function captureTop(terminal: Terminal, browser: Browser): Promise<void> {
  const page = await browser.newPage({ deviceScaleFactor: 1.25 });
  await terminal.untilShows(/live via[\s\S]*train-model/);
  await page.setContent(terminalHtml(await terminal.coloredScreen(), TERMINAL.columns));
  await page.locator("pre").screenshot({ path: join(DIRECTORY, "top.png") });
}

async function capture(lab: Lab, browser: Browser): Promise<void> {
  const cluster = await LocalCluster.allocate(lab, "dev");
  await nl(cluster, "up", "--port-base", String(cluster.portBase), "--driver", "process");
  const terminal = await Terminal.open(lab, cluster.env, TERMINAL);
  await terminal.type(cluster.shellCommand("top"));
  await terminal.press("Enter");
  const page = await browser.newPage({ viewport: VIEWPORT, timezoneId: "UTC" });
  await page.goto(await nl(cluster, "ui"));
  await page.getByText("▲ leader").waitFor();

  await Promise.all([submitJobs(cluster), Bun.sleep(CHART_MILLIS)]);

  await page.getByText("train-model").first().waitFor();
  await page.screenshot({ path: join(DIRECTORY, "dashboard.png") });
  await captureTop(terminal, browser);
}

const executablePath = Bun.which("chromium");
if (executablePath === null || Bun.which("tmux") === null) {
  process.stderr.write("screenshots: chromium and tmux must be on PATH\n");
  process.exit(1);
}
const browser = await chromium.launch({ executablePath, args: CHROMIUM_FLAGS });
const lab = new Lab();
try {
  await capture(lab, browser);
  process.stdout.write(`Wrote top.png and dashboard.png to ${DIRECTORY}\n`);
} finally {
  await lab.close();
  await browser.close();
}
