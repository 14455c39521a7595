import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { runProgram } from "./run-program.ts";

/** Command lines for GNU parallel and `nl map` that must print the same and leave the same files. */

type Lines = readonly [peer: string, nl: string];

const NAMES = [
  "plain.txt",
  "two  spaces.tar.gz",
  `it's "quoted".txt`,
  "$(touch run); `touch run` & *.txt",
  "{} {1} {#} $& \\n.txt",
  "-n",
  "new\nline.txt",
  "größe 名.d/.hidden",
];

const FILES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(NAMES.map((name, at) => [`in/${name}`, `${name}\n`.repeat(at + 1)])),
  names: NAMES.map((name) => `in/${name}\0`).join(""),
  lines: "a b\n\n  padded  \n$HOME\n-e\nback\\slash\n#\n~\n",
  "sheet.tsv": "sample\tread file\ns 1\tin/plain.txt\no'neil\tin/two  spaces.tar.gz\n",
  "sheet.csv": `\uFEFFsample,read file\r\n"s 1",in/plain.txt\r\no'neil,"in/two  spaces.tar.gz"\r\n`,
  pairs: "a, 1\nb c,$(touch run)\n,\n{2},{1}\n",
  commands: `echo one | tr a-z A-Z\n\nfor i in 1 2; do echo "$i"; done >two\necho '{}' "\${#}"\n`,
};

/** The command is a list of arguments. */
const program = (line: string): Lines => [
  line.replace("MAP", "parallel -q"),
  line.replace("MAP", "map"),
];

const script = (line: string): Lines => [
  line.replace("MAP", "parallel"),
  line.replace("MAP", "map --shell"),
];

const ALWAYS: readonly Lines[] = [
  program("MAP -- printf '[%s]' rate={1} {2/.} {} ::: 0.1 'a b' ::: d/x.y \"it's\""),
  script("MAP -0 -- 'gzip -n <{} >{.}.gz' <names"),
  script("MAP -0 -n 3 -- 'printf \"[%s]\" {#} {/}; echo' <names"),
  [
    "parallel --header : -q -- cp {'read file'} {sample}.out <sheet.tsv",
    "map --csv --header -- cp {'read file'} {sample}.out <sheet.csv",
  ],
];

