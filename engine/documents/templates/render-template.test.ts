import { describe, expect, test } from "bun:test";
import { renderTemplate, templateError } from "./render-template.ts";
import { parseTemplate, type Template } from "./template.ts";

const NASTY = 'x", "--more", "y: ${b}\nimage: evil';

function template(input: Readonly<Record<string, unknown>>): Template {
  const read = parseTemplate(input);
  if (!read.ok) throw new Error(`${read.error.field}: ${read.error.message}`);
  return read.value;
}

const render = (
  input: Readonly<Record<string, unknown>>,
  parameters: Readonly<Record<string, string>> = {},
  payload: Uint8Array | null = null,
) => renderTemplate(template(input), { parameters, payload });

const sentence = (result: ReturnType<typeof render>): string =>
  result.ok ? "" : `${result.error.field} ${result.error.message}`;

describe("a template", () => {
  test("renders a job with its parameters as strings and as numbers", () => {
    const job = {
      parameters: [{ name: "n", type: "integer", default: 3 }, { name: "guest" }],
      command: ["greet", "--to=${guest}", "${n}"],
      priority: "${n}",
      retries: "${n}",
      env: { COUNT: "${n}" },
      resources: { memory: "${n}0Mi" },
    };

    expect(render(job, { guest: "bob" })).toMatchObject({
      ok: true,
      value: {
        command: ["greet", "--to=bob", "3"],
        priority: 3,
        retries: { count: 3 },
        env: { COUNT: "3", NL_PARAM_n: "3", NL_PARAM_guest: "bob" },
        resources: { memoryBytes: 30 * 1024 * 1024 },
      },
    });
  });

  test("keeps a value as a single value, whatever it contains", () => {
    const parameters = [{ name: "a" }, { name: "b", default: "B" }];
    const words = render({ parameters, command: ["echo", "${a}", "-"] }, { a: NASTY });
    const line = render({ parameters, command: ["bash", "-ec", "echo ${a}"] }, { a: NASTY });
    const volume = { parameters, run: "ls", volumes: ["/srv/${a}:/data:ro"] };

    expect(words).toMatchObject({ value: { command: ["echo", NASTY, "-"], image: "" } });
    expect(line).toMatchObject({ value: { command: ["bash", "-ec", 'echo "${NL_PARAM_a}"'] } });
    expect(sentence(render(volume, { a: "x:/etc" }))).toBe(
      'a must not contain ":", because it is used in volumes.0',
    );
  });

  test("gives a script for another interpreter its parameters only as variables", () => {
    const parameters = [{ name: "a", default: "A" }];
    const node = "#!/usr/bin/env node\nconsole.log(`${process.env.NL_PARAM_a} ${b} ${a%2}`)";

    expect(render({ parameters, run: node })).toMatchObject({
      value: { command: ["sh", "-ec", node], env: { NL_PARAM_a: "A" } },
    });
    expect(sentence(render({ parameters, run: "#!/usr/bin/python3\nprint(${a})" }))).toBe(
      "run has ${a} inside a string that a program interprets",
    );
    expect(render({ parameters, run: "#!/bin/bash\necho ${a}" })).toMatchObject({
      value: { command: ["sh", "-ec", '#!/bin/bash\necho "${NL_PARAM_a}"'] },
    });
  });

  test("never puts a value into another program's code or into a file", () => {
    const parameters = [{ name: "a" }];
    const wanted = [
      { parameters, command: ["python3", "-c", "print('${a}')"] },
      { parameters, command: ["sed", "s/x/${a}/", "/work/x"] },
      { parameters, command: ["sh", "/work/x"], files: { "/work/x": "echo ${a} ${HOME}" } },
      { parameters, run: "true", env: { "${a}": "x" } },
    ];

    expect(wanted.map((one) => templateError(template(one))?.field)).toEqual([
      "command.2",
      "command.1",
      "files./work/x",
      "env.${a}",
    ]);
    const words = { parameters, command: ["awk", "-F", "${a}", "{ print ${b} }"] };
    expect(render(words, { a: "A" })).toMatchObject({
      value: { command: ["awk", "-F", "A", "{ print ${b} }"] },
    });
    const whole = { parameters, run: "true", files: { "/work/x": "${a}", "/work/y": "${HOME}" } };
    expect(render(whole, { a: "A" })).toMatchObject({
      value: { files: [{ content: btoa("A") }, { content: btoa("${HOME}") }] },
    });
  });

  test("reports the expected type of an invalid parameter", () => {
    const parameters = [
      { name: "n", type: "integer", default: 1 },
      { name: "kind", type: "choice", choices: ["png", "webp"], default: "png" },
      { name: "on", type: "boolean", default: false },
      { name: "data", type: "json", default: {} },
      { name: "url" },
    ];
    const given = [{ n: "1.5" }, { kind: "gif" }, { on: "yes" }, { data: "{" }, {}, { ur: "" }];

    const messages = given.map((one) => sentence(render({ parameters, run: "true" }, one)));

    expect(messages).toEqual([
      'n must be an integer, not "1.5"',
      'kind must be one of png, webp, not "gif"',
      'on must be a boolean, true or false, not "yes"',
      'data must be a JSON value, not "{"',
      "url is required: a string",
      "ur is not a parameter of this template",
    ]);
  });

  test("is rejected for errors that no parameter value can fix", () => {
    const parameters = [{ name: "a" }];
    const errors = [
      { parameters, run: "true", timeout: "${a}" },
      { parameters, run: "true", tmeout: "5m" },
      { parameters, run: "true", workdir: "${b}" },
    ].map((one) => templateError(template(one))?.message);

    expect(errors).toEqual([
      undefined,
      "is not a field of a job spec",
      "uses the undefined parameter ${b}",
    ]);
  });
});

describe("a payload", () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, byte) => byte);

  test("reaches the job byte by byte, as its input or as a file", () => {
    const content = bytes.toBase64();

    expect(render({ run: "cat" }, {}, bytes)).toMatchObject({ value: { stdin: content } });
    expect(render({ run: "cat", payload: "/work/in" }, {}, bytes)).toMatchObject({
      value: { stdin: "", files: [{ path: "/work/in", content }] },
    });
  });

  test("sets parameters if it is an object of them; explicit parameters take precedence", () => {
    const job = { parameters: [{ name: "a" }, { name: "b", default: "" }], run: "true" };
    const payload = new TextEncoder().encode('{"a": 1, "b": "two"}');

    expect(render(job, { b: "B" }, payload)).toMatchObject({
      value: { env: { NL_PARAM_a: "1", NL_PARAM_b: "B" } },
    });
    expect(sentence(render(job, {}, new TextEncoder().encode('{"a": 1, "c": 2}')))).toContain(
      "a is",
    );
  });

  test("is rejected with a hint to -p if the parameters that it sets make the job too large", () => {
    const parameters = ["a", "b", "c"].map((name) => ({ name }));
    const text = "x".repeat(20_000);
    const values = { a: text, b: text, c: text };
    const payload = new TextEncoder().encode(JSON.stringify(values));

    expect(render({ parameters, run: "true" }, {}, payload)).toMatchObject({
      error: { suggestion: expect.stringContaining("-p NAME=VALUE") },
    });
    expect(render({ parameters, run: "true" }, values).ok).toBe(true);
  });
});
