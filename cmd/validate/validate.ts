import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { type Args, listFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { report } from "../cli/report-error.ts";
import { inputName } from "../jobs/submit/locate-error.ts";
import { oneOf } from "../jobs/submit/spec-values.ts";
import { isJsonFormat, outputFormat } from "../print/print.ts";
import { KINDS } from "./file-kind.ts";

const FLAGS = {
  file: listFlag("PATH|-", "File or directory of a set, as for nl apply", "f"),
  kind: valueFlag("KIND", `One of ${KINDS.join(", ")} (default: detected from the fields)`),
  lint: switchFlag("Also warn of forms that are often correct (nl help warnings)"),
};

export type ValidateArgs = Args<typeof FLAGS>;

export const validate = command({
  name: "validate",
  summary: "Check job, flow, apply, template and node files without a cluster",
  operation: "local",
  examples: [
    "nl validate jobs.yaml",
    "nl validate deploy/*.yaml",
    "nl validate -f schedules",
    "nl validate --lint schedules.yaml",
    "nl validate --kind node n1.yaml",
  ],
  args: FLAGS,
  positionals: { name: "PATH", min: 1, max: 10_000, orFlags: ["file"] },
  run: async (args, world) => {
    const given = args.kind;
    const kind = given === undefined ? null : oneOf("--kind", given, KINDS);
    const { checkFiles } = await import("./check-files.ts");
    const format = outputFormat(args);
    let exitCode = 0;
    const onFailure = (failure: unknown): void => {
      exitCode = report(failure, world, { exitsAsJob: false, format: args.output ?? null });
    };
    for (const one of await checkFiles({ args, world }, { kind, onFailure })) {
      const line = isJsonFormat(format)
        ? JSON.stringify(versioned({ file: one.file, kind: one.kind }))
        : `${cleanLine(inputName(one.file))}: valid ${one.kind} file`;
      world.out(`${line}\n`);
    }
    return exitCode;
  },
});