const LONG: readonly Lines[] = [
  program("MAP -- printf '[%s]' <lines"),
  program("MAP -0 -- printf '[%s]' {} {.} {/} {//} {/.} {#} <names"),
  program("MAP -0 -- cp {} {}.bak <names"),
  program("find in -name '*.txt' -print0 | sort -z | MAP -0 -- wc -l"),
  program("MAP -0 -- grep -cE '^.{0,99}$' {} <names"),
  program("MAP -- echo {1} {1/} ::: a/b 'c d'"),
  program("MAP -- printf '[%s]' ::: a '' ::: 'b c' '*'"),
  program("MAP -- echo {3}-{2}-{1} {#} ::: a b ::: c d ::: e f"),
  program("MAP -- printf '[%s]' x{}y {.} ::: a.b ::: 'c d.e'"),
  program("MAP -- echo {-1} {-2/} ::: a/b ::: c d"),
  program("MAP -- mkdir -p out/{1}/{2} ::: x 'y z' ::: 1 '$2'"),
  program("MAP --tag -- echo {2} ::: a 'b  c' ::: \"it's\""),
  program("MAP --tag -- printf '%s\\n' {} end <lines"),
  program("MAP --colsep , -- printf '[%s]' {2} {1} <pairs"),
  program("MAP --colsep , -- printf '[%s]' <pairs"),
  program("MAP --colsep '\\t' -- echo {2//} {2/.} {1} <sheet.tsv"),
  program("printf 'a   b\\nc \\t d\\n' | MAP --colsep '\\s+' -- echo {2}:{1}"),
  program("MAP --colsep : -- echo {2} ::: a:b c:d"),
  program("MAP -n 3 -- printf '[%s]' {#} {} <lines"),
  program("MAP -0 -n 5 -- md5sum <names"),
  program("seq 5 | MAP -n 2 -- printf '[%s]' {2} {1}"),
  program("MAP -- sh -c 'printf \"[%s]\" \"$2\" \"$1\"' sh {1} {2} ::: 'a;b' ::: '$c'"),
  program("MAP -- sed s/plain/{1}/ {2} ::: x y ::: in/plain.txt in/two*"),
  program("MAP --line-buffer --tag -- printf '%s\\n' 1 2 {} ::: a b c"),
  script("MAP -0 -- 'wc -c <{} | tr -d \" \"' <names"),
  script("MAP -0 -- 'mkdir -p out/{//} && cp {} out/{//}/{#}-{/}' <names"),
  script("MAP -0 -- cat {} '|' wc -l <names"),
  script("MAP -- 'printf \"[%s]\"' <lines"),
  script("MAP -- 'x={}; echo \"$x\" ${#x}' <lines"),
  script("MAP -0 -- 'n=$(wc -l <{}); [ $n -gt 3 ] && echo {#} || echo few' <names"),
  // A script stops at its first failed command, unless it has `set +e`.
  ["parallel -- 'false; echo {}' ::: a", "map --shell -- 'set +e; false; echo {}' ::: a"],
  [
    "parallel -- 'set -e; false; echo {}' ::: a || echo failed",
    "map --shell -- 'false; echo {}' ::: a || echo failed",
  ],
  script("MAP -- 'f() { printf \"[%s]\" \"$1\" {}; }; set -- x; f y' ::: 'a b'"),
  script("MAP -- 'echo {1} >{1}_{2}.log' ::: a 'b c' ::: 1 '>2'"),
  script("MAP -- 'printf \"[%s]\" {} x{}y' ::: 'a b' ::: '' '*'"),
  script("MAP --colsep , -- 'printf \"%s=%s\\n\" {1} {2} | rev' <pairs"),
  script("MAP -0 -- \"awk '{print NF}' {} | sort -u\" <names"),
  script("MAP -- 'case {} in *.txt) echo text;; *) echo other;; esac' ::: 'a b.txt' '*'"),
  script("MAP -n 2 -- 'for x in {}; do echo \"<$x>\"; done' <lines"),
  script("MAP ::: 'echo a; echo b' 'echo c >c'"),
  script("MAP ::: echo 'printf %s' ::: a 'b c'"),
  script("MAP --dry-run -- 'gzip <{} >{.}.gz' ::: a.txt 'b c.txt'"),
  script("MAP -0 --dry-run -- 'cat {} >{.}.copy' <names | sh"),
  program("MAP -0 --dry-run -- printf '[%s]' {/} <names | sh"),
  ["parallel <commands", "map --shell <commands"],
  [
    "parallel --header : -- echo {rate} {seed} ::: rate 0.1 0.2 ::: seed 1 2",
    "map --header -- echo {rate} {seed} ::: rate 0.1 0.2 ::: seed 1 2",
  ],
  [
    "parallel --header : --colsep '\\t' -- 'wc -l <{2} >{sample}.n' <sheet.tsv",
    "map --header --csv --shell -- 'wc -l <{2} >{sample}.n' <sheet.csv",
  ],
  ["xargs -0 -n 3 printf '[%s]' first <names", "map -0 -n 3 -- printf '[%s]' first <names"],
];

const lab = new Lab();
afterAll(() => lab.close());

describe.skipIf(isMissing("parallel"))("nl map", async () => {
  const cluster = await LocalCluster.allocate(lab, "dev");
  const functions = `set -o pipefail
    parallel() { PARALLEL_SHELL=/bin/sh command parallel --will-cite -k "$@"; }
    map() { ${cluster.shellCommand("map", "--here", "-k")} "$@"; }`;
  let runs = 0;

  async function outcome(line: string) {
    const cwd = lab.path(`run-${runs++}`);
    for (const [name, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true });
      writeFileSync(join(cwd, name), text);
    }
    const command = ["bash", "-c", `${functions}\n${line}`];
    const { stdout } = await runProgram(command, { cwd, env: cluster.env });
    const files = readdirSync(cwd, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [relative(cwd, path), entry.isFile() ? readFileSync(path, "latin1") : null];
    });
    return { stdout, files: Object.fromEntries(files) };
  }

  beforeAll(async () => {
    expect(await cluster.up("--nodes", "1", "--driver", "process")).toMatchObject({ code: 0 });
  });

  test.each([...ALWAYS, ...(runsTier("release") ? LONG : [])])(
    "does the same as %s",
    async (peer, nl) => {
      const [expected, actual] = await Promise.all([outcome(peer), outcome(nl)]);

      expect(actual).toEqual(expected);
    },
  );

  test("with --line-buffer prints a line before its run has finished", async () => {
    const waiting = "echo {} waits; printf 'to '; until [ -e seen ]; do sleep 0.05; done; echo end";
    const reader = '{ read -r line; touch seen; echo "$line"; cat; }';

    const { stdout } = await outcome(`map --line-buffer --shell -- "${waiting}" ::: a | ${reader}`);

    expect(stdout).toBe("a waits\nto end\n");
  });
});
