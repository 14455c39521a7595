import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { dirname } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { buildRelease, RELEASE_1_5 } from "../cluster/harness/old-build.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { MailMachine, type Variant } from "./crontab/mail-machine.ts";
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

const CRONS = ["Debian's cron", "cronie"] as const;
const VARIANTS = CRONS.flatMap((cron): Variant[] => [
  { cron, user: "ann" },
  { cron, user: "root" },
]);

const EDITED = `COLOUR=red\n${everyMinute(
  "./note variable $COLOUR",
  ...["command old", "deleted", "rewritten", "original", "broken", "paused old"].map(
    (words) => `./note ${words}`,
  ),
)}`;

/** Works on a crontab with and without prefixes. */
const edit = (text: string): string =>
  text
    .replace("COLOUR=red", "COLOUR=blue")
    .replaceAll(/ old$/gm, " new")
    .replace(/^.*note deleted\n/m, "")
    .replace(/^#nl:\S+ (.*note rewritten)/m, "$1")
    .replace(/^(.*note) original\n/m, `$&$1 copy\n${everyMinute("./note added")}`);

const withMinute = (field: string) => (text: string) =>
  text.replace(/\S+((?: \*){4} .\/note broken)/, `${field}$1`);

const withoutBootLine = (text: string): string => text.replace(/^@reboot .*nl up.*\n/m, "");

/** Kills its caller before or after it installs a crontab that matches `KILL_AT`. */
const KILLING_CRONTAB = `#!/bin/sh
[ "$1" = - ] && [ -n "$KILL_AT" ] || exec /usr/bin/crontab "$@"
cat >~/next
if grep -q "$KILL_AT" ~/next; then [ -n "$BEFORE" ] || /usr/bin/crontab ~/next; kill -9 $PPID
else /usr/bin/crontab ~/next; fi
`;

const NEEDS = [
  "root",
  "ip",
  "crontab",
  "cronie",
  "exim",
  "logrotate",
  "gpg",
  "ssh",
  "sshd",
] as const;

describe.skipIf(isMissing(...NEEDS))("a crontab", () => {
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
      await sleepUntil(first + 1, 20);
      // On a busy machine, the edit could otherwise precede their checks.
      await until("the start of the lines that the edit stops", () =>
        ["deleted", "rewritten", "paused"].every((name) => hasRun(machine, name, first + 1)),
      );
      await machine.type("nl schedule pause note-paused-old");
      await machine.editCrontab((text) => withMinute("61")(edit(text)));
      await sleepUntil(first + 3, 15);
      const silentFailure = await machine.type("nl schedule history note-guarded");
      await machine.editCrontab(withMinute("*"));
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
        broken: "cron nl nl nl cron",
        paused: "cron nl - - cron!",
      });
      expect(await otherMail(machine)).toEqual([expect.stringContaining("note-broken")]);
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
      await killed("KILL_AT=^#nl: BEFORE=1", "adopt");
      await killed("KILL_AT=^#nl:", "adopt");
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
      expect(names).toBe("note-steady\n");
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
    expect(down).toContain("note-steady");
    const reports = (await otherMail(machine)).filter((one) => !one.includes("note-command-old"));
    expect(reports).toEqual([expect.stringContaining("cannot read your crontab")]);
    expect(await machine.type("nl schedule ls -q")).toBe("");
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
