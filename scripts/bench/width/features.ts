/**
 * The rows of `bench width`, as shell scripts. They run in an empty directory, with `$N` as the size
 * and these functions:
 *
 * - `nl` is the CLI, `rest PATH` is curl, and `ts CODE` is a program with the TypeScript client `nl`.
 * - `empty` is a Bun program that does nothing, and `sandbox` is `unshare`.
 * - `put` writes `$N` records to SQLite in one synced transaction, and `get` prints them.
 * - `lines FILE` fails unless the file has `$N` lines.
 */

export type Row = {
  readonly name: string;
  readonly run: string;
  /** Fails if the result is wrong. It is not measured. */
  readonly check: string;
  /** The same work without nl. */
  readonly peer: string;
  /** The highest ratio to the CPU time of 1.6.0, at the large size. */
  readonly limit?: number;
};

/** Rows that run in this order, each with what the earlier ones have left. */
export type Feature = {
  /** The small size; the large one is ten times as much. Absent if the work has no size. */
  readonly small?: { readonly count: number; readonly unit: string };
  readonly prepare?: string;
  readonly rows: readonly Row[];
  /** Restores the cluster, so that every round does the same work. */
  readonly cleanUp?: string;
};

const REMOVE_JOB = 'nl rm -y "$(cat job)"';
const NOWHERE = '"require":{"no":"where"}';
const XARGS = "seq $N | xargs -n1 -P12 /bin/echo >peer";
const CAT_LINES = "empty; cat parts/* >peer";
const PIPE = "cat file | cat | cat >/dev/null";
const SPLIT = "seq $N | split -l1 -a4 -";

const local = (name: string, run: string, text: string): Row => ({
  name,
  run: `${run} >out`,
  check: `grep -q '${text}' out`,
  peer: "empty",
});

const read = (name: string, run: string, text: string): Row => ({
  ...local(name, run, text),
  peer: "get",
});

const COMMANDS: Feature = {
  rows: [
    local("nl version", "nl version", "^nl "),
    local("nl run --help", "nl run --help", "Usage"),
    { ...local("Tab, all commands", "nl complete -- ''", "^run$"), limit: 0.5 },
    { ...local("Tab, a command", "nl complete -- ru", "^run$"), limit: 0.5 },
  ],
};

const ONE_JOB: Feature = {
  prepare: `put; nl submit -q -l one=1 --outputs required -- sh -c 'echo hi | tee $NL_OUTPUTS/f' >job
    nl wait "$(cat job)"`,
  rows: [
    read("nl status", "nl status", "leader"),
    read("nl ps", "nl ps --all", "completed"),
    read("Tab, a job", "nl complete -- logs ''", "."),
    read("nl logs, one line", 'nl logs "$(cat job)"', "^hi$"),
    read("nl cp, one file", 'nl cp "$(cat job):f" f; cat f', "^hi$"),
    read("REST list", "rest jobs", "completed"),
    read("REST output, one line", 'rest "jobs/$(cat job)/output"', "^hi$"),
    { ...local("nl run", "nl run -l one=1 -- echo hi", "^hi$"), peer: "empty; sandbox echo hi" },
    { ...local("nl run --here", "nl run -l one=1 --here -- echo hi", "^hi$"), peer: "empty; echo" },
    {
      ...local(
        "TypeScript run",
        `ts 'console.log((await nl.run({ run: "echo hi", labels: { one: "1" } })).stdout)'`,
        "^hi$",
      ),
      peer: "empty; sandbox echo hi",
    },
    {
      ...local("nl submit", "nl submit -q -l one=1 --require no=where -- true", "."),
      peer: "put",
    },
    {
      ...local(
        "REST submit",
        `rest jobs -d '{"command":["true"],"labels":{"one":"1"},${NOWHERE}}'`,
        '"id"',
      ),
      peer: "put",
    },
  ],
  cleanUp: "nl cancel -y -l one=1; nl rm -y -l one=1",
};

const ARRAY: Feature = {
  small: { count: 100, unit: "items" },
  prepare: `mkdir parts; ${SPLIT} parts/`,
  rows: [
    {
      name: "TypeScript map",
      run: `ts 'const items = Array.from({ length: Number(process.env.N) }, (_, at) => at + 1);
        const all = await nl.map(items, { name: "array", command: ["printenv", "NL_ARRAY_ITEM"] }, { maxParallel: 12 });
        process.stdout.write(all.map(({ stdout }) => stdout).join(""))' >out`,
      check: "seq $N | cmp - out; nl ps --all -q --name array >job",
      peer: XARGS,
      limit: 0.6,
    },
    {
      name: "nl logs of an array",
      run: 'nl logs "$(cat job)" | cat >out',
      check: "sed 's/.*| //' out >bare; seq $N | cmp - bare",
      peer: CAT_LINES,
      limit: 0.3,
    },
    {
      name: "REST output of an array",
      run: 'rest "jobs/$(cat job)/output" >out',
      check: "seq $N | cmp - out",
      peer: CAT_LINES,
      limit: 0.3,
    },
  ],
  cleanUp: REMOVE_JOB,
};

