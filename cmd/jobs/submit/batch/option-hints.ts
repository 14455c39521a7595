/** What to do about an option of sbatch that nl does not apply. A hint names only its command's flags. */

export type OptionHints = Readonly<Record<string, string>>;

const COMMON_HINTS: OptionHints = {
  licenses: "write NAME:COUNT, joined by commas (nl help resources)",
  hold: "remove it, and submit the script when it should run",
  "test-only": "remove it to run the script",
  wrap: "put the command in the script",
  array: "write indexes such as 0-99%10 or 1,3,5-9:2, at most 100,000 (nl help arrays)",
  dependency: "use afterok, afternotok, afterany or singleton, joined by commas",
  begin: "use a schedule (nl help schedules)",
};

const ONE_TASK = "the job has the CPUs and memory of one task; use --cpu and --memory, or sbatch";

export const SUBMIT_HINTS: OptionHints = {
  ...COMMON_HINTS,
  output: "use nl logs, or add --here",
  error: "use nl logs, or add --here",
  input: "use --stdin FILE, or add --here",
  partition: "use --require partition=NAME, and start nodes with --label partition=NAME",
  constraint: "use --require KEY=VALUE",
  nodelist: "use --require node=NAME",
  "mail-type": "use --notify mailto:ADDRESS to report a failure, or sbatch",
  "mail-user": "use --notify mailto:ADDRESS",
  chdir: "use --here, --upload DIR, or --volume DIR:DIR --workdir DIR",
  export: "use --env NAME",
  gres: "use --gpus N for GPUs, and --reserve NAME=N for other resources",
  mem: "use --memory SIZE",
  "mem-per-cpu": "use --memory SIZE",
  "cpus-per-task": "use --cpu N",
  time: "use --timeout TIME, at most 720h",
  deadline: "remove it; --timeout limits the run time",
  reservation: "remove it; use a schedule for its time, and --require for its nodes",
  wait: "use nl submit --wait",
  nice: "use --priority 0-100",
  qos: "use --priority 0-100",
  ntasks: ONE_TASK,
  "ntasks-per-node": ONE_TASK,
  nodes: "use --array N; a job runs on one node",
  account: "use --label account=NAME",
};

const SIZE = "write a size such as 500M or 4G, in only one of the options for memory";
const COUNT = "write a number above 0";

export const SBATCH_HINTS: OptionHints = {
  ...COMMON_HINTS,
  partition: "every node is in the partition nl",
  exclusive: "request the CPUs that the job needs with --cpus-per-task",
  gres: "use --gpus=N for GPUs, and --licenses=NAME:N for other resources",
  mem: SIZE,
  "mem-per-cpu": SIZE,
  "cpus-per-task": COUNT,
  ntasks: COUNT,
  "ntasks-per-node": COUNT,
  nodes: COUNT,
  time: "write MINUTES, HH:MM:SS or DAYS-HH",
  deadline: "remove it; --time limits the run time",
  reservation: "remove it",
};

export const hintFor = (hints: OptionHints, option: string): string =>
  Object.hasOwn(hints, option) ? `${hints[option]}` : "nl has no equivalent";
