import { EXIT_SKIP } from "../../engine/model/jobs/crontab-check.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { readCronLines } from "../dev-cluster/at-boot/cron-line.ts";
import { adoptionDirectory, readAdoption } from "./adoption.ts";
import { withoutReplacedLines } from "./crontab-text.ts";
import { entryLines } from "./entry-lines.ts";
import { matchLines } from "./line-names.ts";
import { isRecentlySynced, startFields } from "./start-script.ts";

/** The start script runs this unless it finds the line unchanged. It needs no cluster. */
export const check = command({
  name: "check",
  summary: `Check that a schedule still has its line, or else exit with ${EXIT_SKIP}`,
  operation: "local",
  examples: [],
  hidden: true,
  ignoresContext: true,
  positionals: { name: "SCHEDULE", min: 1, max: 1 },
  async run(invocation, world): Promise<number> {
    const name = invocation.first();
    const directory = adoptionDirectory(world.env);
    const adoption = readAdoption(directory);
    if (adoption === null) {
      const message = `${name} did not start, because the files in ${directory} are missing`;
      throw nlFailure("wrong_state", message, "nl crontab adopt");
    }
    if (!Object.hasOwn(adoption.lines, name)) return EXIT_SKIP;
    const text = readCronLines(world.env);
    // A crontab that cannot be read is not empty, and `nl crontab sync` reports it.
    if (!text.ok) return 0;
    const lines = entryLines(withoutReplacedLines(text.value), adoption.measurement);
    const line = matchLines(lines, adoption.lines).get(name);
    if (line === undefined) return EXIT_SKIP;
    const fields = line.translate();
    const wanted = fields.ok && { ...fields.value, ...startFields(directory, name) };
    const isEdited = wanted && !Bun.deepEquals(wanted, adoption.lines[name]?.fields);
    if (!isEdited || isRecentlySynced(directory, world.now())) return 0;
    world.err(
      `nl has skipped ${name}, because it has not applied your edit yet; if this repeats, run nl crontab adopt\n`,
    );
    return EXIT_SKIP;
  },
});
