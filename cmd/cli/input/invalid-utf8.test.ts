import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "../../../tests/cluster/harness/program.ts";
import { readBatchScript } from "../../jobs/submit/batch/batch-script.ts";
import { inputText } from "./input-text.ts";

const NL = program()
  .map((word) => Bun.$.escape(word))
  .join(" ");
const directory = mkdtempSync(join(tmpdir(), "nl-utf8-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** Only a shell can pass such bytes. No cluster runs, so accepted input ends as `no_cluster`. */
async function stderrOf(script: string): Promise<string> {
  const prelude = `nl() { ${NL} "$@"; }; bad=$(printf 'r\\351s'); `;
  const env = { PATH: process.env["PATH"], NL_DATA_DIR: directory };
  const shell = Bun.spawn(["sh", "-c", prelude + script], { cwd: directory, env, stderr: "pipe" });
  return shell.stderr.text();
}

test.each([
  ['nl submit -- echo "$bad"', "argument 4"],
  ['nl submit -e "A=$bad" -- true', "argument 3"],
  ['export A="$bad"; nl submit -e A -- true', "variable A"],
  ['export A="$bad"; echo A >e; nl submit --env-file e -- true', "variable A"],
  ['printf "B=1\\nA=$bad" >e; nl submit --env-file e -- true', "line 2"],
  ['printf "#!/bin/sh\\n#SBATCH -J $bad\\ntrue" >s; nl submit -f s', "name"],
  ['echo "@daily true%$bad" | nl schedule import -', "line 1"],
  [`printf %s '{"run": "cat", "stdin": "\\udce9"}' | nl submit -f -`, "stdin"],
])("rejects input that is not UTF-8: %s", async (script, location) => {
  expect(await stderrOf(script)).toMatch(new RegExp(`${location}.*(?:UTF-8|Unicode)`));
});

test("accepts a real replacement character, and any bytes in a comment", async () => {
  const script = `export A=\uFFFD; printf "# $bad\\nB=\uFFFD" >e
    nl submit -e A --env-file e -- echo \uFFFD`;

  expect(await stderrOf(script)).toContain("nl up");
});

test("a byte order mark is removed although a comment is not UTF-8", () => {
  const bytes = Buffer.from("\xef\xbb\xbf#!/bin/sh\n# caf\xe9\n", "latin1");

  expect(inputText(bytes)).toBe("#!/bin/sh\n# caf\udce9\n");
});

test("the body of a batch script arrives byte for byte", () => {
  const head = Buffer.from("#!/bin/sh\n#SBATCH -J a\necho é 🙂 \uFFFD ");
  const bytes = Buffer.concat([head, Buffer.from([0xe9, 0x20, 0xed, 0xa0, 0x80, 0xf0, 0x9f])]);

  expect(JSON.stringify(readBatchScript(inputText(bytes), "s"))).toContain(bytes.toBase64());
});
