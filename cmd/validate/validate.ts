import { cleanLine } from "../../engine/lib/clean-text.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { command, valueFlag } from "../cli/command.ts";
import { report } from "../cli/report-error.ts";
import { inputName } from "../jobs/submit/spec-file.ts";
import { oneOf } from "../jobs/submit/spec-values.ts";
import { isJsonFormat, outputFormat } from "../print/print.ts";
import { KINDS } from "./file-kind.ts";

export const validate = command({
  name: "validate",
  summary: "Check job, flow, apply, template and node files without a cluster",
  operation: "local",
  examples: [
    "nl validate jobs.yaml",
    "nl validate deploy/*.yaml",
    "nl validate --kind node n1.yaml",
  ],
  args: {
    kind: valueFlag("KIND", `One of ${KINDS.join(", ")} (default: detected from the fields)`),
  },
  positionals: { name: "FILE", min: 1, max: 1_000 },
  run: async (invocation, world) => {
    const given = invocation.text("kind");
    const kind = given === null ? null : oneOf("--kind", given, KINDS);
    const { checkFile } = await import("./check-file.ts");
    const format = outputFormat(invocation);
    let exitCode = 0;
    for (const file of invocation.positionals) {
      try {
        const checked = await checkFile(file, kind, { invocation, world });
        const line = isJsonFormat(format)
          ? JSON.stringify(versioned({ file, kind: checked }))
          : `${cleanLine(inputName(file))}: valid ${checked} file`;
        world.out(`${line}\n`);
      } catch (failure) {
        // The other files are still checked, so that one run reports them all.
        exitCode = report(failure, world, { exitsAsJob: false, format: invocation.text("output") });
      }
    }
    return exitCode;
  },
});
