import { cleanLine } from "../../engine/lib/clean-text.ts";
import { command } from "../cli/command.ts";
import { EXIT_FAILED, EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import { withChange } from "../jobs/rerun.ts";
import { nameOf, readText } from "../jobs/submit/spec-file.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import { formatOf, isJsonFormat } from "../print/print.ts";
import { asSchedules, errorIn } from "./crontab/as-schedules.ts";
import { type Crontab, type Fields, readCrontab } from "./crontab/read-crontab.ts";

export const scheduleImport = command({
  name: "import",
  summary: "Convert crontabs to a file for nl apply, without contacting a cluster",
  examples: [
    "crontab -l | nl schedule import - > jobs.yaml",
    "nl schedule import /etc/crontab /etc/cron.d/*",
    "crontab -l | nl schedule import --set network=bridge - | nl apply -f -",
  ],
  args: {
    set: {
      type: "string",
      valueHint: "FIELD=VALUE",
      description: "Set a field on every schedule (nl help schedules); may be repeated",
    },
    system: {
      type: "boolean",
      description: "Expect a user column, as in /etc/crontab (default: detect)",
    },
  },
  repeat: ["set"],
  positionals: { name: "FILE", min: 1, max: 1_000 },
  run: async (invocation, world) => {
    const complete = (fields: Fields): Fields => invocation.list("set").reduce(withChange, fields);
    const sample = complete({ cron: "@daily", run: "true", driver: "process" });
    const error = errorIn("sample", sample);
    if (error !== null) throw rejection(error);
    const timezone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    const hasUsers = invocation.toggle("system");
    const crontabs: Crontab[] = [];
    for (const file of invocation.positionals) {
      crontabs.push({ file: nameOf(file), text: await readText(file, world), hasUsers, timezone });
    }
    const items = crontabs.flatMap(readCrontab);
    const { schedules, yaml, refused, warnings } = asSchedules(items, complete);
    const isJson = isJsonFormat(formatOf(invocation));
    world.out(isJson ? `${JSON.stringify({ schedules })}\n` : `${headOf(timezone)}${yaml}`);
    for (const sentence of [...warnings, ...refused]) world.err(`${cleanLine(sentence)}\n`);
    if (refused.length === 0) return 0;
    return Object.keys(schedules).length === 0 ? EXIT_FAILED : EXIT_PARTLY_FAILED;
  },
});

/** The header that explains, once for all entries, how jobs differ from cron's environment. */
const headOf = (timezone: string): string => `\
# For nl apply -f. Times use this machine's zone, ${timezone}; change it with --set timezone=ZONE.
#
# Cron ran these entries on one machine, with full access to it. nl runs each on any node, as nobody
# in a sandbox: no network, no files of the node, half a core, 256 MiB and a timeout of one hour.
# A run is skipped while the previous one is still running. Add fields for what an entry needs
# (nl help jobs), or set them on all entries with nl schedule import:
#   --set 'volumes=["/srv/data:/srv/data"]'    mount a directory of the node
#   --set network=bridge                       allow network access
#   --set require.node=NAME                    run only on that node
#   --set driver=docker --set user=0           root in a container; needs nl agent --allow root-user
#   --set timeout=6h --set resources.memory=2Gi
#   --set driver=docker --set image=NAME       use an image's programs instead of the node's
`;
