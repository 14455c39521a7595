import { describe, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { nextInstants } from "../../engine/schedules/calendar/instants.ts";
import { readDesiredFiles } from "../apply/desired-set.ts";
import type { Args } from "../cli/args.ts";
import type { World } from "../cli/world.ts";
import { readCrontab } from "./crontab/read-crontab.ts";
import { scheduleImport } from "./schedule-import.ts";

type Flags = Readonly<Record<string, string | boolean | readonly string[]>>;

const argsWith = (flags: Flags): Args => ({ ...flags, positionals: ["-"], jobCommand: [] });

/** Runs the command with a crontab on standard input. */
async function imported(crontab: string, flags: Flags = {}, env: World["env"] = {}) {
  const printed: Record<"out" | "err", string[]> = { out: [], err: [] };
  const world = {
    env,
    readInput: async () => crontab,
    out: (text: string) => void printed.out.push(text),
    err: (text: string) => void printed.err.push(text),
  } as unknown as World;
  const code = await scheduleImport.start(argsWith(flags), world);
  return { code, out: printed.out.join(""), err: printed.err.join("") };
}

async function importSchedules(crontab: string, flags: Flags = {}) {
  const { out } = await imported(crontab, { output: "json", ...flags });
  const { schedules } = JSON.parse(out) as { readonly schedules: Readonly<Record<string, object>> };
  return schedules;
}

/** The schedules that `nl apply` reads from a file. */
async function appliedNames(file: string): Promise<readonly string[]> {
  const world = { readInput: async () => file, err: () => {}, env: {} } as unknown as World;
  const { sections } = await readDesiredFiles({ args: argsWith({}), world });
  return [...sections.values()].flatMap((named) => [...named.values()].map(({ name }) => name));
}

const sh = (line: string) => ["/bin/sh", "-c", line];

/** Lines as they appear in user crontabs. */
const LINES = String.raw`
15 2 * * * /usr/local/bin/backup.sh --full > /var/log/backup.log 2>&1
15 14 * * 1-5 /usr/local/bin/backup.sh --incremental
*/5 * * * * cd /srv/app && php artisan schedule:run >> /dev/null 2>&1
0 4 * * sun pg_dump -U shop shop | gzip > "/srv/dumps/shop-$(date +\%F).sql.gz"
30 3 1 * * flock -n /tmp/report.lock python3 /srv/report.py --month; echo "done: $?"
@daily curl -fsS --retry 3 https://hc.example.com/ping/1 > /dev/null
@hourly curl -fsS --retry 3 https://hc.example.com/ping/2 > /dev/null
0 9 * * mon mail -s "Weekly" team@example.com%Good morning,%%100\% fine.
0 0 1 jan,jul * find /tmp -name '*.log' -mtime +30 -exec rm {} \;
*/10 8-18 * * MON-FRI nice -n 10 ionice -c3 rsync -a --delete /home/ ann@b:/backup/home/
5 4 * * 7 docker exec -t db sh -c 'pg_dumpall | gzip' > /srv/all.gz
0 */6 * * * make -C /srv/site build test
0	3	*	*	*	TZ=Asia/Tokyo /opt/jobs/nightly # as long as it takes
0 3 * * * /opt/jobs/{a,b}: [x] & wait
0 */12 * * * test -x /usr/bin/certbot -a \! -d /run/systemd/system && perl -e 'sleep int(rand(43200))' && certbot -q renew
25 6 * * * test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; }
5-55/10 * * * * command -v debian-sa1 > /dev/null 2>&1 && debian-sa1 1 1
57 0 * * 0 if [ -x /usr/share/mdadm/checkarray ] && [ $(date +\%d) -le 7 ]; then /usr/share/mdadm/checkarray --cron --all; fi
0 1 * * * sudo -u www-data php -f /var/www/nextcloud/cron.php
0 1 * * * sudo -u www-data php -f /var/www/nextcloud/cron.php
`;

test("the output is a file for nl apply, with each schedule named after its command", async () => {
  const { code, out, err } = await imported(LINES);

  expect(code).toBe(0);
  expect(err.split("\n")).toEqual([
    expect.stringMatching(/line 2: nl logs .* any similar line redirect/),
    "these jobs run in a sandbox; to run them as cron does, add --here",
    "",
  ]);
  expect(await appliedNames(out)).toEqual([
    ...["backup", "backup-incremental", "artisan-schedule-run", "pg_dump", "report", "curl"],
    ...["curl-retry", "mail", "find", "rsync", "docker-exec", "make", "nightly", "a-b", "certbot"],
    ...["cron.daily", "debian-sa1", "checkarray", "cron", "cron-2"],
  ]);
});

describe("an entry keeps its cron semantics:", () => {
  test.each<[string, string, object]>([
    [
      "a command as it stands",
      "1 2 3 4 * a && b | c",
      { cron: "1 2 3 4 *", command: sh("a && b | c") },
    ],
    [
      "what follows a failure runs",
      "@daily cd /srv; make",
      { cron: "@daily", command: ["/bin/sh", "-c", "cd /srv; make"] },
    ],
    [
      "a percent sign begins the input, and ends its lines",
      "@daily mail ann%Hello%%100\\% fine",
      { cron: "@daily", command: sh("mail ann"), stdin: "Hello\n\n100% fine\n" },
    ],
    [
      "variables hold from their line on",
      "A = 'x y'\nPATH=/opt/bin:/bin\nSHELL=/bin/bash\n@daily a",
      {
        cron: "@daily",
        env: { A: "x y", PATH: "/opt/bin:/bin", SHELL: "/bin/bash" },
        command: ["/bin/bash", "-c", "a"],
      },
    ],
    [
      "directories that each job looks in are left to its image",
      "PATH=/usr/local/sbin:/usr/local/bin:/sbin:/bin\n@daily a",
      { cron: "@daily", command: sh("a") },
    ],
    [
      "what it leaves in the background runs to its end",
      "@daily nohup a >/dev/null 2>&1 &",
      { cron: "@daily", command: sh("nohup a >/dev/null 2>&1") },
    ],
    [
      "its shell is found whatever PATH says",
      "PATH=$PATH:/opt/bin\n@daily /srv/a",
      {
        cron: "@daily",
        env: { PATH: "$PATH:/opt/bin" },
        accept: ["unexpanded-text"],
        command: ["/bin/sh", "-c", "/srv/a"],
      },
    ],
  ])("%s", async (_, crontab, expected) => {
    const [fields] = Object.values(await importSchedules(`CRON_TZ=UTC\n${crontab}`));

    expect(fields).toEqual({ ...expected, timezone: "UTC", driver: "process" });
  });

  test("the time zone is this machine's, or that of a preceding CRON_TZ", async () => {
    const { a, b } = await importSchedules("@daily a\nCRON_TZ=Asia/Tokyo\n@daily b");

    expect(a).not.toHaveProperty("timezone", "Asia/Tokyo");
    expect(b).toHaveProperty("timezone", "Asia/Tokyo");
  });

  test("the shell's TZ does not move an entry, because cron does not see it", async () => {
    const env = { TZ: "Pacific/Fiji" };

    const moved = await imported("@daily a", {}, env);
    const named = await imported("@daily a", { set: ["timezone=Asia/Tokyo"] }, env);

    expect(moved.out).toBe((await imported("@daily a")).out);
    expect(moved.err).toContain("cron does not see your shell's TZ=Pacific/Fiji");
    expect(named.err).not.toContain("Fiji");
  });

  test.each([
    ["0 0 13 * fri", "either of two days", ["08", "13", "15"]],
    ["0 0 */2 * 1", "both, where one begins with a star", ["11", "25"]],
    ["0 0 1-7 * */7", "both, where one begins with a star", ["03"]],
    ["0 0 * * 6-7", "Sunday is 7, too", ["02", "03", "09"]],
  ])("%s: %s", async (when, _, days) => {
    const { a } = await importSchedules(`${when} a`);
    const { cron } = a as { readonly cron: string };

    const start = Date.parse("2027-01-01T00:00Z") as UnixMillis;
    const timing = { when: { kind: "cron", cron }, timezone: "UTC", startsAt: start } as const;
    const next = nextInstants(timing, start, days.length);

    expect(next.map((at) => new Date(at).toISOString().slice(8, 10))).toEqual(days);
  });
});

test.each([
  "(sleep 0.05; echo late >late) &>/dev/null",
  "(sleep 0.05; echo late >late) >/dev/null 2>&1 & # a comment",
  "(sleep 0.05; echo late >late) >/dev/null 2>&1 & true &",
])("the job of %j ends after its background commands", async (line) => {
  const cwd = mkdtempSync(join(tmpdir(), "nl-crontab-"));
  const [fields] = Object.values(await importSchedules(`@daily ${line}`));
  const { command } = fields as { command: string[] };

  await Bun.spawn(command, { cwd, stdout: "ignore" }).exited;
  const files = readdirSync(cwd);
  rmSync(cwd, { recursive: true });

  expect(files).toEqual(["late"]);
});

test("a system crontab has a user column, and the user is noted", async () => {
  const { out } = await imported("17 * * * * root cd / && run-parts /etc/cron.hourly");

  expect(out).toContain("  # ran as root\n  cron.hourly:\n");
  expect(out).toContain('"-c", "cd / && run-parts /etc/cron.hourly"]\n');
  expect(await importSchedules("@daily root a.C\n@daily ./b.sh c")).toHaveProperty("b-c");
  expect(await importSchedules("@daily ann date", { system: true })).toHaveProperty("date");
  expect(await importSchedules("@daily root a.C", { system: false })).toHaveProperty("root");
});

test("an unsupported line is reported and commented out; the rest is converted", async () => {
  const lines = ["# dumps", "MAILTO=ann", "@reboot a", "0 25 * * * b", "0 0 * * * * c", "@daily d"];

  const { code, out, err } = await imported(lines.join("\n"));

  expect(code).toBe(8);
  expect(err.split("\n")).toEqual([
    expect.stringContaining("line 2: MAILTO=ann is ignored: nl does not send mail"),
    "standard input, line 3: @reboot applies to a single machine: keep this line in its crontab",
    expect.stringMatching(/^standard input, line 4: cron: "25" is not a valid hour/),
    "standard input, line 5: has more than five fields before its command",
    expect.stringContaining("add --here"),
    "",
  ]);
  expect(out).toContain("  # dumps\n  # standard input, line 2: MAILTO=ann is ignored");
  expect(out).toContain("  # left out: @reboot a\n");
  expect(out).toMatch(
    /\n {2}d:\n {4}cron: "@daily"\n(?: {4}.*\n)* {4}command: .*"d"\]\n {4}driver: process\n$/,
  );
  expect((await imported("@reboot a")).code).toBe(1);
});

