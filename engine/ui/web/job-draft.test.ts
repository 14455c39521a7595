import { expect, test } from "bun:test";
import { toYaml } from "../../lib/text/to-yaml.ts";
import { draftCommandLine, draftDocument, draftError, EMPTY_DRAFT } from "./job-draft.ts";

const draft = {
  ...EMPTY_DRAFT,
  run: "echo 'it''s' \"$A\" # not: a comment\n",
  name: "0755",
  env: "A=1=2\n B=3.10\nno variable\n",
  cpu: "0.5",
  retries: "2",
};

test("the YAML preview matches what the form submits", () => {
  const document = draftDocument(draft);

  expect(Bun.YAML.parse(toYaml(document))).toEqual(document);
  expect(document).toEqual({
    name: "0755",
    run: "echo 'it''s' \"$A\" # not: a comment",
    outputs: "optional",
    env: { A: "1=2", B: "3.10" },
    resources: { cpu: "0.5" },
    retries: 2,
  });
});

test("the command preview is quoted correctly for a shell", () => {
  const words = Bun.spawnSync([
    "sh",
    "-c",
    `printf '%s\\n' ${draftCommandLine(draft)}`,
  ]).stdout.toString();

  expect(words.split("\n")).toEqual([
    ...["nl", "run", "--name", "0755", "--env", "A=1=2", "--env", "B=3.10"],
    ...["--cpu", "0.5", "--retries", "2", "--outputs", "optional", "--", "sh", "-ec"],
    "echo 'it''s' \"$A\" # not: a comment",
    "",
  ]);
});

test("invalid input is reported, never dropped", () => {
  const draft = { ...EMPTY_DRAFT, run: "true", env: "A=1\nnonsense\n" };

  expect(draftError(draft)).toBe('Environment: "nonsense" is not NAME=VALUE');
  expect(draftError({ ...draft, env: "A=1\n\n" })).toBe("");
  expect(draftError({ ...draft, retries: "x" })).toBe('Retries: "x" is not a whole number');
});

test("a multi-line script is preserved in the YAML", () => {
  const scripts = ["a\n  b\n\nc # d", "a\n", "a\tb\nc", "  a\nb", "a: é\nb"];

  const files = scripts.map((run) => toYaml({ env: { A: run } }));

  expect(files.map((file) => (Bun.YAML.parse(file) as { env: object }).env)).toEqual(
    scripts.map((run) => ({ A: run })),
  );
  const odd = { env: { "*x": "1", "a: b": "2", "-": "3", "#": "4", "nl.template": "5" } };
  expect(Bun.YAML.parse(toYaml(odd))).toEqual(odd);
  expect(files[0]).toBe("env:\n  A: |-\n    a\n      b\n\n    c # d\n");
});
