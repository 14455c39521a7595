import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { runsTier } from "../../../tests/support/tier.ts";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { literalCommand } from "../../model/jobs/default-name.ts";
import { ITEM_SCRIPT } from "../../model/jobs/script-file.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../drivers/task-driver.ts";
import { withInterpreter } from "./script-command.ts";

const attemptId = `testscript.${process.pid}` as AttemptId;
const directory = mkdtempSync(join(tmpdir(), "nl-script-"));
afterAll(() => {
  for (const path of [directory, `/tmp/nl-task-${attemptId}`])
    rmSync(path, { recursive: true, force: true });
});

/** A directory for `PATH`, whose `sh` is that shell. */
function withSh(shell: string): string {
  const path = mkdtempSync(join(directory, "path-"));
  symlinkSync(Bun.which(shell) ?? shell, join(path, "sh"));
  return path;
}

const SYSTEM = "/usr/bin:/bin";
const onlySh = withSh("sh");

const launchFor = (command: readonly string[], env = {}): TaskLaunch => ({
  attemptId,
  fence: 1,
  clusterId: "c",
  directory: "",
  env,
  spec: { ...SPEC_DEFAULTS, name: "", command, image: "", env: {}, labels: {} },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});

async function run(script: string, variables: Readonly<Record<string, string>> = {}) {
  const env = { PATH: SYSTEM, NL_JOB_ID: "testscript", NL_ATTEMPT: `${process.pid}`, ...variables };
  const launch = launchFor(["sh", "-ec", script], env);
  const { spec } = await withInterpreter(launch, { hasSandbox: false });
  // In a process group of its own, as a job is, a script can use `kill 0`.
  const options = { env, cwd: directory, stdin: Buffer.from("input"), detached: true };
  const { exitCode, stdout } = Bun.spawnSync([...spec.command], options);
  return { exitCode, stdout: stdout.toString() };
}

test.each([
  "#!/bin/bash",
  "#! /bin/bash -",
  "#!/bin/bash\r",
  "#!/bin/bash # for braces",
  "#!/elsewhere/bash",
  "#!/usr/bin/env bash",
  "#!/usr/bin/env -S A=1 bash --norc -u",
])("%j runs the script in bash, with -e", async (line) => {
  const ran = await run(`${line}\necho {1..3} $#; false; echo unreached`);

  expect(ran).toEqual({ exitCode: 1, stdout: "1 2 3 0\n" });
});

test("a shell of the #! line gets its own options, and no rules for pipes", async () => {
  expect(await run("#!/bin/bash -uo pipefail\nfalse | true")).toMatchObject({ exitCode: 1 });
  expect(await run("#!/bin/sh\nfalse | true")).toMatchObject({ exitCode: 0 });
});

test.each(["#!/usr/bin/perl -w", "#!/usr/bin/env perl -w", "#!/usr/bin/env -S perl -w"])(
  "%j gets the input, no arguments, and a script that its children can read",
  async (line) => {
    const ran = await run(`${line}\nprint <STDIN>, 0 + @ARGV, $^W, \`head -c 2 $0\`; exit 3`);

    expect(ran).toEqual({ exitCode: 3, stdout: "input01#!" });
  },
);

test.each([
  ["#!/usr/bin/env bash", onlySh],
  ["#!/no/such/python", SYSTEM],
])("%j fails the job if it is not installed", async (line, path) => {
  expect(await run(`${line}\necho ran`, { PATH: path })).toEqual({ exitCode: 127, stdout: "" });
});

test.each([
  [["sh", "-ec", "echo\n#!/bin/bash"]],
  [["sh", "-ec", "#!\necho"]],
  [["sh", "-c", "#!/bin/bash\necho"]],
  [["sh", "-ec", "#!/bin/bash\necho", "name"]],
  [["sh", "-ec", "a || b 'c | d' # e | f\ncase $1 in g|h) ;; esac"]],
  [["sh", "-c", "a | b"]],
  [literalCommand(["sh", "-ec", "a | b"])],
])("%j runs as it is", async (command) => {
  const launch = launchFor(command);

  expect(await withInterpreter(launch, { hasSandbox: true })).toBe(launch);
});

