import { expect, test } from "bun:test";
import { renderTemplate, templateError } from "./render-template.ts";
import { parseTemplate, type Template } from "./template.ts";

function template(job: string | readonly string[], parameter: object = {}): Template {
  const program = typeof job === "string" ? { run: job } : { command: job };
  const read = parseTemplate({ parameters: [{ name: "x", ...parameter }], ...program });
  if (!read.ok) throw new Error(read.error.message);
  return read.value;
}

const EVALUATED: readonly (string | readonly string[])[] = [
  "sh -c 'echo \"${x}\"'",
  'bash -o pipefail -ec "echo ${x}"',
  "/bin/sh -c -- ${x}",
  '"$SHELL" -c "echo ${x}"',
  "cd /tmp && A=1 timeout 5 sh 2>/dev/null -c 'echo ${x}'",
  "find . -exec sh -c 'mv $0 ${x}' {} \\;",
  "s=sh; $s -c 'echo ${x}'",
  'timeout 5 "${PYTHON:-python3}" -c "print(${x})"',
  "if true; then eval echo ${x}; fi",
  "echo $(eval echo ${x})",
  "echo `sh -c 'echo ${x}'`",
  'echo "`echo \\"${x}\\"`"',
  'sh -c "$(echo ${x})"',
  'y=${x}; sh -c "echo $y"',
  'for y in ${x}; do eval "$y"; done',
  "trap 'rm ${x}' EXIT",
  "ssh -p 22 host ls ${x}",
  "sudo -u me ssh host 'ls ${x}'",
  "ssh -o 'ProxyCommand=nc ${x} 22' host",
  "su me -c 'echo ${x}'",
  "flock /tmp/lock -c 'echo ${x}'",
  "watch ls ${x}",
  "f() { eval ${x}; }; f",
  "function f { eval ${x}; }",
  "echo 'ls ${x}' >job.sh; sh -e job.sh",
  "echo 'ls ${x}' >>job.sh && ./job.sh",
  "echo 'select ${x}' | psql db",
  "mongosh db --eval 'f(${x})'",
  "echo ls ${x} | sh",
  "echo ls ${x} |\n  tee log | sudo bash -s",
  "{ echo ls ${x}; } | sh",
  "(echo ls ${x}) | ssh host",
  "bash <(echo ls ${x})",
  "echo ${x} | xargs -I{} sh -c 'echo {}'",
  "echo ${x} | xargs sh -c",
  "ls | xargs sh -c 'echo ${x}'",
  "python3 -W ignore -c 'print(\"${x}\")'",
  "perl -ne'print \"${x}\"'",
  "node --eval='f(\"${x}\")'",
  "awk -F , '{ print \"${x}\" }'",
  "sed -i s/a/${x}/ file",
  "psql db -c \"select '${x}'\"",
  "(( ${x} > 1 ))",
  "echo $(( ${x} ))",
  "echo $[ ${x} ]",
  "let n=${x}",
  "[[ -n a && ${x} -gt 1 ]]",
  'echo "${list[${x}]}"',
  'echo "${text:0:${x}}"',
  "list[${x}]=1",
  "declare -i n=${x}",
  "export ${x}",
  "echo $'a\\'${x}'",
  ["sh", "-c", "sh -c 'echo ${x}'"],
  ["ssh", "host", "echo", "${x}"],
  ["ssh", "host", "sh", "-c", "echo ${x}"],
  ["sudo", "sh", "-c", "echo ${x}"],
  ["env", "-i", "sh", "-c", "echo ${x}"],
  ["env", "-S", "echo ${x}"],
  ["su", "me", "--command=echo ${x}"],
  ["python3", "-cprint('${x}')"],
  ["Rscript", "-e", "print('${x}')"],
  ["fish", "-c", "echo ${x}"],
  ["awk", "${x}"],
];

