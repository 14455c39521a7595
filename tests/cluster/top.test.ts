import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { Terminal } from "./harness/terminal.ts";
import { until } from "./harness/until.ts";

/** End-to-end tests of `nl top` in an 80×24 terminal, on a real cluster. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
let terminal: Terminal;
let running = "";
let done = "";

afterAll(() => lab.close());

describe.skipIf(isMissing("tmux"))("nl top at 80×24", () => {
  beforeAll(async () => {
    await cluster.up("--driver", "plain");
    done = (await cluster.nl(["submit", "--wait", "--name", "quick", "--", "echo", "hi"])).stdout;
    done = done.trim();
    const script = "echo line of output; sleep 600";
    running = (await cluster.nl(["run", "-d", "--name", "slow", "--", "sh", "-c", script])).stdout;
    running = running.trim();
    terminal = await Terminal.open(lab, { ...cluster.env, PAGER: "cat" });
    await terminal.type(`${cluster.shellCommand("top")}`);
    await terminal.press("Enter");
  });

  test("shows the leader, the members and the jobs", async () => {
    const leader = await cluster.leader();

    // The status, the members and the jobs arrive separately.
    await terminal.untilShows(new RegExp(`▲ leader ${leader}.*live via n\\d`));
    for (const id of cluster.nodeIds) {
      await terminal.untilShows(new RegExp(`${id} .*(leader|follower)`));
    }
    const full = await terminal.untilShows(new RegExp(`${running}.*running`));

    expect(full).toMatch(new RegExp(`${done} quick .*completed`));
    expect(full.split("\n").every((line) => Bun.stringWidth(line) <= 80)).toBe(true);
    expect(await terminal.isAlternate()).toBe(true);
  });

  test("lists the running job first, below bars of measured use", async () => {
    await terminal.untilShows(/[█▀][█▀▄·]* +\d+%/);

    expect(await terminal.screen()).toMatch(new RegExp(`AGE *\\n +${running} slow`));
  });

  test("filters the jobs", async () => {
    await terminal.type("2/");
    await terminal.type("state:running");
    await terminal.press("Enter");

    const screen = await terminal.untilShows(/filter state:running/);

    expect(screen).toContain(running);
    expect(screen).not.toContain(done);
  });

  test("opens a job with its output", async () => {
    await terminal.press("Enter");

    await terminal.untilShows(/^ line of output/m);
    const screen = await terminal.untilShows(/^ 1 +n\d +running/m);

    expect(screen).toContain(running);
  });

  test("shows a short output in the pager until a key is pressed", async () => {
    await terminal.type("v");
    await terminal.untilShows(/^line of output\n[\s\S]*Press Enter/m);

    await terminal.press("Enter");

    await terminal.untilShows(/^ line of output/m);
  });

  test("gives the terminal back while it is stopped, and takes keys again afterwards", async () => {
    await terminal.press("C-z");
    await terminal.untilShows(/Stopped/);
    expect(await terminal.isAlternate()).toBe(false);

    await terminal.type("fg");
    await terminal.press("Enter");
    await terminal.untilShows(/^ line of output/m);
    await terminal.type("t");

    await terminal.untilShows(/\d\d:\d\d:\d\d.* line of output/);
    await terminal.type("t");
  });

  test("confirms before draining, and shows the consequences", async () => {
    await terminal.press("Escape");
    await terminal.untilShows(/ID +NAME/);
    await terminal.press("Escape");
    await terminal.untilShows(new RegExp(done));
    await terminal.type("1");
    await terminal.untilShows(/\[1 Cluster\]/);
    await terminal.type("d");

    const dialog = await terminal.untilShows(/Drain n\d\?/);
    await terminal.type("n");
    const after = await terminal.untilShows(/d drain/);

    expect(dialog).toMatch(/\$ nl drain n\d/);
    expect(dialog).toMatch(/active jobs?, deadline in 1h/);
    expect(dialog).not.toContain("…");
    expect(after).not.toContain("draining");
  });

  test("shows a node's elements, disk, load and log, and an element's spec", async () => {
    await cluster.nl("submit --name part --array 1 --require node=n1 --wait -- true".split(" "));
    await terminal.untilShows(/> n1 /);

    await terminal.press("Enter");
    await terminal.untilShows(/disk +[\d.]+ .iB free\n last hour .*peak[\s\S]* part\/0/);
    await terminal.type("/part");
    await terminal.press("Enter");
    await terminal.untilShows(/filter part[\s\S]*> \w{12} part\/0/);
    await terminal.type("i");
    await terminal.untilShows(/^ name: part/m);
    await terminal.type("qL");

    expect(await terminal.untilShows(/log of n1[\s\S]*info/i)).not.toContain('"level"');
  });

  test("pauses and resumes the cluster, and lists both as events", async () => {
    await terminal.type("7Py");
    await terminal.untilShows(/── .*paused[\s\S]*EVENT.*\n.*paused/i);
    await terminal.type("Py");

    expect(await terminal.untilShows(/EVENT.*\n.*resumed/)).toContain("leader");
    await terminal.type("1");
  });

  test("shows the whole error of a step, and its run as failed until that is continued", async () => {
    const flag = lab.path("repaired");
    const error = `${"connection to the server failed: ".repeat(3)}FATAL: no such role`;
    const dump = { run: `test -e ${flag} || { echo ${error}; exit 1; }` };
    await apply({
      etl: {
        cron: "@daily",
        defaults: { driver: "auto" },
        jobs: { dump, load: { run: "true", after: "dump" } },
      },
    });
    await cluster.nl("schedule run etl --wait".split(" "));
    await Bun.write(flag, "");

    await terminal.type("3");
    await terminal.untilShows(/> etl .* in \d[\d.hms]+ .*failed/);
    await terminal.press("Enter");
    await terminal.untilShows(/a rerun[\s\S]*FATAL: no such role/);
    await terminal.type("a");
    await terminal.untilShows(/Continue the run/);
    await terminal.type("oy");
    await terminal.untilShows(/failed: step load has not run/);
    await terminal.type("2/dump");
    await terminal.press("Enter");
    await terminal.untilShows(/> +\w{12} .*dump .*completed/);
    await terminal.press("Enter");
    await terminal.untilShows(/its run has failed: step load has not run/);
    await terminal.type("3");
    await terminal.untilShows(/> etl /);
    await terminal.press("Enter");
    await terminal.untilShows(/ load .*a rerun/);
    await terminal.type("a");
    await terminal.untilShows(/Continue the run/);
    await terminal.press("Enter");

    await terminal.untilShows(/continuing the run/);
    await terminal.type("3");
    await terminal.untilShows(/> etl .*completed: repaired/);
  });

  test("asks before a resumption starts a paused time, and reports that it does", async () => {
    await cluster.nl("schedule rm etl".split(" "));
    await apply({ late: { every: "5s", paused: true, driver: "auto", run: "true" } });
    const due = Date.now() + 5_000;
    await until("one of its times has passed", async () => Date.now() > due);
    await terminal.untilShows(/> late .*paused/);

    await terminal.type("p");
    await terminal.untilShows(/Resume late\?[\s\S]*paused at its time/);
    await terminal.type("y");

    await terminal.untilShows(/late resumed; [\s\S]*will\s+start\s+late/);
    await cluster.nl("schedule rm late".split(" "));
  });

  test("keeps the cursor on a job that it has cancelled", async () => {
    const [first, second] = [await started("doomed-1"), await started("doomed-2")];
    await terminal.type("2/");
    await terminal.press("C-u");
    await terminal.type("doomed");
    await terminal.press("Enter");
    await terminal.untilShows(new RegExp(`> ${first} .*running.*\\n.*${second} .*running`));

    await terminal.type("xy");

    await terminal.untilShows(new RegExp(`${second} .*running.*\\n > ${first} .*cancelled`));
    await terminal.press("Escape");
    await terminal.untilShows(new RegExp(done));
    await terminal.type("1");
  });

  test("reconnects through another node when the connected one is killed", async () => {
    const attached = /live via (n\d)/.exec(await terminal.screen())?.[1] ?? "";

    await cluster.kill(attached);
    const other = cluster.nodeIds.filter((id) => id !== attached).join("|");
    await terminal.untilShows(new RegExp(`live via (${other})`));
    const submitted = await cluster.nl(["submit", "--name", "after-the-kill", "--", "true"]);
    const screen = await terminal.untilShows(/after-the-kill.*completed/);

    expect(screen).toContain(submitted.stdout.trim());
    await terminal.untilShows(new RegExp(`${attached} .*down`));
  });

  test("suspends for a shell in a job, then resumes", async () => {
    const id = await started("lent");
    await terminal.type("2/lent");
    await terminal.press("Enter");
    await terminal.untilShows(new RegExp(`> ${id} .*running`));
    await terminal.type("s");
    await terminal.untilShows(/^.*[$#] ?$/m);
    await terminal.type("echo of $NL_JOB_ID; exit");
    await terminal.press("Enter");
    await terminal.untilShows(/shell in .* exited/);
    await terminal.type("/");
    await terminal.press("C-u");
    await terminal.press("Enter");

    await terminal.untilShows(/after-the-kill/);
  });

  test("quits with q and restores the terminal", async () => {
    await terminal.type("q");

    const screen = await terminal.untilShows(/^ready>$/m);

    expect(await terminal.isAlternate()).toBe(false);
    expect(screen).not.toContain("live via");
    await terminal.type("echo still $((20 + 3)) here");
    await terminal.press("Enter");
    await terminal.untilShows(/still 23 here$/m);
  });

  test("nl exec opens an interactive shell in the job's sandbox", async () => {
    const id = await started("place");
    await terminal.type(`clear; ${cluster.shellCommand("exec", id)}`);
    await terminal.press("Enter");
    await terminal.untilShows(/^.*[$#] ?$/m);
    // Ctrl-C must go to the program running in the shell.
    await terminal.type("stty size; echo of $NL_JOB_ID; sleep 600");
    await terminal.press("Enter");
    const screen = await terminal.untilShows(new RegExp(`^of ${id}$`, "m"));
    await terminal.press("C-c");
    await terminal.type("exit 5");
    await terminal.press("Enter");
    await terminal.untilShows(/^exit\nready>$/m);
    await terminal.type("echo it was $?");
    await terminal.press("Enter");

    expect(screen).toContain(`24 80\nof ${id}\n`);
    await terminal.untilShows(/^it was 5$/m);
  });
});

async function apply(schedules: object): Promise<void> {
  const path = lab.path("schedules.json");
  await Bun.write(path, JSON.stringify({ schedules }));
  expect(await cluster.nl(["apply", "-f", path, "--yes"])).toMatchObject({ code: 0 });
}

/** Starts a job and waits until it runs on a live node. */
async function started(name: string): Promise<string> {
  const id = (await cluster.nl(["submit", "--name", name, "--", "sleep", "600"])).stdout.trim();
  await until("it runs", async () => {
    const { stdout } = await cluster.nl(["ps", "-q", "--state", "running"]);
    return stdout.includes(id);
  });
  return id;
}
