import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { copyFileSync, renameSync } from "node:fs";
import { dirname } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { buildRelease, RELEASE_1_5, RELEASE_1_6 } from "../cluster/harness/old-build.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { CRONS, MACHINE_NEEDS, MailMachine, type Variant } from "./crontab/mail-machine.ts";
import { everyMinute, installPrograms, PROGRAMS, UNDER_CRON } from "./crontab/programs.ts";
import {
  beforeNextMinute,
  hasRun,
  otherMail,
  readSightings,
  type Sightings,
  sleepUntil,
  table,
  timelines,
} from "./crontab/sightings.ts";

setDefaultTimeout(900_000);

/** Real crons and a real mail server are the oracle for `nl crontab`. The minutes are real too. */

const VARIANTS = CRONS.flatMap((cron): Variant[] => [
  { cron, user: "ann" },
  { cron, user: "root" },
]);

const EDITED = `COLOUR=red\n${everyMinute(
  "./note variable $COLOUR",
  ...["command old", "deleted", "rewritten", "original", "broken", "paused old"].map(
    (words) => `./note ${words}`,
  ),
)}MAILTO=ops@example.com\n${everyMinute('m=$(./minute); (sleep 15; echo "late $m text") &')}`;

/** Works on a crontab with and without prefixes. */
const edit = (text: string): string =>
  text
    .replace("COLOUR=red", "COLOUR=blue")
    .replaceAll(/ old$/gm, " new")
    .replace(/^.*note deleted\n/m, "")
    .replace(/NL_LINE=\S+ exit; (.*note rewritten)/m, "$1")
    .replace(/^(.*note) original\n/m, `$&$1 copy\n${everyMinute("./note added")}`);

/** Cron accepts a line that is not UTF-8, but nl cannot apply it. */
const withUnreadable = (text: string): string => text.replace(/note broken$/m, "$& # caf\xe9");

/** Returns the schedule's name for the first word that a line gives to `note`. */
async function readNames(machine: MailMachine): Promise<(word: string) => string> {
  const lines = (await machine.readCrontab()).matchAll(/NL_LINE=(\S+) exit; \.\/note (\w+)/g);
  const names = new Map(lines.map(([, name, word]) => [word, name]));
  return (word) => names.get(word) ?? `no line ${word}`;
}

const withoutBootLine = (text: string): string => text.replace(/^@reboot .*nl up.*\n/m, "");

/** Kills its caller before or after it installs a crontab that matches `KILL_AT`. */
const KILLING_CRONTAB = `#!/bin/sh
[ "$1" = - ] && [ -n "$KILL_AT" ] || exec /usr/bin/crontab "$@"
cat >~/next
if grep -q "$KILL_AT" ~/next; then [ -n "$BEFORE" ] || /usr/bin/crontab ~/next; kill -9 $PPID
else /usr/bin/crontab ~/next; fi
`;