test("--set applies to every schedule and is validated first", async () => {
  const schedules = await importSchedules("CRON_TZ=UTC\n@daily a\n@daily b", {
    set: ["network=bridge"],
  });

  expect(Object.values(schedules)).toEqual([
    { cron: "@daily", timezone: "UTC", command: sh("a"), driver: "process", network: "bridge" },
    { cron: "@daily", timezone: "UTC", command: sh("b"), driver: "process", network: "bridge" },
  ]);
  await expect(imported("@daily a", { set: ["network=wide"] })).rejects.toThrow("network");
});

test("--set accepts a directory for nl apply to upload", async () => {
  const { a } = await importSchedules("CRON_TZ=UTC\n@daily a", { set: ["upload=src"] });

  expect(a).toEqual({
    cron: "@daily",
    timezone: "UTC",
    command: sh("a"),
    driver: "process",
    upload: "src",
  });
});

const LEGEND = "# *  *  *  *  * user-name  command\n";

test.each([
  [`${LEGEND}@daily backuptool sync --all`, "backuptool sync --all", '"backuptool" is a program'],
  [`${LEGEND}@daily python3 /srv/a.py`, "python3 /srv/a.py", '"python3" is a program'],
  [`${LEGEND}@daily deploy /srv/a`, "/srv/a", '"deploy" is a user'],
  ["@daily root make", "make", '"root" is a user'],
  ["@daily www-data php cron.php", "php cron.php", '"www-data" is a user'],
  ["@daily deploy /srv/a", "deploy /srv/a", '"deploy" is a program'],
  ["@daily root make\n@daily /srv/b", "root make", '"root" is a program'],
  ["@daily deploy nightly --all", "deploy nightly --all", '"deploy" is a program'],
  ["@daily deploy (cd /a && b)", "deploy (cd /a && b)", '"deploy" is a program'],
  ["@daily sync /usr/local/bin/a", "sync /usr/local/bin/a", '"sync" is a program'],
  ["@daily ~/bin/a", "~/bin/a", "line 1: uses the home directory"],
  ["@daily ./a.sh", "./a.sh", "line 1: uses the home directory"],
  ["@daily date +%F", "date +", "the command ends at the first %"],
  ["@daily curl localhost/a%20b", "curl localhost/a", "the command ends at the first %"],
  ["@daily df | grep 90%", "df | grep 90", "the command ends at the first %"],
  ["TZ=Pacific/Fiji\n@daily a", "a", "set CRON_TZ"],
])("%j runs %j and warns: %s", async (crontab, run, warning) => {
  const { code, err } = await imported(crontab);

  expect(Object.values(await importSchedules(crontab))[0]).toMatchObject({ command: sh(run) });
  expect(err).toContain(warning);
  expect(code).toBe(0);
});

