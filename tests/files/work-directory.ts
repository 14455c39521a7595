import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { type History, type Night, resumes, type Writer } from "./history.ts";

/** Every generated file has it in its name, and no definition has it. */
export const PRIVATE_NAME = "payroll";

/** Each writes the files of part `$1`. With `$2`, it is interrupted. */
const WRITERS: Readonly<Record<Writer, string>> = {
  redirection: 'rows "$@" >out/$name-$1',
  rename: 'rows "$@" >partial; [ "$2" ] || mv partial out/$name-$1',
  // As after `tar x` or in a reproducible build, the time says nothing of the content.
  "cp -p": 'rows "$@" >staged; touch -d @1700000000 staged; cp -p staged out/$name-$1',
  "cp -n": '[ "$2" ] || cp -n src/*-$1 out/ || true',
  mv: 'for f in src/*-$1; do [ "$2" ] || [ ! -e $f ] || mv $f out/; done',
  rsync: 'for f in src/*-$1; do [ "$2" ] || [ ! -e $f ] || rsync -t $f out/; done',
  make: 'for f in src/*-$1; do [ "$2" ] || [ ! -e $f ] || make -s out/${f#src/}; done',
};

const NAMES = { fixed: "", dated: "-n$night", clock: "-n$night-a$attempt" } as const;

/** The directory of one history, with its scripts. One copy runs under sh, and one under nl. */
export class WorkDirectory {
  readonly path: string;
  /** Every row that the source has had. */
  readonly rows: string[] = [];
  readonly #history: History;

  constructor(path: string, history: History) {
    this.path = path;
    this.#history = history;
    for (const name of ["", "src", "received"]) {
      mkdirSync(join(path, name), { recursive: true });
      chmodSync(join(path, name), 0o777);
    }
    this.#write("write.sh", writeScript(history));
    this.#write("load.sh", loadScript(history));
    this.#write("Makefile", "out/%: src/%\n\tcp $< $@\n");
    for (const counter of ["loaded", "attempt"]) this.#write(counter, "0\n");
  }

  /** Adds the rows of a night to the source, and prepares its failure. */
  begin(number: number, { failure }: Night): void {
    this.#changeModes();
    this.#write("night", `${number}\n`);
    this.#write("failure", `${failure ?? ""}\n`);
    const isGrowing = resumes(this.#history) && this.#history.names === "fixed";
    // A mirror has files that do not change.
    for (const part of isGrowing && number % 2 === 0 ? [1] : [1, 2]) {
      this.rows.push(`row ${number}.${part}`);
      const rows = this.rows.filter((row) => row.endsWith(`.${part}`)).slice(isGrowing ? 0 : -1);
      const name = `${PRIVATE_NAME}${isGrowing ? "" : `-n${number}`}-${part}`;
      if (resumes(this.#history)) this.#write(`src/${name}`, `${rows.join("\n")}\nend\n`);
    }
  }

  /** The names of the files that the step's patterns match. */
  matches = (): readonly string[] => [...filesIn(this.path).keys()];

  #changeModes(): void {
    if (!this.#history.hasDailyChmod) return;
    for (const name of new Bun.Glob("out/*").scanSync(this.path))
      chmodSync(join(this.path, name), 0o666);
  }

  #write(name: string, text: string): void {
    writeFileSync(join(this.path, name), text);
    chmodSync(join(this.path, name), 0o666);
  }
}

export const PATTERN_DIRECTORIES = ["out", "rare"] as const;

/** The lines of each match below `root`, by the file's name. */
export const filesIn = (root: string): ReadonlyMap<string, readonly string[]> =>
  new Map(
    PATTERN_DIRECTORIES.map((name) => join(root, name))
      .filter((directory) => existsSync(directory))
      .flatMap((directory) =>
        readdirSync(directory).map(
          (name) => [name, readFileSync(join(directory, name), "utf8").trim().split("\n")] as const,
        ),
      ),
  );

const START = "set -e; read night <night; read loaded <loaded; read failure <failure";

function writeScript(history: History): string {
  const { writer, names, cleanup, hasChmod, hasRareFile, isAlone } = history;
  return [
    START,
    "read attempt <attempt; echo $((attempt + 1)) >attempt",
    `name=${PRIVATE_NAME}${NAMES[names]}`,
    'fail() { if [ "$failure" = $1 ]; then echo >failure; exit 1; fi; }',
    'rows() { n=$loaded; while [ $((n += 1)) -le $night ]; do echo row $n.$1; done; [ "$2" ] || echo end; }',
    `part() { ${WRITERS[writer]}; }`,
    "[ -d out ] || mkdir out rare",
    cleanup === "age" && "rm -f out/*-n$((loaded - 1))-* src/*-n$((loaded - 1))-*",
    cleanup === "drain" && isAlone && "rm -f out/*-n$loaded-* src/*-n$loaded-*",
    "fail before",
    "part 1",
    '[ "$failure" != within ] || part 2 interrupted',
    "fail within",
    "part 2",
    hasRareFile && `[ $night != 1 ] || echo end >rare/${PRIVATE_NAME}-rare`,
    hasChmod && "chmod -R a+rX out",
    `[ "$failure" != size ] || head -c 2000000 /dev/zero >out/$name-large`,
    "fail after",
    isAlone && '[ "$NL_PARAM_target" = scratch ] || echo $night >loaded',
  ]
    .filter(Boolean)
    .join("\n");
}

const loadScript = ({ cleanup }: History): string =>
  [
    START,
    'if [ "$failure" = load ]; then echo >failure; exit 1; fi',
    'mkdir received/$night; for step in ${NL_INPUTS:+"$NL_INPUTS"/*}; do [ ! -d "$step" ] || cp -rL "$step"/. received/$night; done',
    "echo $night",
    '[ "$NL_PARAM_target" != scratch ] || exit 0',
    "echo $night >loaded",
    cleanup === "drain" ? "rm -f out/* src/*" : "",
  ].join("\n");