test("an item that is a script has the same rules", async () => {
  const codeOf = async (item: string) => (await run(ITEM_SCRIPT, { NL_ARRAY_ITEM: item })).exitCode;

  expect(await codeOf("false; true")).toBe(1);
  expect(await codeOf("false | true")).toBe(1);
  expect(await codeOf("yes | head -1")).toBe(0);
});

test("a script that stops at a pipe before && names the line", async () => {
  const { stdout } = await run("exec 2>&1\nfalse | cat && echo next\necho end");

  expect(stdout).toStartWith("nl: line 2: a part of the pipe before && failed");
});

test("a pipe needs no other shell than sh", async () => {
  const ran = await run("echo ran; (exit 3) | :", { PATH: onlySh });

  expect(ran).toEqual({ exitCode: 3, stdout: "ran\n" });
});

test("without a shell that has pipefail, a script that sets it does not start", async () => {
  const hasOption = Bun.spawnSync(["sh", "-c", "set -o pipefail"]).success;

  const ran = await run("echo ran; set -o pipefail; : | :", { PATH: onlySh });

  expect(ran).toEqual(hasOption ? { exitCode: 0, stdout: "ran\n" } : { exitCode: 127, stdout: "" });
});

/** `gives` says whether the part prints lines with a 1, if it reads some. */
type Part = { readonly text: string; readonly gives: boolean; readonly fails?: true | "untested" };

const PRELUDE = `# Größe 😀 | pipefail
broken() { false; true; }
many() { while :; do echo 1; done; }`;

const FIRST: readonly Part[] = [
  { text: "echo 'é|1 😀'", gives: true },
  { text: "LC_ALL=C seq 30000", gives: true },
  { text: "printf '1%0999d\\n' $(seq 99 | cat)", gives: true },
  { text: "for n in 1 2; do seq 20000; done", gives: true },
  { text: "cat <<END", gives: true },
  { text: "grep absent /dev/null", gives: false },
  { text: "grep 1 /no/such/file", gives: false, fails: true },
  { text: "grep 1 </no/such/file", gives: false, fails: true },
  { text: "sh -c 'exit 3'", gives: false, fails: true },
  { text: "{ false | cat; }", gives: false, fails: true },
  // A shell ignores -e in a condition.
  { text: "broken", gives: false, fails: "untested" },
];
const MIDDLE: readonly Part[] = [
  { text: "cat", gives: true },
  { text: "head -1", gives: true },
  { text: "LC_ALL=C grep 1", gives: true },
  { text: "grep 'ab\\\\sent'", gives: false },
  { text: "false", gives: false, fails: true },
];
const LAST = [
  "cat >/dev/null",
  "head -1 >out",
  "false",
  "grep -q 1",
  "grep 1 >/dev/null",
  "grep 1 >out",
  "grep -q 1 >out",
] as const;

/** Each prints `ok` if the pipe succeeds. A here-document of the pipe is in `body`. */
const CONTEXTS: readonly {
  readonly write: (pipe: string, body: string) => string;
  readonly isTested?: true;
}[] = [
  { write: (pipe, body) => `${pipe}${body}\necho ok` },
  { write: (pipe, body) => `x=$(${pipe}${body}\n)\necho ok` },
  { write: (pipe, body) => `x=\`${pipe}${body}\n\`\necho ok` },
  { write: (pipe, body) => `f() { ${pipe}${body}\n}\nf\necho ok` },
  { write: (pipe, body) => `if ${pipe}; then echo ok; fi${body}`, isTested: true },
  { write: (pipe, body) => `${pipe} && echo ok${body}`, isTested: true },
  { write: (pipe, body) => `! ${pipe} || echo ok${body}`, isTested: true },
  { write: (pipe, body) => `f() { ${pipe}${body}\n}\ng() { f; }\ng && echo ok`, isTested: true },
  { write: (pipe, body) => `cat <<OUT\n$(${pipe} && echo ok${body}\n)\nOUT`, isTested: true },
];

const pipes = fc.record({
  first: fc.constantFrom(...FIRST),
  middle: fc.array(fc.constantFrom(...MIDDLE), { maxLength: 2 }),
  last: fc.constantFrom(...LAST),
  bar: fc.constantFrom("|", " | ", " |\n  ", " \\\n | ", " | # ü\n"),
  context: fc.constantFrom(...CONTEXTS),
});