describe.skipIf(isMissing(...MACHINE_NEEDS, "gpg"))("a crontab", () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    await installBinary(lab.path("bin/nl"));
  });
  afterAll(() => lab.close());

  async function start(variant: Variant, programs = lab.path("bin")): Promise<MailMachine> {
    const machine = await MailMachine.start(lab, variant, programs);
    await installPrograms(machine);
    await machine.type("nl up --nodes 1 --driver process");
    return machine;
  }

  /** Returns the first minute in which cron runs it. */
  async function install(machine: MailMachine, text: string): Promise<number> {
    const first = await beforeNextMinute();
    await machine.editCrontab(() => text);
    return first;
  }

  function expectWorkingOracle(sightings: Sightings): void {
    for (const [name, pattern] of Object.entries(UNDER_CRON)) {
      const [first] = (sightings.get(name) ?? []).toSorted((a, b) => a.minute - b.minute);
      expect(first?.result, name).toMatch(pattern);
    }
  }

  /** Each line has run once in every minute, with the result that it has under cron. */
  const asUnderCron = (starters: string): Record<string, string> =>
    Object.fromEntries(
      Object.keys(UNDER_CRON).map((name) => [
        name,
        name.startsWith("mail ") ? starters.replaceAll(/\w+/g, "mail") : starters,
      ]),
    );

  test.concurrent.each(VARIANTS)(
    "runs as under $cron through adopt, edits and release, as $user",
    async (variant) => {
      await using machine = await start(variant);
      const first = await install(machine, `${PROGRAMS}${EDITED}`);

      await machine.type("nl crontab adopt -y");
      const nameOf = await readNames(machine);
      await sleepUntil(first + 1, 20);
      // On a busy machine, the edit could otherwise precede their checks.
      await until("the start of the lines that the edit stops", () =>
        ["deleted", "rewritten", "paused"].every((name) => hasRun(machine, name, first + 1)),
      );
      await machine.type(`nl schedule pause ${nameOf("paused")}`);
      await machine.editCrontab((text) => withUnreadable(edit(text)));
      await sleepUntil(first + 3, 15);
      const silentFailure = await machine.type(`nl schedule history ${nameOf("guarded")}`);
      await machine.editCrontab((text) => text.replace(" # caf\xe9\n", "\n"));
      await machine.type("nl crontab release -y");
      await sleepUntil(first + 4, 50);

      const sightings = await readSightings(machine);
      const rows = timelines(sightings, first, first + 4);
      console.log(table(`${variant.cron}, as ${variant.user}`, rows));
      expectWorkingOracle(sightings);
      expect(rows).toEqual({
        ...asUnderCron("cron nl nl nl cron"),
        variable: expect.stringMatching(/^cron nl nl!? nl! cron!$/),
        command: expect.stringMatching(/^cron nl nl!? nl! cron!$/),
        deleted: "cron nl - - -",
        rewritten: "cron nl cron cron cron",
        original: "cron nl nl nl cron",
        copy: expect.stringMatching(/^- - (?:-|nl) nl cron$/),
        added: "- - cron cron cron",
        // Debian's cron mails only what is printed before the line exits.
        "mail late": expect.stringMatching(/^(?:-|mail) mail mail mail (?:-|mail)$/),
        broken: "cron nl nl nl cron",
        paused: "cron nl - - cron!",
      });
      const [mail, ...more] = await otherMail(machine);
      const named = mail?.match(/(?<=removed the schedule |cannot apply the line )[\w-]+/g);
      expect([named?.toSorted(), more]).toEqual([
        ["deleted", "rewritten", "broken"].map(nameOf).toSorted(),
        [],
      ]);
      expect(silentFailure).toContain("failed");
      expect(withoutBootLine(await machine.readCrontab())).toBe(edit(`${PROGRAMS}${EDITED}`));
      expect(await machine.type("nl schedule ls -q")).toBe("");
    },
  );

  test.concurrent.each([...CRONS])(
    "of %s runs once, wherever a command is killed",
    async (cron) => {
      await using machine = await start({ cron, user: "ann" });
      machine.write("home/killing/crontab", KILLING_CRONTAB);
      const text = everyMinute("./note steady");
      const first = await install(machine, text);
      const killed = async (variables: string, verb: string): Promise<void> => {
        const line = `PATH=~/killing:$PATH ${variables} nl crontab ${verb} -y || echo "exit $?"`;
        expect(await machine.type(line)).toContain("exit 137");
      };

      await killed("KILL_AT=.", "adopt");
      await killed("KILL_AT=NL_LINE= BEFORE=1", "adopt");
      await killed("KILL_AT=NL_LINE=", "adopt");
      await machine.type("nl crontab adopt -y");
      const names = await machine.type("nl schedule ls -q");
      await killed("KILL_AT=. BEFORE=1", "release");
      await sleepUntil(first + 3, 10);
      await killed("KILL_AT=.", "release");
      await sleepUntil(first + 4, 20);
      await machine.type("nl crontab release -y");

      const rows = timelines(await readSightings(machine), first, first + 4);
      console.log(table(`${cron}, with killed commands`, rows));
      expect(rows).toEqual({ steady: "cron cron nl nl cron" });
      expect(names).toBe("note\n");
      expect(await otherMail(machine)).toEqual([]);
      expect(withoutBootLine(await machine.readCrontab())).toBe(text);
      expect(await machine.type("nl schedule ls -q")).toBe("");
    },
  );

  test.concurrent.each([...CRONS])("of %s decides what runs, also after outages", async (cron) => {
    await using machine = await start({ cron, user: "ann" });
    const text = everyMinute("./note steady", "./note deleted", "./note command old");
    const first = await install(machine, text);

    await machine.type("nl crontab adopt -y");
    await machine.powerOff();
    await machine.boot();
    await sleepUntil(first + 1, 20);
    machine.write("etc/cron.deny", "ann\n");
    await sleepUntil(first + 2, 20);
    machine.write("etc/cron.deny", "");
    const down = await machine.type("nl down");
    await machine.editCrontab(edit);
    await sleepUntil(first + 3, 25);
    await machine.type("nl up");
    await sleepUntil(first + 5, 20);
    await machine.type("crontab -r");
    await sleepUntil(first + 6, 20);
    await machine.type("nl crontab release -y");

    const rows = timelines(await readSightings(machine), first, first + 6);
    console.log(table(`${cron}: boot, unreadable, down and edited, up, -, removed`, rows));
    // A time that is less than a minute late still starts.
    expect(rows).toEqual({
      steady: expect.stringMatching(/^cron nl nl (?:-|nl) nl nl -$/),
      deleted: "cron nl nl - - - -",
      command: expect.stringMatching(/^cron nl nl - (?:-|nl!) nl! -$/),
    });
    expect(down).toContain("note, note-2, note-3");
    const reports = (await otherMail(machine)).filter((one) => !one.includes("note-3"));
    expect(reports.toSorted()).toEqual([
      expect.stringContaining("cannot read your crontab"),
      expect.stringContaining("removed the schedule note-2,"),
    ]);
    expect(await machine.type("nl schedule ls -q")).toBe("");
  });

  test.concurrent.each([
    ["Debian's cron", "adopt"],
    ["cronie", "adopt"],
    ["Debian's cron", "sync"],
  ] as const)("that 1.6.0 has adopted under %s runs through %s and release", async (cron, verb) => {
    const binary = await buildRelease(RELEASE_1_6, lab.path(`old-${crypto.randomUUID()}`));
    copyFileSync(lab.path("bin/nl"), `${binary}.new`);
    await using machine = await start({ cron, user: "ann" }, dirname(binary));
    // The prefix that is no comment would not stop this shell.
    machine.write("home/wrapper", '#!/bin/sh\nexec sh -c "./note wrapped"\n');
    const text = `${everyMinute("./note steady")}SHELL=/home/ann/wrapper\n${everyMinute("wrapped")}`;
    const first = await install(machine, text);
    await machine.type("nl crontab adopt -y");
    renameSync(`${binary}.new`, binary);
    await machine.type("nl down; nl up");

    await sleepUntil(first + 1, 20);
    const before = await machine.attempt("nl doctor 2>&1");
    await machine.type(`nl crontab ${verb} -y`);
    const after = await machine.attempt("nl doctor 2>&1");
    const converted = await machine.readCrontab();
    await sleepUntil(first + 3, 15);
    await machine.type("nl crontab release -y");
    await sleepUntil(first + 4, 20);

    const rows = timelines(await readSightings(machine), first, first + 4);
    console.log(table(`${cron}: 1.6.0, upgraded, ${verb}, -, release`, rows));
    const isOld = verb === "sync";
    expect(rows).toEqual({
      steady: "cron nl nl nl cron",
      wrapped: isOld ? "cron nl nl nl cron" : "cron nl nl cron cron",
    });
    const warns = [before, after].map(({ stdout }) => stdout.includes("nl crontab adopt"));
    expect([...warns, converted.includes("#nl:")]).toEqual([true, isOld, isOld]);
    const reports = isOld ? [] : [expect.stringContaining("removed the schedule wrapped,")];
    expect(await otherMail(machine)).toEqual(reports);
    expect(withoutBootLine(await machine.readCrontab())).toBe(text);
  });

  test.concurrent("whose sync is deleted keeps running, and tells the receivers once", async () => {
    await using machine = await start({ cron: "Debian's cron", user: "ann" });
    machine.write("home/receiver", '#!/bin/sh\n{ tr -d "\\n"; echo; } >>/home/ann/received\n');
    await machine.type("NL_NOTIFY_COMMAND=~/receiver nl up; nl notify default command");
    const first = await install(machine, everyMinute("./note steady", "./note quiet | grep -v ."));

    await machine.type("nl crontab adopt -y");
    await machine.editCrontab((text) => text.replace(/^.*crontab sync.*\n/, ""));
    await sleepUntil(first + 4, 30);

    const rows = timelines(await readSightings(machine), first, first + 4);
    console.log(table("Debian's cron, without the sync", rows));
    expect(rows).toEqual({ steady: "cron nl nl nl nl", quiet: "cron nl nl nl nl" });
    expect((await machine.type("cat received")).trimEnd().split("\n")).toEqual([
      expect.stringContaining("note-2"),
      expect.stringContaining("crontab-sync-stopped"),
    ]);
    const report = expect.stringContaining("cron no longer runs nl crontab sync");
    expect([await machine.type("nl status"), await otherMail(machine)]).toEqual([report, [report]]);
  });

  test.concurrent("that 1.5.0 has imported differs, so these lines detect differences", async () => {
    const programs = dirname(await buildRelease(RELEASE_1_5, lab.path("old-nl")));
    await using machine = await start({ cron: "Debian's cron", user: "ann" }, programs);
    const first = await install(machine, PROGRAMS);

    // With the default capacity, the sleeping lines would hide every other difference.
    await machine.type("NL_SLOTS=100 nl up");
    await sleepUntil(first, 15);
    await machine.type(`crontab -l | tail -n +2 | nl schedule import --here --set resources.cpu=0.01 - >cron.yaml || true
      crontab -r; sed 's/^  note-sleeper-5:/---\\nschedules:\\n&/' cron.yaml | nl apply -f -`);
    await sleepUntil(first + 2, 50);

    const sightings = await readSightings(machine);
    const rows = timelines(sightings, first, first + 2);
    console.log(table("Debian's cron, imported by 1.5.0", rows));
    expectWorkingOracle(sightings);
    const expected = asUnderCron("cron nl nl");
    expect(Object.keys(expected).filter((name) => rows[name] !== expected[name])).toEqual(
      expect.arrayContaining([
        "surroundings",
        "mail warning",
        "profile",
        "overlapping",
        "gpg",
        "logrotate",
      ]),
    );
  });
});
