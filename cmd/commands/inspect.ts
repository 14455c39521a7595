import type { Client } from "../../engine/client/client.ts";
import { jobDetail } from "../../engine/records/job-record.ts";
import { command } from "../command.ts";
import type { Invocation } from "../invocation.ts";
import { givenPages, Missing } from "../jobs/given-pages.ts";
import { idOf } from "../jobs/id-of.ts";
import { type Asked, isOneWord, SOME_JOBS } from "../jobs/selection.ts";
import { orFail } from "../nl-failure.ts";
import { formatOf, isForPeople, PrintedList } from "../print.ts";
import { printData } from "../print-data.ts";
import { withClient } from "../with-client.ts";
import type { World } from "../world.ts";

export const INSPECT_SUMMARY = "Show all details of a job as JSON (or -o yaml)";

export const inspect = command({
  name: "inspect",
  summary: INSPECT_SUMMARY,
  examples: [
    "nl inspect 01j9xk5a",
    "nl inspect 01j9 -o yaml",
    "nl inspect --state failed -o jsonl",
  ],
  ...SOME_JOBS,
  run: (invocation, world) =>
    isOneWord(invocation)
      ? inspectOne(invocation, world)
      : withClient({ invocation, world }, (client) => inspectMany(client, { invocation, world })),
});

export const inspectOne = (invocation: Invocation, world: World): Promise<number> =>
  withClient({ invocation, world }, async (client) => {
    const { job } = orFail(await client.getJob(await idOf(client, invocation.first())));
    const data = job === undefined ? null : jobDetail(job);
    printData(data, [job?.id ?? ""], { invocation, world });
    return 0;
  });

/** Prints the jobs as a single list, whatever their number. */
async function inspectMany(client: Client, asked: Asked): Promise<number> {
  const format = formatOf(asked.invocation);
  const printing = { columns: [], data: jobDetail, name: ({ id }: { readonly id: string }) => id };
  const list = new PrintedList(printing, isForPeople(format) ? "json" : format, asked.world);
  const missing = new Missing(asked);
  let count = 0;
  for await (const { jobs } of givenPages(client, asked, missing.add)) {
    list.add(jobs);
    count += jobs.length;
  }
  list.end();
  return missing.exitCode(count);
}
