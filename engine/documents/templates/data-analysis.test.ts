import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BUILT_IN_TEMPLATES } from "./built-in-templates.ts";

type Template = {
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly parameters: readonly { readonly name: string; readonly default: string }[];
};

const template = JSON.parse(BUILT_IN_TEMPLATES["data_analysis"] ?? "") as Template;
const directory = mkdtempSync(join(tmpdir(), "nl-data-analysis-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** Runs the template's command outside a sandbox. */
function analyze(data: string | Buffer, given: Readonly<Record<string, string>> = {}) {
  const parameters = template.parameters.map(({ name, default: fallback }) => [
    `NL_PARAM_${name}`,
    given[name] ?? fallback,
  ]);
  const env = { ...template.env, ...Object.fromEntries(parameters), TMPDIR: directory };
  const command = template.command.with(0, process.execPath);
  const child = Bun.spawnSync(command, { env, cwd: directory, stdin: Buffer.from(data) });
  return { code: child.exitCode, out: child.stdout.toString(), err: child.stderr.toString() };
}

test.each<[string, string | Buffer, string]>([
  ["an inch mark", 'item,price\n27" screen,1200.5\n24" screen,2\n', "2 records"],
  ["semicolons and decimal commas", "item;price\na;1.200,5\nb;2\n", "decimal comma"],
  ["tabs in UTF-16", Buffer.from("\uFEFFitem\tprice\ra\t1200.5\rb\t2\r", "utf16le"), "separator"],
  ["a title", "Sales,\n,\nitem,price\na,1200.5\nb,2\n", "line 3 is the header"],
  ["gaps", "item,price\na,1200.5\nb,NA\nc,#DIV/0!\nd, \ne,2\n", 'gaps: 2, such as "NA" (line 3)'],
  ["currency and thousands", 'item,price\na,"$1,200.50"\nb,$2\n', "in $"],
  ["a row of totals", "item,price\na,1200.5\nb,2\nTotal,1202.5\n", "line 4: skipped"],
  ["an unnamed column", "item,price,\na,1200.5,7\nb,2,8\n", "2 records"],
  ["a footer", "item,price\na,1200.5\nb,2\n\nSource: us,\n", "line 5 may start a footer"],
  ["a repeated name", "price,price\n1200.5,7\n2,8\n", "2 records"],
  ["JSON Lines", '{"price":1200.5}\n{"price":"n/a"}\n{"price":2}\n', "(record 2)"],
])("data with %s gives the right numbers", (_, data, note) => {
  const { code, out, err } = analyze(data);

  expect(out).toContain("\nprice,2,2,2,1200.5,601.25,601.25,1202.5\n");
  expect(err).toContain(note);
  expect(code).toBe(0);
});

test.each([
  ['item,price\n"big,1\nb,2\n', 1, "line 2: a field starts with a quote"],
  ['item,price\n"a\nb",1\nc,1,5\nd,2\n', 1, "line 4 has 3 fields"],
  ["item,price\na,1,5\nb,2,5\n", 1, "line 2 has more fields"],
  ["item,price\na,1\nb,about 2\n", 0, '"about 2" (line 3) is not a number'],
  ['item,price\na,"1,200"\nb,2\n', 0, '"1,200" (line 2) is ambiguous'],
  ["item,price\na,$1\nb,€2\n", 0, "mixes $ and €"],
  ["item,rate\na,5%\nb,0.07\n", 0, '"0.07" (line 3) has no %'],
  ['item,price\na,="1"\nb,="2"\n', 0, "(line 2) is not a number"],
  ["Sales,Q1\nitem,price\na,1\nb,2\n", 0, "-p header=2"],
  ["item:price\na:1\nb:2\n", 0, "-p delimiter="],
  ['{"rows":[{"price":1},{"price":2}]}', 0, "column rows: no statistics: it has nested"],
])("%j gives no numbers, and the cause", (data, code, cause) => {
  const result = analyze(data);

  expect(result.out).not.toMatch(/\d$/m);
  expect(result).toMatchObject({ code, err: expect.stringContaining(cause) });
});

test.each([
  ["item,price\na,1\nb,2\nc,4\nYhteensä,7\n", "line 5 equals the sum"],
  ["item,price\na,1\nb,5\nAverage price,3\n", "line 4 may start a footer"],
  ["item,price,note\na,1,5,\nb,2,\nc,3,\n", "line 2 has more fields"],
  ["item,price,\na,1,5\nb,2,\n", "line 2 has a value in column 3, which has no name"],
  ['id,price,item\n1,5,"\n2,6,"\n3,4,x\n', "stray quote"],
  ["version;price\n1.10;1,234\n1.2;2,500\n", 'decimal point in "1,234"'],
  ["item\tprice\na\t1.234\nb\t900\n", 'decimal point in "1.234"'],
  ["a,$5\nb,$6\n", "line 1 is used as the header"],
  ["a,2019\nb,2020\n", "line 1 is used as the header"],
  ["a,NA\nb,6\n", "line 1 is used as the header"],
])("%j may be misread, and reports why", (data, doubt) => {
  expect(analyze(data)).toMatchObject({ code: 0, err: expect.stringContaining(doubt) });
});

test("a JSON list of numbers is one column", () => {
  expect(analyze("[1, 2, 6]").out).toContain("\nvalue,3,3,1,6,3,2,9\n");
});

test("a table without a doubtful row has no notes", () => {
  expect(analyze("item,2019,2020\na,1,0\nb,2,0\nc,3,0\nd,4,0\n").err).toBe("4 records\n");
});

test("parameters replace the guesses", () => {
  const { out } = analyze("a:1,200\nb:2\n", { delimiter: ":", header: "none", decimal: "comma" });

  expect(out).toContain("\ncolumn 2,2,2,1.2,2,1.6,1.6,3.2\n");
});

test.each([
  ["Preis\n1,5\n2,25\n3\n", {}],
  ['"Preis, netto"\n1,5\n2,25\n3\n', {}],
  ["Bericht\n\nPreis (netto, EUR)\n1,5\nNA\n2,25\n3,0\n", {}],
  ["Preis,netto\n1,5\n2,25\n3,0\n", { decimal: "comma" }],
])("%j with %j is one column of decimal commas", (data, given) => {
  const { out, err } = analyze(data, given);

  expect(out).toMatch(/^column,.*\n.*,3,3,1.5,3,2.25,2.25,6.75\n$/);
  expect(err).toContain("read as one column");
});

test.each([
  "Preis, EUR\n1,5\n2,25\n",
  "Gewicht, netto\n1,5\n2\n",
  "Gewicht, netto\n1,05\n2,10\n",
  "Gewicht, netto\n1,5 kg\nfehlt\n2,1 kg\n",
  "Amount, USD\n1,200\n15,300\n",
])("%j is rejected, because its commas may belong to the numbers", (data) => {
  const { code, out, err } = analyze(data);

  expect([code, out]).toEqual([1, ""]);
  expect(err).toMatch(/line 2: .* may be one number.*delimiter=';'.*delimiter=,/);
});

test.each(["id,count\n1,05\n2,25\n", "x, y\n1,5\n2,25\n", "year,EUR\n1,5\n2,25\n"])(
  "%j has two columns, and the other reading is reported unless the separator is given",
  (data) => {
    const guessed = analyze(data);

    expect(guessed.out).toEndWith(",2,2,5,25,15,15,30\n");
    expect(guessed.err).toContain("is read as two values");
    expect(analyze(data, { delimiter: "," })).toEqual({ ...guessed, err: "2 records\n" });
  },
);
