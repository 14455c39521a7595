import type { Client, Job } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { resultName } from "../../engine/model/files/artifact-paths.ts";
import { NO_RESULT, resultText } from "../../engine/records/result-text.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import type { Selected } from "../jobs/select/selection.ts";
import { outputFormat } from "../print/print.ts";
import { arrayBatch, collect, selectBatch } from "./batch-jobs.ts";

/** Prints one JSON object for each job that a filter selects, or element of the array, and returns the exit code. */
export async function printBatchResults(
  client: Client,
  context: CommandContext,
  array?: Selected,
): Promise<number> {
  const { args, world } = context;
  const batch = await (array
    ? arrayBatch(client, context, array)
    : selectBatch(client, context, (spec) => resultName(spec) !== ""));
  if (batch.jobs.length === 0 && !batch.hasGaps) throw new NlFailure(NO_RESULT);
  const format = outputFormat(args);
  const read = async (job: Job) => {
    const path = job.spec === undefined ? "" : resultName(job.spec);
    const request = { jobId: job.id, attempt: 0, path, list: false };
    const json = await resultText(
      client.readArtifacts(request, new AbortController().signal),
      request,
    );
    return json.ok ? ok(format === "name" ? job.id : resultRecord(job, json.value)) : json;
  };
  if (format !== "json" && format !== "yaml") {
    return collect(batch, { ...context, read, line: (record) => `${record}\n` });
  }
  // JSON is also YAML.
  let count = 0;
  world.out("[");
  const line = (record: string): string => `${count++ === 0 ? "" : ","}\n  ${record}`;
  const code = await collect(batch, { ...context, read, line });
  world.out("\n]\n");
  return code;
}

/** The result is not parsed, which would round large numbers. A line break in JSON is only whitespace. */
function resultRecord({ id, spec, array, arrayIndex }: Job, json: string): string {
  const fields = versioned({ id, name: spec?.name ?? "", index: array ? arrayIndex : null });
  return `${JSON.stringify(fields).slice(0, -1)},"result":${json.replace(/\n\s*/g, "").trim()}}`;
}
