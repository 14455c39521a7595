import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { Lab } from "../tests/cluster/harness/lab.ts";
import { LocalCluster } from "../tests/cluster/harness/local-cluster.ts";
import { Terminal } from "../tests/cluster/harness/terminal.ts";
import { recordTop } from "./screenshots/record-top.ts";
import { terminalSvg } from "./screenshots/terminal-svg.ts";

/**
 * Regenerates the README's recording of `nl top` and picture of the dashboard from a temporary cluster.
 * Requires `tmux` and `chromium` on PATH, and a working process sandbox.
 */

const DIRECTORY = join(import.meta.dir, "screenshots");
const TERMINAL = { columns: 116, rows: 22 };
const VIEWPORT = { width: 1200, height: 1000 };
const HISTORY_DAYS = 7;
const DAY_MILLIS = 86_400_000;
const RECORDING_BYTES_MAX = 1_000_000;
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
  await submit("build-docs", "sleep 14");
  await submit("train-model", "sleep 600");
  await nl(cluster, "schedule", "run", "backup-db");
  await nl(cluster, "flow", "run", "flow.yaml");
  await nl(cluster, "submit", "-f", "array.yaml");
}

/** A backfill gives a schedule real runs for past days. That of Wednesday fails. */
async function createHistory(cluster: LocalCluster): Promise<void> {
  const day = (ago: number) => new Date(Date.now() - ago * DAY_MILLIS).toISOString().slice(0, 10);
  const range = ["--from", day(HISTORY_DAYS), "--to", day(1), "--max-parallel", "2"];
  await nl(cluster, "apply", "-f", "schedules.yaml");
  await cluster.nl(["schedule", "backfill", "sales", ...range, "--wait"]);
}

async function captureDashboard(cluster: LocalCluster, browser: Browser): Promise<void> {
  const page = await browser.newPage({ viewport: VIEWPORT, timezoneId: "UTC" });
  await page.goto(await nl(cluster, "ui"));
  await page.getByRole("link", { name: "Schedules" }).click();
  await page.getByRole("link", { name: "sales", exact: true }).click();
  await page.locator("canvas").first().waitFor();
  await page.getByText(/^error: line 5312/m).waitFor();
  await page.screenshot({ path: join(DIRECTORY, "dashboard.png") });
  await page.close();
}

async function capture(lab: Lab, browser: Browser): Promise<void> {
  const cluster = await LocalCluster.allocate(lab, "dev");
  await nl(cluster, "up", "--port-base", String(cluster.portBase), "--driver", "process");
  await createHistory(cluster);
  await captureDashboard(cluster, browser);

  await submitJobs(cluster);
  const terminal = await Terminal.open(lab, cluster.env, TERMINAL);
  await terminal.type(cluster.shellCommand("top"));
  await terminal.press("Enter");
  await terminal.untilShows(/live via[\s\S]*resize-images/);
  const svg = terminalSvg(await recordTop({ cluster, terminal }, TERMINAL.columns));
  if (Buffer.byteLength(svg) > RECORDING_BYTES_MAX) throw new Error("the recording is too large");
  await Bun.write(join(DIRECTORY, "top.svg"), svg);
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
  process.stdout.write(`Wrote top.svg and dashboard.png to ${DIRECTORY}\n`);
} finally {
  await lab.close();
  await browser.close();
}
