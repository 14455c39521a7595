import { type Nl, type TimedRow, timeScript } from "./lab/timed-row.ts";

/** Shell scripts that move a random file. They run in a new directory, and `nl` is the CLI. */
type DataCase = {
  readonly name: string;
  /** Not timed. */
  readonly prepare: string;
  readonly nl: string;
  /** Fails if nl's result is wrong. Not timed. */
  readonly check: string;
};

const RELEASE_MEGABYTES = 100;

export const RANDOM = 'head -c "$BYTES" /dev/urandom';
const DIRECTORY = `mkdir in; ${RANDOM} >in/file; echo 1 >in/small`;
const UPLOAD = "run --upload in -- cat small >read";
const CHANGED = `${DIRECTORY}; nl ${UPLOAD}; echo 2 >in/small`;
/** `nl cp` reads from the task host until the artifact is sealed, which a dependent job awaits. */
const ARTIFACT = `nl submit -q --require node=n1 --artifact file \\
    -- sh -c "head -c $BYTES /dev/urandom >file; cksum <file" >job
  nl run --require node=n1 --after "$(cat job)" -- true`;

const CASES: readonly DataCase[] = [
  {
    name: "upload",
    prepare: DIRECTORY,
    nl: `nl ${UPLOAD}`,
    check: "cmp read in/small",
  },
  {
    name: "upload, one byte changed",
    prepare: CHANGED,
    nl: `nl ${UPLOAD}`,
    check: "cmp read in/small",
  },
  stepCase("step to step, one node", "n1"),
  stepCase("step to step, two nodes", "n2"),
  copyCase("nl cp from the holder", "$FIRST"),
  copyCase("nl cp through another server", "$SECOND"),
];

export const DATA_ROWS: readonly TimedRow[] = CASES.map((one) => ({
  name: `${one.name}, ${RELEASE_MEGABYTES} MB`,
  time: (nl) => measure(nl, one),
}));

function stepCase(name: string, readingNode: string): DataCase {
  return {
    name,
    prepare: ":",
    nl: `job=$(nl submit -q --require node=n1 --name first --artifact file \\
        -- sh -c "head -c $BYTES /dev/urandom >file")
      nl run --require node=${readingNode} --after "$job" -- sh -c 'cat first/file | wc -c' >read`,
    check: 'test "$(cat read)" = "$BYTES"',
  };
}

function copyCase(name: string, address: string): DataCase {
  return {
    name,
    prepare: ARTIFACT,
    nl: `nl --addr ${address} cp "$(cat job):file" received`,
    check: 'test "$(cksum <received)" = "$(nl logs "$(cat job)")"',
  };
}

async function measure(nl: Nl, one: DataCase): Promise<number> {
  const shell = await newShell(nl, RELEASE_MEGABYTES);
  // Neither build pays for writing back the files of the other.
  await shell(`${one.prepare}; sync -f .`);
  const millis = await shell(one.nl);
  await shell(`${one.check}; sync -f .`);
  return millis;
}

/** Empties the scratch directory, and returns a function that times scripts in it. */
export async function newShell({ cluster, command, directory }: Nl, megabytes: number) {
  const [first, second] = cluster.addresses;
  const work = `'${directory}/data'`;
  await timeScript(`rm -rf ${work} && mkdir ${work}`);
  const setup = `set -e; cd ${work}; nl() { ${command} "$@"; }; export XDG_CACHE_HOME="$PWD/cache"
    BYTES=${megabytes * 1e6} FIRST=${first} SECOND=${second}`;
  // The last line is no number, which `timeScript` would take for the time.
  return (script: string): Promise<number> => timeScript(`${setup}\n${script}\necho done >&2`);
}
