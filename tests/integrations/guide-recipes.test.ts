import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { MANUAL, quoted, runSteps, shellEnv, stepsOf } from "../cluster/harness/manual-page.ts";
import { Network } from "../cluster/harness/network.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { CronMachine, installPrograms } from "./cron/cron-machine.ts";
import { startPostgres } from "./postgres.ts";

setDefaultTimeout(300_000);

/**
 * The recipes that `tests/cluster/guide.test.ts` cannot follow, because they are in prose or tables,
 * or need other programs. Each is taken from its page.
 */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const env = shellEnv(lab, cluster);

beforeAll(async () => expect(await cluster.up("--nodes", "1")).toMatchObject({ code: 0 }));
afterAll(() => lab.close());

/** The first code block or code span of a page that contains `text`. */
function recipe(page: string, text: string): string {
  const markdown = readFileSync(`${MANUAL}/${page}.md`, "utf8");
  const codes = [...markdown.matchAll(/```\w+\n(.*?)```|`([^`]+)`/gs)];
  const found = codes
    .map(([, block, span]) => block ?? span ?? "")
    .find((one) => one.includes(text));
  if (found === undefined) throw new Error(`${page}.md has no recipe with ${text}`);
  return found.replaceAll(/^\$ /gm, "").replaceAll("\\|", "|").trim();
}

/** Runs a script in a directory of that name, and expects it to print these lines. */
function shell(name: string, command: string, ...expected: readonly string[]): Promise<string> {
  mkdirSync(lab.path(name, "schedules"), { recursive: true });
  return runSteps([{ command, expected }], { cwd: lab.path(name), env, sh: ["bash"] });
}

test("bash completes a command", () =>
  shell(
    "completion",
    `${recipe("getting-started", "nl completion")}
    COMP_WORDS=(nl sched) COMP_CWORD=1
    $(complete -p nl | sed 's/.*-F \\([^ ]*\\).*/\\1/'); echo "\${COMPREPLY[@]}"`,
    "schedule",
  ));

test.skipIf(isMissing("fish"))("fish completes a command", () =>
  shell("completion", `fish -c 'nl completion fish | source; complete -C "nl sched"'`, "schedule"),
);

test.skipIf(isMissing("zsh"))("zsh completes a command", () => {
  // Only a terminal makes zsh complete. After the tab, Ctrl-A and Ctrl-E wrap the line in an echo.
  const script = `zmodload zsh/zpty; zpty typed zsh -f
    zpty -w typed 'bindkey -e; autoload -U compinit; compinit -u; eval "$(nl completion zsh)"'
    zpty -w typed $'nl sched\\t\\C-aecho \\C-e>completed; exit'
    zpty -r typed >/dev/null; cat completed`;
  return shell("completion", `zsh -fc ${quoted(script)}`, "nl schedule");
});

describe.skipIf(isMissing("python", "uv", "make"))("a job in a virtual environment", () => {
  const create = `${toolPath("uv")} venv --quiet --allow-existing --python ${toolPath("python")}
    echo 'import os, sys; print("in", os.path.basename(sys.prefix))' >main.py
    printf 'all:\\n\\t@python main.py\\n' >Makefile`;

  test.each([
    ["named", () => recipe("job-settings", ".venv/bin/python")],
    ["activated", () => ". .venv/bin/activate; nl run --here -- python main.py"],
    ["found by uv", () => `nl run --here -- ${toolPath("uv")} run --offline main.py`],
    ["used by make", () => ". .venv/bin/activate; nl run --here -- make"],
  ])("uses it if it is %s", (_, command) => shell("python", `${create}\n${command()}`, "in .venv"));
});

test.skipIf(isMissing("postgres"))(
  "a dump gets its password, and fails with a wrong one",
  async () => {
    await using postgres = await startPostgres(lab);
    await postgres.query(
      "CREATE ROLE shop LOGIN SUPERUSER PASSWORD 'swordfish'; CREATE TABLE sold ()",
    );
    writeFileSync(lab.path("postgres", "pg_hba.conf"), "local all all scram-sha-256\n");
    postgres.reload();
    const job = {
      here: ".",
      run: "pg_dump | gzip >dump.gz",
      env: { ...postgres.env, PGUSER: "shop" },
      secrets: ["db-password:PGPASSWORD"],
    };

    await shell(
      "dump",
      `echo ${quoted(JSON.stringify(job))} >dump.yaml
    for password in wrong swordfish; do
      printf $password | nl secret set db-password
      nl submit -f dump.yaml --wait && echo "$password: completed" || echo "$password: failed"
    done
    gunzip -c dump.gz`,
      ...["wrong: failed", "swordfish: completed", "CREATE TABLE public.sold ("],
    );
  },
);

test.skipIf(isMissing("jq"))("past runs know the day before, and can be searched", () =>
  shell(
    "days",
    `nl schedule add sales --cron @daily --here -- sh -c ${quoted(`echo ERROR ${recipe("write-schedules", "-1 day")} >&2`)}
    nl schedule backfill sales --from 2026-03-01 --to 2026-03-01 --wait
    ${recipe("repairs", "grep ERROR")} | grep -o 'ERROR.*'
    ${recipe("past-runs", "jq")}`,
    ...["ERROR 2026-02-28", '"2026-03-01T00:00:00.000Z","completed"'],
  ),
);

test.skipIf(isMissing("curl"))("the heartbeat reaches its monitor, or fails", async () => {
  const paths: string[] = [];
  await using monitor = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: ({ url }) =>
      new Response("", { status: paths.push(new URL(url).pathname) > 1 ? 503 : 200 }),
  });
  const add = recipe("alerts", "heartbeat").replace(
    "https://monitor.example.com",
    monitor.url.origin,
  );
  const run = "nl schedule run heartbeat --wait";

  await shell(
    "heartbeat",
    `${add}; ${run}; ${run} || echo failed; nl schedule rm heartbeat`,
    "failed",
  );

  expect(paths).toEqual(["/ping/KEY", "/ping/KEY"]);
});

test("the daily file is loaded only when it has arrived", () => {
  const [save] = stepsOf(`${MANUAL}/incremental.md`).filter(({ command }) =>
    /until test/.test(command),
  );
  return shell(
    "stock",
    `${save?.command.replace("sleep 60", "touch waiting; sleep 1")}
    mkdir out; nl apply -f schedules/stock.yaml
    nl schedule backfill stock --from 2026-03-02 --to 2026-03-02
    until [ -e waiting ]; do sleep 0.1; done
    seq 3 >part; mv part out/stock-2026-03-02.csv
    nl schedule backfill stock --wait; nl logs stock --date 2026-03-02 --name load`,
    "3",
  );
});

test.skipIf(isMissing("root", "ip", "crontab"))(
  "a crontab moves to nl, which survives a reboot and an upgrade, and moves back",
  async () => {
    const own = new Lab();
    await using _ = { [Symbol.asyncDispose]: () => own.close() };
    await installPrograms(own);
    const machine = await (await Network.create(own)).addMachine();
    const box = new CronMachine(own, { hostName: "box", directory: own.path("box"), machine });
    const type = (line: string) => box.type(`PATH=~/.local/bin:$PATH; ${line}`);
    const entry = "15 4 * * * whoami";
    await box.boot();
    await type(`mkdir -p .local/bin; install /usr/local/bin/nl .local/bin
      echo '${entry}' | crontab -; nl up --nodes 1`);

    await type(`${recipe("replace-cron", "crontab adopt")} --yes`);
    await box.powerOff();
    await box.boot();
    await until("nl has started at boot", () => type("nl status"));
    await type(`cp /usr/local/bin/nl .; ${recipe("operations", "install nl")}; nl cluster upgrade`);
    const output = await type("nl schedule run whoami --wait >&2; nl logs whoami");
    await type(recipe("operations", "--no-at-boot"));

    expect(output).toBe("ann");
    expect(await type("crontab -l")).toBe(entry);
    expect(await type("find . -type f | sort | xargs")).toBe("./.local/bin/nl ./nl");
  },
);
