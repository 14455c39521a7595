import { EXIT_SKIP } from "../../engine/model/jobs/spec-kinds.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { readCronLines } from "../up/at-boot/cron-line.ts";
import { type AppliedLine, adoptionDirectory, readAdoption } from "./adoption.ts";
import { withoutReplacedLines } from "./crontab-text.ts";
import { type EntryLine, entryLines } from "./entry-lines.ts";
import { matchLines } from "./line-names.ts";
import { commentedPrefixes } from "./prefix.ts";
import { isRecent } from "./start-script.ts";
import { hasSyncStopped, raiseAlarm } from "./stopped-sync.ts";

/** The start script runs this unless it finds the line unchanged. Its verdict needs no cluster. */
export const check = command({
  name: "check",
  summary: `Check that a schedule still has its line, or else exit with ${EXIT_SKIP}`,
  operation: "local",
  examples: [],
  ignoresContext: true,
  positionals: { name: "SCHEDULE", min: 1, max: 1 },
  async run(args, world): Promise<number> {
    const name = firstArgument(args);
    const directory = adoptionDirectory(world.env);
    const adoption = readAdoption(directory);
    if (adoption === null) {
      const message = `${name} did not start, because the files in ${directory} are missing`;
      throw nlFailure("wrong_state", message, "nl crontab adopt");
    }
    const applied = Object.hasOwn(adoption.lines, name) ? adoption.lines[name] : undefined;
    if (applied === undefined) return EXIT_SKIP;
    const text = readCronLines(world.env);
    // A crontab that cannot be read is not empty, and `nl crontab sync` reports it.
    if (!text.ok) return 0;
    const lines = entryLines(withoutReplacedLines(text.value), adoption.measurement);
    const line = matchLines(lines, adoption.lines).get(name);
    const isResting = line === undefined && commentedPrefixes(text.value).includes(applied.prefix);
    if (!isResting && hasSyncStopped(directory, world.now())) {
      await raiseAlarm(adoption.cluster, text.value, { args, world });
    }
    if (line === undefined || line.mayRunInCron) return EXIT_SKIP;
    if (!isEdited(line, applied) || isRecent(directory, "synced", world.now())) return 0;
    const message = `${name} did not start, because nl has not applied your edit of its line`;
    throw nlFailure("wrong_state", message, "if this repeats: nl crontab adopt");
  },
});

/** A line that nl cannot apply does not count, because its former version continues. */
function isEdited(line: EntryLine, applied: AppliedLine): boolean {
  const fields = line.translate();
  const { alert: _, entrypoint: __, empty_on_exit: ___, ...former } = applied.fields;
  return fields.ok && !Bun.deepEquals(fields.value, former);
}