const MAPS: Feature = {
  small: { count: 10, unit: "items" },
  rows: [
    {
      name: "nl map",
      run: "seq $N | nl map -j12 --name maps -- /bin/echo >out",
      check: "lines out",
      peer: XARGS,
    },
    {
      name: "nl map --here --outputs",
      run: `seq $N | nl map -j12 --name maps --here --outputs required \\
        -- sh -c 'echo "$1" >"$NL_OUTPUTS/a"; echo' sh {} >out`,
      check: "lines out",
      peer: `seq $N | xargs -n1 -P12 sh -c 'echo "$1" >"peer-$1"' sh`,
    },
  ],
  cleanUp: "nl rm -y --name maps",
};

/** The node is fixed, because a server relays the data of any other. */
const STREAMS: Feature = {
  small: { count: 10, unit: "MB" },
  prepare: "head -c $((N * 1000000)) /dev/urandom >file",
  rows: [
    {
      name: "nl run -i",
      run: "cat file | nl run -i --name input --require node=n1 -- wc -c >out",
      check: 'test "$(cat out)" = $((N * 1000000))',
      peer: "cat file | cat | wc -c",
    },
    {
      name: "nl run -- cat",
      run: "nl run --here --name stream --require node=n1 --output-keep 64Mi -- cat file | cat >out",
      check: "cmp file out; nl ps --all -q --name stream >job",
      peer: "cat file | tee peer | cat >/dev/null",
    },
    {
      name: "nl logs of a stream",
      run: 'nl logs "$(cat job)" | cat >out',
      check: "cmp file out",
      peer: PIPE,
    },
    {
      name: "REST output of a stream",
      run: 'rest "jobs/$(cat job)/output" | cat >out',
      check: "cmp file out",
      peer: PIPE,
    },
    {
      name: "TypeScript logs of a stream",
      run: `ts "for await (const { data } of nl.logs('$(cat job)')) require('fs').writeSync(1, data)" >out`,
      check: "cmp file out",
      peer: PIPE,
    },
  ],
  cleanUp: `${REMOVE_JOB}; nl rm -y --name input`,
};

const FILES: Feature = {
  small: { count: 1_000, unit: "files" },
  rows: [
    {
      name: "outputs",
      // The node packs the files after the job has finished.
      run: `nl submit -q --name files --require node=n1 --outputs required -- sh -c "${SPLIT} \\$NL_OUTPUTS/" >job
        nl wait "$(cat job)" >/dev/null
        until rest "jobs/$(cat job)" | grep -q '"content":"files"'; do sleep 0.3; done`,
      check: ":",
      peer: `mkdir many; ${SPLIT} many/; tar -cf tar many; sync tar`,
      limit: 0.6,
    },
    {
      name: "nl cp of a directory",
      run: 'nl cp "$(cat job):" got/',
      check: "find got -type f >out; lines out",
      peer: "cp -r got peer",
    },
  ],
  cleanUp: REMOVE_JOB,
};

const apply = (flags: string): string =>
  `nl apply -y ${flags} -f set >out 2>err || { cat err >&2; exit 1; }`;

const SCHEDULES: Feature = {
  small: { count: 50, unit: "schedules" },
  // A name that was removed before would bring its history back.
  prepare: `mkdir set; echo schedules: >set/all.yaml
    seq $N | sed "s/.*/  s$$-&: { cron: 0 3 1 7 *, run: echo &, driver: auto }/" >>set/all.yaml`,
  rows: [
    {
      name: "nl apply, new",
      run: apply(""),
      check: 'grep -qx "$N changed" err',
      peer: "put",
      limit: 0.3,
    },
    {
      name: "nl apply, unchanged",
      run: apply(""),
      check: "grep -qx 'nothing to change' err",
      peer: "get",
      limit: 0.3,
    },
    { name: "nl schedule ls", run: "nl schedule ls -q >out", check: "lines out", peer: "get" },
    {
      name: "nl apply --prune",
      run: `echo 'schedules: {}' >set/all.yaml; ${apply("--prune")}`,
      check: 'grep -qx "$N changed" err',
      peer: "put",
    },
  ],
};

const JOBS: Feature = {
  small: { count: 200, unit: "jobs" },
  prepare: `seq $N | sed 's/.*/{"name":"many","command":["echo","&"],${NOWHERE}}/' >jobs`,
  rows: [
    {
      name: "nl submit --jsonl",
      run: "nl submit --jsonl -q -f jobs >out",
      check: "lines out",
      peer: "put",
    },
    {
      name: "nl ps --all",
      run: "nl ps --all --name many --limit $N >out",
      check: "sed -i 1d out; lines out",
      peer: "get",
    },
    {
      name: "nl cancel",
      run: "nl cancel -y -q --name many >out",
      check: "lines out",
      peer: "put",
    },
    {
      name: "nl rm",
      run: "nl rm -y -q --name many --state cancelled >out",
      check: "lines out",
      peer: "put",
    },
  ],
};

export const FEATURES: readonly Feature[] = [
  COMMANDS,
  ONE_JOB,
  MAPS,
  ARRAY,
  STREAMS,
  FILES,
  SCHEDULES,
  JOBS,
];
