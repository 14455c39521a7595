import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { Lab } from "../cluster/harness/lab.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { EDITING_TOOLS } from "./crontab/editing-tools.ts";
import { CRONS, MACHINE_NEEDS, MailMachine } from "./crontab/mail-machine.ts";
import { everyMinute, installPrograms } from "./crontab/programs.ts";
import {
  beforeNextMinute,
  hasRun,
  otherMail,
  readSightings,
  sleepUntil,
  table,
  timelines,
} from "./crontab/sightings.ts";

setDefaultTimeout(900_000);

/** Real programs install, change and remove their lines between those of a user. */

const ABOVE = `COLOUR=red\n${everyMinute("./note option --keep=7", "./note above $COLOUR")}@reboot true\n`;
const BELOW = everyMinute("./note below $COLOUR");
const OF_USER = ["option", "above", "below"];

const PAIRS = EDITING_TOOLS.flatMap((tool) => CRONS.map((cron) => ({ ...tool, cron })));

describe.skipIf(isMissing(...MACHINE_NEEDS, "crontab-libraries", "whenever", "ansible"))(
  "an adopted crontab",
  () => {
    let lab: Lab;
    beforeAll(async () => {
      lab = new Lab();
      await installBinary(lab.path("bin/nl"));
    });
    afterAll(() => lab.close());

    test.concurrent.each(PAIRS)("runs each minute once beside $name, under $cron", async (tool) => {
      // Only root can read the cache that has the tools.
      const variant = { cron: tool.cron, user: "root" } as const;
      await using machine = await MailMachine.start(lab, variant, lab.path("bin"));
      await installPrograms(machine);
      for (const [name, text] of Object.entries(tool.files)) machine.write(`home/${name}`, text);
      await machine.type("nl up --nodes 1 --driver process");
      await machine.editCrontab(() => ABOVE);
      await machine.type(tool.install);
      const first = await beforeNextMinute();
      await machine.editCrontab((text) => `${text}${BELOW}`);
      // A line that has not started yet would see the edit.
      const afterStarts = async (minute: number, ...names: readonly string[]): Promise<void> => {
        await sleepUntil(minute, 15);
        const limit = minute * 60_000 + 40_000;
        await until("this minute's lines", () =>
          names.every((name) => hasRun(machine, name, minute) || Date.now() > limit),
        );
      };

      await machine.type("nl crontab adopt -y");
      const adopted = await machine.type("nl schedule ls -q");
      await afterStarts(first + 1, "app");
      await machine.type(tool.change);
      await afterStarts(first + 2, "app", "added");
      await machine.type(tool.remove);
      await sleepUntil(first + 3, 20);
      const kept = await machine.type("nl schedule ls -q");
      const status = await machine.type("nl status");
      await machine.type("nl crontab release -y");
      await sleepUntil(first + 4, 30);

      const rows = timelines(await readSightings(machine), first, first + 4);
      const mail = await otherMail(machine);
      const removed = adopted.split("\n").filter((name) => !kept.split("\n").includes(name));
      const counts = `${removed.length} removed, ${mail.length} mailed`;
      console.log(
        table(`${tool.name}, ${tool.cron}: adopt, -, changed, removed, release (${counts})`, rows),
      );
      expect(rows).toEqual({
        ...Object.fromEntries(OF_USER.map((name) => [name, "cron nl nl nl cron"])),
        app: expect.stringMatching(tool.keepsPrefix ? /^cron nl nl!? - -$/ : /^cron nl cron! - -$/),
        added: "- - cron - -",
      });
      const report = expect.stringContaining(`removed the schedule ${removed.join()},`);
      expect([removed.length, mail, status]).toEqual([1, [report], report]);
      expect(await machine.readCrontab()).not.toMatch(/NL_LINE|#\s*nl:|nl crontab/);
    });
  },
);
