import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { runNl } from "../cluster/harness/run-nl.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { isMissing, toolPath } from "../support/requirements.ts";

setDefaultTimeout(600_000);

/** Debian's cron is the oracle for `nl schedule import --here`, on generated machines and crontabs. */

const SEEDS = [1, 2, 3];
const ENTRIES = 8;
const ZONES = ["Etc/UTC", "Asia/Tokyo", "America/New_York", "Asia/Kathmandu"];
/** Monday in some of these zones, and Sunday in the others. */
const MINUTE = "2026-03-01T23:40:00Z";
/** A job also has these. */
const ADDED_BY_NL = /^(?:NL_\w+|USER|TMPDIR|PYTHONUNBUFFERED|TRACEPARENT|SHLVL|_)=/;

const MACHINE_VARIABLES = [
  ...['PATH="/usr/local/bin:/usr/bin:/bin:/snap/bin"', "export EDITOR=ed", "A=$HOME/a", "B='b c'"],
  ...["C=c # comment", "# D=d", 'E="e"x', "LANG=C", "TZ=Europe/Paris", "  F=f", "SHELL=/bin/false"],
];
const ESCAPES = ["\\%", "\\\\;", "\\.", "\\\\\\%", "\\\\\\\\"];
const LOCALES = ["LANG=C.UTF-8", 'LC_TIME="POSIX"', "#LANGUAGE=en"];
const crontabVariables = (home: string): readonly string[] => [
  ...["SHELL=/bin/bash", "SHELL=/bin/sh", "MAILTO=ops@example.com", 'MAILTO=""', "LANG=POSIX"],
  ...["PATH=/usr/local/bin:/usr/bin:/bin", "PATH=/opt/bin:/bin", `HOME=${home}/work`, "TZ=UTC"],
  ...["A = $HOME/x ", "B=' b '", "C=c # text", "RANDOM_DELAY=5", "LOGNAME=other", "G=~/g"],
];

/** Runs as root, in namespaces of its own. The shell that imports has other settings than cron. */
const SCRIPT = `mkdir upper work
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/upper,workdir=$PWD/work" /etc
mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/spool; "$IP" link set lo up
rm -rf /etc/crontab /etc/cron.d/* /etc/localtime /etc/timezone /etc/default/locale
ln -s "/usr/share/zoneinfo/$ZONE" /etc/localtime
cp environment /etc; cp locale /etc/default
[ -e /etc/pam.d/cron ] || cp "$CRON_ROOT/etc/pam.d/cron" /etc/pam.d
echo "ann:x:61236:61236::$PWD/home:/bin/bash" >>/etc/passwd; echo 'ann:*:20000::::::' >>/etc/shadow
echo ann:x:61236: >>/etc/group
mkdir -p home/work out /var/spool/cron/crontabs; chown -R ann home out
install -m 600 -o ann tab /var/spool/cron/crontabs/ann
env -i PATH=/usr/bin:/bin "$FAKETIME" -f "$OFFSET" "$CRON_ROOT/usr/sbin/cron" -f & cron=$!
until [ -e out/last ]; do sleep 0.1; done
until ! pgrep -u ann >/dev/null; do sleep 0.1; done
kill "$(cat /run/crond.pid)"; wait $cron || true
mv out by-cron; install -d -o ann out
setpriv --reuid ann --regid ann --clear-groups env HOME="$PWD/home" TZ=Pacific/Fiji LANG=fr_FR \\
  VIRTUAL_ENV=/venv https_proxy=http://127.0.0.1:9 sh -ec 'umask 077
    nl up --nodes 1 --driver process
    nl schedule import --here tab >home/cron.yaml
    nl apply -f home/cron.yaml
    for name in $(nl schedule ls -q); do
      nl schedule backfill "$name" --from "$0" --to "$0" --wait || true
    done
    nl down --now' "$MINUTE"`;

function crontabOf(random: SimRandom, directory: string, zone: string): string {
  const local = new Date(new Date(MINUTE).toLocaleString("en-US", { timeZone: zone }));
  const field = (value: number): string =>
    random.pick(["*", `${value}`, `${value}`, `${value}`, `${value}`, "*/2", "1-5"]);
  const word = (name: string): string =>
    name === "last" ? ESCAPES.join("") : random.pick(ESCAPES);
  const entry = (name: string, when: string): string =>
    `${when} { echo "$0"; pwd; umask; WORD='${word(name)}' env; } >${directory}/out/${name}`;
  const lines = Array.from({ length: ENTRIES }, (_, number) => [
    ...Array.from({ length: 2 }, () => random.pick(crontabVariables(`${directory}/home`))),
    entry(
      `${number}`,
      `${local.getMinutes()} ${field(local.getHours())} ${field(local.getDate())} 3 ${field(local.getDay())}`,
    ),
  ]);
  return `${[...lines.flat(), entry("last", `${local.getMinutes()} * * * *`)].join("\n")}\n`;
}

/** By entry, what it saw: its shell, directory and umask, and its variables. */
function resultsIn(directory: string): Record<string, readonly string[]> {
  const read = (name: string): readonly string[] => {
    const [shell = "", ...lines] = readFileSync(join(directory, name), "utf8").split("\n");
    const variables = lines.slice(2).filter((line) => !ADDED_BY_NL.test(line));
    return [shell.replace(/.*\//, ""), ...lines.slice(0, 2), ...variables.sort()];
  };
  return Object.fromEntries(readdirSync(directory).map((name) => [name, read(name)]));
}

describe.skipIf(isMissing("root", "ip", "crontab", "faketime"))("an imported crontab", () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    await installBinary(lab.path("bin/nl"));
  });
  afterAll(() => lab.close());

  test.each(SEEDS)("starts the entries that cron starts, as cron does (seed %d)", async (seed) => {
    const random = new SimRandom(seed, "crontab");
    const directory = lab.path(`machine-${seed}`);
    const zone = ZONES[seed % ZONES.length] ?? "";
    const some = (lines: readonly string[]): string =>
      `${lines.filter(() => random.chance(0.7)).join("\n")}\n`;
    mkdirSync(directory);
    writeFileSync(join(directory, "environment"), some(MACHINE_VARIABLES));
    writeFileSync(join(directory, "locale"), some(LOCALES));
    writeFileSync(join(directory, "tab"), crontabOf(random, directory, zone));
    const env = {
      ...lab.env,
      PATH: `${lab.path("bin")}:/usr/bin:/bin`,
      ZONE: zone,
      MINUTE,
      IP: toolPath("ip"),
      FAKETIME: toolPath("faketime"),
      CRON_ROOT: dirname(dirname(dirname(toolPath("crontab")))),
      OFFSET: `${Math.round((Date.parse(MINUTE) - Date.now()) / 1000) - 15}`,
    };
    const program = ["unshare", "--mount", "--net", "sh", "-ec", SCRIPT];

    const ran = await runNl([], { program, env, cwd: directory, limitMillis: 500_000 });

    expect(ran.code, ran.stderr).toBe(0);
    expect(existsSync(join(directory, "by-cron/last"))).toBe(true);
    expect(resultsIn(join(directory, "out"))).toEqual(resultsIn(join(directory, "by-cron")));
  });
});
