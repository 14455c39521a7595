import { expect, test } from "bun:test";
import { dispatch } from "../cli/dispatch.ts";
import { report } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";

/** Runs `nl map --dry-run`. The words of `line` are separated by `¦`. */
async function dryRun(line: string, input: string | Buffer = "") {
  const printed = { out: "", err: "" };
  const write = async (bytes: Uint8Array) => {
    printed.out += Buffer.from(bytes).toString();
  };
  const world = {
    env: {},
    target: () => ({ write }),
    err: (text: string) => {
      printed.err += text;
    },
    input: () => new Blob([input]).stream(),
  } as unknown as World;
  try {
    const found = await dispatch(tree, ["map", "--dry-run", ...line.split("¦")]);
    if (found.kind === "run") await found.command.start(found.args, world);
  } catch (error) {
    report(error, world, { exitsAsJob: false, format: null });
  }
  return printed;
}

test.each([
  ["echo¦s={1}¦{2/.}¦:::¦a¦b¦:::¦d/x y.z", "", "echo s=a 'x y'\necho s=b 'x y'\n"],
  ["--colsep¦|¦echo¦{-1}", "a|b\n", "echo b\n"],
  ["--colsep¦(,|;) *¦echo", "a; b\n", "echo a b\n"],
  ["--colsep¦\\x1f|\\\\h¦echo", "a\x1fb\\hc\n", "echo a b c\n"],
  ["--header¦echo¦{a.b}¦{a.b.}¦{c d/}", "a.b\tc d\nx.y\t{a.b}/z\n", "echo x.y x z\n"],
  [
    "--csv¦echo",
    '\uFEFFa, "b,""c"" "\r\n\r\n \r\n"d\ne",5" x',
    `echo a 'b,"c" '\necho 'd\ne' '5" x'\n`,
  ],
  ["--csv¦echo¦{2}", "sep=;\na;1,5\rb;\r", "echo 1,5\necho ''\n"],
  ["--csv¦--header¦echo¦{b}", "a;b\nx;1,5\n", "echo 1,5\n"],
  ["-n2¦echo", "a\nb c\nd\n", "echo a 'b c'\necho d\n"],
  ["--shell¦echo \"<{}>\" '{.}' {}>f", '$"2\n', `echo "<\\$\\"2>" ''"\\$\\"2"'' '$"2'>f\n`],
  ["--shell¦echo $" + "{1} $" + "{#} {1} # {}", "a\n", "echo $" + "{1} $" + "{#} a # {}\n"],
  ["--shell¦awk '{print}'", "a b\n", "awk '{print}' 'a b'\n"],
  ...["awk 'END{print NR}'", "jq '.[] | {id}'", "sed -n '/x/{p}'", "perl -ne 'END{print}'"].map(
    (code) => [`--header¦--shell¦${code} {file}`, "file\na\n", `${code} a\n`],
  ),
  ["--shell", "a | b\n", "a | b\n"],
  ["--shell¦--unsafe-placeholders¦eval {}", "a;b\n", "eval 'a;b'\n"],
  ["--header¦echo¦{b}", "\na\tb\n\nx\ty\n \n\n", "echo y\n"],
  ["--colsep¦,¦echo", "a,b,c\n,\n,,\n", "echo a b c\necho '' '' ''\n"],
  ["--colsep¦,¦echo", "\na\n\n", "echo ''\necho a\necho ''\n"],
  ["echo¦{1.}.bam¦o/{1/}¦x{1/.}y", "d/a.fq\n", "echo d/a.bam o/a.fq xay\n"],
  ["--shell¦echo {1/.}.bam", "d/a.fq\n", "echo a.bam\n"],
  [
    "--shell¦#!/bin/bash -u\ncd {}",
    "a\n",
    `NL_ARRAY_ITEM=a NL_ITEM_1=a /bin/bash -u -ec '#!/bin/bash -u\ncd "\${NL_ITEM_1}"'\n`,
  ],
  ["curl¦-w¦%{url}¦{1}", "a\n", "curl -w '%{url}' a\n"],
])("%s prints its commands without a warning", async (line, input, out) => {
  expect(await dryRun(line, input)).toEqual({ out, err: "" });
});

test.each([
  ["grep¦a{2}¦a{2}¦{}", "grep 'a{2}' 'a{2}' x", "{2} stays text"],
  ["--colsep¦,¦echo¦s={2}¦{1}", "echo 's={2}' x", "the last column is {1}"],
  ["echo¦{sample}", "echo '{sample}' x", "names need --header"],
  ["-e¦JSON={}¦echo", "echo x", "{} in the variable JSON stays text"],
  ["--shell¦echo a{1} {}", "echo a{1} x", "{1} stays text"],
])("%s warns once about what stays text", async (line, command, warning) => {
  const { out, err } = await dryRun(line, "x\n");

  expect(out).toBe(`${command}\n`);
  expect(err.trimEnd().split("\n")).toEqual([expect.stringContaining(warning)]);
  expect(await dryRun(`--accept¦unexpanded-text¦${line}`, "x\n")).toEqual({ out, err: "" });
});

