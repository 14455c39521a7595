import type { ArtifactPiece } from "../../engine/client/client.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { command } from "../cli/command.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { idOf } from "../jobs/submit/id-of.ts";
import { type Printing, printRows } from "../print/print.ts";
import { writeArtifacts } from "./write-artifacts.ts";

export const cp = command({
  name: "cp",
  summary: "Copy a job's artifacts (--artifact) to this machine",
  examples: [
    "nl cp 01j9xk5a:out/report.csv .",
    "nl cp 01j9xk5a: results/",
    "nl cp 01j9xk5a:out/report.csv - | head",
    "nl cp --ls 01j9xk5a:",
  ],
  args: {
    ls: { type: "boolean", description: "List the artifacts without copying them" },
    attempt: {
      type: "string",
      valueHint: "N",
      description: "Attempt number (default: the latest finished attempt)",
    },
  },
  positionals: { name: "JOB:PATH DEST", min: 1, max: 2 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const [from = "", target] = invocation.positionals;
      const list = invocation.isSet("ls");
      const [word = "", ...rest] = from.split(":");
      if (rest.length === 0 && !list) throw new NlFailure(noPath(from));
      if (target === undefined && !list) throw new NlFailure(noTarget(from));
      const path = rest.join(":").replace(/^(\.\/)+|\/+$/g, "");
      const attempt = invocation.integer("attempt", 1, 1_000_000) ?? 0;
      const jobId = await idOf(client, word);
      const request = { jobId, attempt, path, list };
      const chunks = client.readArtifacts(request, new AbortController().signal);
      if (target !== undefined && !list) {
        await writeArtifacts(chunks, { path, target, world });
        return 0;
      }
      const found = await Array.fromAsync(chunks, orFail);
      printRows(found, PRINTING, { invocation, world });
      return 0;
    }),
});

const noPath = (from: string) =>
  nlError(
    "invalid_argument",
    `"${from}" is not JOB:PATH`,
    `to copy all artifacts: nl cp ${from}: .`,
  );

const noTarget = (from: string) =>
  nlError("invalid_argument", "no destination specified", `nl cp ${from} .`);

const PRINTING: Printing<ArtifactPiece> = {
  columns: [
    { title: "BYTES", value: ({ sizeBytes }) => `${sizeBytes}` },
    { title: "PATH", value: ({ path }) => path },
  ],
  data: ({ path, sizeBytes, executable }) => ({ path, sizeBytes, executable }),
  name: ({ path }) => path,
};