test.each(EVALUATED.map((job) => [job]))("rejects a placeholder that is evaluated: %j", (job) => {
  expect(templateError(template(job))).toMatchObject({
    message: expect.stringContaining("${x}"),
    suggestion: expect.stringContaining("NL_PARAM_x"),
  });
});

const DATA: readonly (string | readonly string[])[] = [
  "python3 train.py eval -c ${x}",
  "python3 -u train.py -c ${x}",
  "python3 -m tool -c ${x}",
  "python3 -c 'import sys' ${x}",
  "echo ${x} | python3 -c 'import sys'",
  "echo ${x} | grep sh",
  "echo ${x} | ssh host 'cat >file'",
  "echo ${x}; curl url | sh",
  "echo ${x} | xargs sh -c 'echo \"$@\"' sh",
  "bash -e build.sh -c ${x}",
  "npm run watch ${x}",
  "echo ${x} >data; sh job.sh data",
  "ssh -i ${x} me@${x} uptime",
  "awk -v name=${x} '{ print name }' /data/${x}.csv",
  "sed -e p ${x}",
  "jq --arg name ${x} '.[$name]' ${x}",
  "export NAME=${x}; sh -c 'echo \"$NAME\"'",
  "[[ ${x} == a ]] && [ ${x} -gt 1 ]",
  'echo "((${x}))" "${y:-${x}}" "${y:0:2}" ${x}',
  "eval \"$(ssh-agent)\"; echo ${x} # sh -c '${x}'",
  "$CC -c src/${x}.c -o ${x}.o",
  "flock /tmp/lock gzip -c ${x}",
  ["sh", "-c", 'echo "$1"', "sh", "${x}"],
  ["sudo", "grep", "-i", "${x}"],
];

test.each(DATA.map((job) => [job]))("accepts a placeholder that stays data: %j", (job) => {
  expect(templateError(template(job))).toBeNull();
});

const commandOf = (one: Template, x: string) => {
  const spec = renderTemplate(one, { parameters: { x }, payload: null });
  return spec.ok ? spec.value.command : spec.error;
};

test.each([[["bash", "-ce"]], [["bash", "-c", "-e"]], [["timeout", "5", "sh", "-c", "--"]]])(
  "the script of %j gets a quoted variable",
  (shell) => {
    const command = commandOf(template([...shell, "echo ${x}"]), "$(id)");

    expect(command).toEqual([...shell, 'echo "${NL_PARAM_x}"']);
  },
);

test("numbers and plain choices may appear in code", () => {
  const remote = ["ssh", "host", "sleep ${x}"];

  expect(commandOf(template(remote, { type: "integer" }), "3")).toEqual(["ssh", "host", "sleep 3"]);
  expect(templateError(template("sh -c 'sleep ${x}'", { type: "number" }))).toBeNull();
  expect(templateError(template(remote, { type: "choice", choices: ["1", "2m"] }))).toBeNull();
  expect(templateError(template(remote, { type: "choice", choices: ["a; b"] }))).not.toBeNull();
});

test("deep nesting is rejected without overflowing the stack", () => {
  expect(templateError(template(`${"$( ".repeat(20_000)}\${x}`))?.message).toContain("too deeply");
});

test("numbers in a JSON payload arrive as written", () => {
  const envOf = (json: string, parameter = {}) => {
    const given = { parameters: {}, payload: Buffer.from(json) };
    const spec = renderTemplate(template("true", parameter), given);
    return spec.ok ? spec.value.env["NL_PARAM_x"] : null;
  };

  expect(envOf('{"x": 3.10}')).toBe("3.10");
  expect(envOf('{"x": [12345678901234567891]}')).toBe("[12345678901234567891]");
  expect(envOf('{"x": 1.0}', { type: "integer" })).toBe("1");
});

test("a JSON payload with a byte order mark sets parameters", () => {
  const given = { parameters: {}, payload: Buffer.from('\uFEFF{"x": "a"}') };

  const spec = renderTemplate(template("true", { default: "b" }), given);

  expect(spec.ok && spec.value.env["NL_PARAM_x"]).toBe("a");
});