test.each([
  ["-n2¦echo¦s={1/.}¦{}", "echo 's={1/.}' x", "{1/.} stays text"],
  ["echo¦slot={%}", "echo 'slot={%}' x", "{%} stays text"],
  ["--header¦echo¦{sampel}¦:::¦sample¦x", "echo '{sampel}' x", "the columns are sample"],
  ["--header¦echo¦{sample.}¦:::¦Sample¦x", "echo '{sample.}' x", "did you mean {Sample.}?"],
  ["--header¦--shell¦awk 1 'o/{fiel}' {}¦:::¦file¦x", "awk 1 'o/{fiel}' x", "the columns are file"],
  ["-e¦A={/}¦echo", "echo x", "{/} in the variable A stays text"],
])("%s is rejected, until its text is accepted", async (line, command, error) => {
  const rejected = await dryRun(line, "x\n");
  const accepted = await dryRun(`--accept¦unexpanded-text¦${line}`, "x\n");

  expect(rejected).toEqual({ out: "", err: expect.stringContaining(error) });
  expect(rejected.err).toContain("--accept unexpanded-text");
  expect(accepted).toEqual({ out: `${command}\n`, err: "" });
});

const THOUSAND = Array.from({ length: 1_000 }, (_, at) => at).join("¦");

test.each(
  [
    ["--colsep¦,¦echo", "a,b\nc\n", "line 2 of standard input has 1 column, but line 1"],
    ["--csv¦echo", '"a\n",b\nc,d,e\n', "line 3 of standard input has 3 columns"],
    ["--csv¦echo", 'a,b\n"c,d\n', "line 2 of standard input has a quote that is never closed"],
    ["--csv¦echo", "a,b\n\n,\nc,d\n", "line 3 of standard input has only empty values"],
    ["--csv¦echo", 'a\n""', "line 2 of standard input has only empty values"],
    ["--csv¦echo", "a;1,5\n", "--colsep ';'"],
    ["--csv¦echo", Buffer.from("a\n\xe9\n", "latin1"), "line 2 of standard input is not UTF-8"],
    ["--csv¦--header¦echo", "Title,,\na,b,c\n", "remove the lines above the header"],
    ["--csv¦--header¦echo¦{a}", "a,a\n1,2\n", "{a} could be column 1 or 2"],
    ["--colsep¦,*¦echo", "a\n", "matches between any two characters"],
    ["--colsep¦\\h+¦echo", "ah b\n", "has the unsupported escape \\h"],
    ["--colsep¦\\x{a7}¦echo", "ab\n", "has the unsupported escape \\x"],
    [`echo¦:::¦${THOUSAND}¦:::¦${THOUSAND}`, "", "1000000 combinations"],
    ["-n¦2¦--csv¦echo", "a\n", "-n cannot be used with columns"],
    ["-n¦9¦echo", `${"a".repeat(9_000)}\n`.repeat(9), "use a smaller -n"],
    ["--csv¦sed¦s/a/{2}/", `${"a,b\n".repeat(9_000)}a,b;c\n`, '"b;c" would run as code'],
    ["--csv¦echo¦{2}{2}{2}", `${"a".repeat(60_000)},b\na,${"b".repeat(50_000)}`, "at index 1"],
    ["--¦sh¦-c¦echo $" + "{#}¦_", "a\n", "write $# for the shell"],
    ["--shell¦eval {}", "a\n", "has {} where eval would evaluate"],
    ["--shell¦cat <<E\n{/}\nE", "a\n", "NL_ITEM_1_BASE"],
    ["--shell¦-n2¦ssh {} uptime", "a\n", "where ssh would evaluate"],
    ["--shell¦-n2¦IFS=,; ls {}", "a\n", "sets IFS"],
    ["--shell¦#!/usr/bin/perl\necho {}", "a\n", "is not a POSIX shell"],
    ["--shell¦cd /tmp;", "a\n", "the item would start a command"],
    ["--here", "a\n", "nl map --shell"],
    ["-I{}¦echo", "", "the placeholder is always {}"],
    ["-P4¦echo", "", "-j N"],
    ["--lb¦echo", "", "--line-buffer"],
    ["-u¦--¦echo", "", "--line-buffer"],
    ["--header¦:¦echo", "", "--header takes no value"],
    ["-d¦,¦echo", "", "takes no delimiter"],
    [`-a¦${import.meta.path}¦echo`, "", "-a is --addr"],
  ].map(([line, input, error]) => ({ line: `${line}`, input, error: `${error}` })),
)("prints no command, but: $error", async ({ line, input, error }) => {
  expect(await dryRun(line, input)).toEqual({ out: "", err: expect.stringContaining(error) });
});