test.each<[string, Flags, string]>([
  ["0 30 2 * * 1-5 a", {}, "more than five fields"],
  ["0 0 12 * * ? a", {}, "more than five fields"],
  ["0 0 12 * * MON-FRI a", {}, "more than five fields"],
  ["@daily /srv/a --all", { system: true }, "has no user"],
  ["@daily -x a", {}, "unknown option"],
])("%j is rejected", async (crontab, flags, message) => {
  expect(await imported(crontab, flags)).toMatchObject({
    code: 1,
    err: expect.stringContaining(message),
  });
});

test("cronie's -n is not part of the command", async () => {
  expect(await importSchedules("@daily -n 7z a b")).toMatchObject({
    "7z-a-b": { command: sh("7z a b") },
  });
});

test.each([
  ["php_clean-up", "entry"],
  ["purge.disabled", "warning"],
  ["purge~", "warning"],
])("/etc/cron.d/%s yields: %s", (name, kind) => {
  const crontab = { text: "@daily root a", hasUsers: null, timezone: "UTC" };

  const items = readCrontab({ ...crontab, file: `/etc/cron.d/${name}` });

  expect<unknown>(items.at(-1)?.kind).toBe(kind);
});

test("a crontab without entries is reported", async () => {
  expect(await imported("")).toMatchObject({
    code: 0,
    err: "standard input: has no cron entries\n",
  });
});

test("the line that starts nl at boot is neither converted nor an error", async () => {
  const { code, out } = await imported("@reboot /opt/nl up # added by nl up --at-boot\n@daily d");

  expect(code).toBe(0);
  expect(out).toContain("# stays in the crontab: @reboot /opt/nl up");
});

test("a crontab that is too large for one document becomes several", async () => {
  const variables = Array.from({ length: 200 }, (_, at) => `V${at}=${"v".repeat(30)}\n`).join("");
  const { out } = await imported(`${variables}${"@daily a\n".repeat(40)}# The end\n`);

  expect(out).toContain("\n---\nschedules:\n");
  expect(await appliedNames(out)).toHaveLength(40);
});
