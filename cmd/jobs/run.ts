import { TO_RUN_LATER } from "../cli/alternatives.ts";
import { type Args, inGroup, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { UsageError } from "../cli/usage-error.ts";
import { TYPE_ARGS } from "../templates/type-flags.ts";
import { runJob } from "./submit/run-job.ts";
import { SPEC_ARGS } from "./submit/spec-flags.ts";

const NO_TERMINAL =
  "use -i alone to forward standard input, or nl exec to open a shell in a running job";
const FOREIGN = {
  "--at": TO_RUN_LATER,
  "-t": NO_TERMINAL,
  "--tty": NO_TERMINAL,
  "-it": NO_TERMINAL,
  "-ti": NO_TERMINAL,
  "--publish": "use --network host, if the node allows it",
  "-f": "nl submit --wait -f FILE",
  "--file": "nl submit --wait -f FILE",
} as const;

const FLAGS = {
  ...SPEC_ARGS,
  array: inGroup(
    "arrays",
    valueFlag("N", "Submit an array of N elements; needs --detach (nl map streams the output)"),
    1,
  ),
  ...TYPE_ARGS,
  interactive: switchFlag("Forward standard input to the job", "i"),
  rm: inGroup("sandbox", switchFlag("Has no effect: a job's container is always removed")),
  detach: switchFlag("Print the job id and return without waiting", "d"),
};

export type RunArgs = Args<typeof FLAGS>;

export const run = command({
  name: "run",
  summary: "Run a command in the cluster, stream its output and return its exit code",
  operation: "Jobs.SubmitJob",
  examples: [
    "nl run -- echo hello",
    "nl run --here -- ls -l",
    "nl run --timeout 10m --retries 2 -e STAGE=test -- sh -c 'echo $STAGE'",
    "tar c src | nl run -i -- tar t",
    'nl run -v "$PWD/src:/data:ro" -- du -sh /data',
    "nl run --copy config.json:/work/ --stdin query.sql -- cat /work/config.json -",
    "nl run --driver process --upload . -- make test",
    "nl run --secret db-password:PASSWORD -- sh -c 'echo $PASSWORD | wc -c'",
    "nl run --type data_analysis --payload sales.csv",
    "nl run --all-nodes -j 1 -- uptime",
    "nl run -d -- sleep 60",
  ],
  args: FLAGS,
  foreign: FOREIGN,
  takesCommand: true,
  async run(args, world) {
    if (args.jobCommand.length === 0 && args.type === undefined) {
      throw new UsageError("no command specified", "try: nl run -- echo hello");
    }
    return runJob({ args, world, detach: args.detach === true });
  },
});