/** The rule, as the manual states it. */
function succeeds(before: readonly Part[], last: string, isTested: boolean): boolean {
  const isGrep = last.startsWith("grep");
  const lastSucceeds = isGrep ? before.every(({ gives }) => gives) : last !== "false";
  if (isGrep && !last.endsWith(">out") && (isTested || last.includes("-q"))) return lastSucceeds;
  return lastSucceeds && !before.some(({ fails }) => fails === true || (fails && !isTested));
}

/** With it, a part waits until the subshell that reads the exit codes has reached a given point. */
const WITH_FIFO = "rm -f fifo; mkfifo fifo";

/** It sends SIGTERM to the whole job after `wait`, and is slow to handle that signal itself. */
const savingPart = (wait: string): string =>
  `sh -c 'trap "sleep 0.1; echo saved >&3" TERM; ${wait}; kill 0'`;

for (const shell of ["dash", "bash", "busybox"]) {
  describe.skipIf(Bun.which(shell) === null)(`where sh is ${shell}`, () => {
    const env = { PATH: `${withSh(shell)}:${SYSTEM}` };

    test("a pipe fails exactly if the rule says so", async () => {
      const property = fc.property(pipes, async ({ first, middle, last, bar, context }) => {
        const body = first.text.includes("<<") ? "\n1 | ü\nEND" : "";
        const before = [first, ...middle];
        const pipe = [...before.map(({ text }) => text), last].join(body ? " | " : bar);
        const script = context.write(pipe, body);
        // BusyBox also ignores -e in a command substitution.
        fc.pre(!(shell === "busybox" && first.fails === "untested" && script.startsWith("x=")));

        const { stdout } = await run(`${PRELUDE}\n${script}`, env);

        expect(stdout.trim()).toBe(succeeds(before, last, context.isTested ?? false) ? "ok" : "");
      });

      const seed = shell.charCodeAt(1) + shell.charCodeAt(0);
      await fc.assert(property, { seed, numRuns: runsTier("ci") ? 50 : 15 });
    });

    test.each([
      ["sh -c 'exit 3' | gzip >out; echo unreached", 3, ""],
      ["many | head -1", 0, "1\n"],
      ["broken() { false; echo late; }; broken | cat", 1, ""],
      ["set +e; (exit 7); echo $? | cat; false | cat; echo $?", 0, "7\n1\n"],
      ["sh -c 'echo down; exit 3' | grep -q down", 0, ""],
      ["sh -c 'echo -q; exit 3' | grep -e -q", 3, "-q\n"],
      ["f() { sh -c 'echo a; exit 3' | grep a; }; f >out && echo uploaded", 3, ""],
      ["f='a b'; echo 1 | cat >$f$(echo c d | cat); echo \"`cat <$f'c d' | cat`\"", 0, "1\n"],
      ["for n in 1 2; do [ $n = 1 ] && echo $n; done | sort", 0, "1\n"],
      ["seq 2 | while read n; do test $n && echo $n | grep -q 1 && echo $n; done | cat", 0, "1\n"],
      ["{ echo 1; [ -f absent ] && cat <<END\n2\nEND\n} 2>&1 | cat", 0, "1\n"],
      ["(if :; then grep -q 1 /dev/null && echo 1; fi) | wc -l", 0, "0\n"],
      ["for n in 1; do [ $n = 1 ] && (exit 3) && echo $n; done | cat", 3, ""],
      ["{ (exit 3) && echo dumped; } | cat", 3, ""],
      ["{ echo 1; [ -s absent ]; } | cat", 1, "1\n"],
      ["echo 1 | gzip | zgrep absent | wc -l", 0, "0\n"],
      ["set +o pipefail; false | true", 0, ""],
      ["set -o pipefail; yes | head -1", 141, "y\n"],
      ["cat | wc -c; echo $0 $#", 0, "5\nsh 0\n"],
      ["false | true\nif", 1, ""],
      ["set +e; (echo down; exit 3) | grep down; if [ $? = 0 ]; then exit 5; fi", 5, "down\n"],
      ["set +e; (echo down; exit 3) | grep down; code=$?; exit $code", 0, "down\n"],
      ["set +e; (echo 1; exit 3) | grep 1 >out; exit $?", 3, ""],
      ["(echo 1; exit 3) | grep 1; echo $?", 3, "1\n"],
      ["(exit 3) | (exit 4) | cat", 4, ""],
      ["sh -c 'kill -9 $PPID' | cat", 137, ""],
      ["pgrep no-such-program | wc -l", 0, "0\n"],
      ["(exit 3) | cat & wait $!", 3, ""],
      ["sleep 9 & a=$!; (exit 3) | cat & b=$!; kill $a; wait $b", 3, ""],
      ["(exit 3) | cat & p=$!; kill -0 $p || :; if false; then kill $p; fi; wait $p", 3, ""],
      ["echo 1 | diff - /dev/null | cat >out && echo next; echo end", 1, ""],
      ["for n in 1; do : && (exit 3) | cat | cat && echo next; done; echo end", 1, ""],
      ["(exit 3) | cat && echo next", 3, ""],
      ["(exit 3) | cat && echo next || echo other; echo end", 0, "other\nend\n"],
      ["if (exit 3) | cat && echo next; then :; fi; echo end", 0, "end\n"],
      ["f() { (exit 3) | cat && echo next; }; f || echo $?", 0, "3\n"],
      ["f() { (exit 3) | cat && return; return 1; }; if f; then :; else echo no; fi", 0, "no\n"],
      ["f() { for n in 1; do (exit 3) | cat && :; done; }; g() { f; }; g || echo $?", 0, "3\n"],
      ["{ (exit 3) | cat && echo next; } >log 2>&1 || echo $?", 0, "3\n"],
      ['f() { (exit 3) | cat && :; }; try() { "$@"; }; try f || echo $?', 0, "3\n"],
      ["f() { (exit 3) | cat && echo next; echo end; }; [ f = f ] && f", 1, ""],
      ["(exit 3) | cat && :; echo $?", 0, "3\n"],
      ["! (exit 3) | cat && echo next; echo end", 0, "next\nend\n"],
      ["set +e; (exit 3) | cat && echo next; echo end", 0, "end\n"],
      ["exec 3>&1 >&-; (exit 3) | cat", 3, ""],
      ["(exit 3) | cat & wait $! || exit 4", 4, ""],
      ["exec 7>&1 8>&1; echo 1 | { cat >&7; echo 2 >&8; (exit 3) | cat; }", 3, "1\n2\n"],
      ["exec 3>&1 4>&1 5>&1 6>&1 7>&1 8>&1 9>&1; false | cat", 1, ""],
    ])("%j exits with %d", async (script, exitCode, stdout) => {
      expect(await run(`${PRELUDE}\n${script}`, env)).toEqual({ exitCode, stdout });
    });

    test.each([
      `alias say=echo\nsay -n {1..2} "a\\tb"\necho "$(false; echo late)"
{ no-such-program || true; } 2>&1 | tr -cd 0-9`,
      "UID=1; echo $UID | cat",
      "GROUPS='adm staff'; SECONDS=1.5; echo $GROUPS $SECONDS | cat",
      String.raw`echo 'C:\x64 "\u0022"' A=~/x "$[0]" | cat`,
      // The order of a pattern's files depends on the locale in the same way.
      "export LC_ALL=C.UTF-8; x=é; expr $" + "{#x} | cat",
      "IFS=134; seq 100000 | head -1; grep absent /dev/null | wc -l",
      "time seq 3 | wc -l",
      "(set -x; true | true) 2>&1 | wc -l",
      "echo 'has() { yes | grep -q y; }' >lib; . ./lib; has && echo yes | cat",
      "trap 'yes | head -1' EXIT; eval 'yes | grep -q y' && echo yes | cat",
      ": | sh -c 'echo $$ >pid' & wait; [ $! = $(cat pid) ]",
      `: | sh -c 'echo $$ >pid' & p=$!; wait; [ $p = $(cat pid) ]; kill "$p" || wait $p || :`,
      `: | sh -c 'echo $$ >pid' & p=$!; f() { kill $p || :; wait $p || true; }; wait; f; [ $p = $(cat pid) ]`,
      "f() { echo 1 | grep 2 | wc -l; seq 2 | grep -q 3 || echo end; }; trap f EXIT",
      "alias grep='grep -i'\necho A | grep a | cat",
      "exec 3>&1 >&-; seq 2 | cat >&3; echo 3 | cat || echo closed >&3",
      "echo 1 | (cat; exit 4) && echo next; (exit 3) | false && echo next; yes | head -1 && echo end",
      "f() { : | (exit 4) && echo next; }; f; echo end",
      "f() { echo 1 | diff - /dev/null | cat >out && :; echo more; }; f || true; echo end",
      "f() { echo 1 | (cat) }; if f; then echo 2 | while read n; do echo $n; done fi",
      "echo 1 | ls /proc/self/fd; x=$(: | { sleep 9 >/dev/null 2>&1 & echo $!; }); kill $x",
      "x=$(echo 1 | cat - /dev/fd/3 3<<END\n2\nEND\n); echo $x | cat - <<END\n$x\nEND",
    ])("%j does what it does without the rules", async (script) => {
      const plain = Bun.spawnSync(["sh", "-ec", script], { env, cwd: directory });

      const ran = await run(script, env);

      expect(ran).toEqual({ exitCode: plain.exitCode, stdout: plain.stdout.toString() });
    });

    test("a script runs although the rules make it too long for one argument", async () => {
      const unused = "if false; then echo '😀' | cat; fi\n".repeat(1_000);
      const end = "yes | head -1; echo $0 $# | cat; (exit 3) | cat; echo unreached";

      const ran = await run(`cat <<END | wc -c\n${"😀".repeat(20_000)}\nEND\n${unused}${end}`, env);

      expect(ran).toEqual({ exitCode: 3, stdout: "80001\ny\nsh 0\n" });
    });

    test.each([
      ":",
      "trap '' HUP; :",
      "(trap '' TERM; :)",
      "stop() { trap '' TERM; kill 0; }; trap stop INT; :",
    ])("the script's trap for SIGTERM waits for the parts of a pipe after %j", async (start) => {
      // Also without the rules, bash runs a trap at once while it is still starting a pipe.
      const part = savingPart('until grep -q ") S " /proc/$SCRIPT/stat; do :; done');
      const script = `exec 3>&1; trap 'echo cleaned; exit' TERM; ${start} | SCRIPT=$$ ${part}`;

      expect((await run(script, env)).stdout).toBe("saved\ncleaned\n");
    });

    test("that trap also waits if SIGTERM comes before the exit codes are read", async () => {
      const script = `${WITH_FIFO}; alias nl_pipe=': >fifo; sleep 9; :'
exec 3>&1; trap 'echo cleaned $?; exit' TERM; : | ${savingPart("cat fifo")}`;

      expect((await run(script, env)).stdout).toBe("saved\ncleaned 143\n");
    });

    test("a pipe succeeds if its parts handle SIGTERM", async () => {
      const script = `${WITH_FIFO}; read() { unset -f read; : >fifo; read "$@"; }
exec 3>&1; trap : TERM; sh -c 'trap "" TERM; echo' | ${savingPart("read line; cat fifo")}; echo next`;

      expect(await run(script, env)).toEqual({ exitCode: 0, stdout: "saved\nnext\n" });
    });

    test.each([
      "trap '' TERM; sh -c 'kill 0; echo 1' | cat",
      "shield() { trap '' INT 15; }; shield; sh -c 'kill 0; echo 1' | cat",
      "trap : TERM; (trap '' TERM; sh -c 'kill 0; echo 1' | cat)",
    ])("the parts of the pipe ignore SIGTERM in %j", async (script) => {
      const ran = await run(script, env);

      expect(ran).toEqual({ exitCode: 0, stdout: "1\n" });
    });
  });
}

test.skipIf(Bun.which("bash") === null).each([
  ["f() { echo 1 | grep 1 | cat; }; export -f f; bash -c f", 0, "1\n"],
  ["f() { : | false && echo next; echo end; }; export -f f; bash -c f 2>&1", 0, "end\n"],
  ['f() { echo 1 | grep 1 | cat; }; bash -c "$(declare -f f | cat); f"', 0, "1\n"],
  ["echo 1 | cat; declare -f absent >/dev/null", 1, "1\n"],
  [`set +e; (exit 3) | tee $(echo out | cat); exit \${PIPESTATUS[0]}`, 3, ""],
  [`(exit 3) | cat; echo \${PIPESTATUS[@]}; (exit 4) | cat`, 4, "3 0\n"],
  [`(exit 4) | cat; : | :; echo \${PIPESTATUS[@]}`, 4, ""],
])("where sh is bash, %j exits with %d", async (script, exitCode, stdout) => {
  const ran = await run(script, { PATH: `${withSh("bash")}:${SYSTEM}` });

  expect(ran).toEqual({ exitCode, stdout });
});
