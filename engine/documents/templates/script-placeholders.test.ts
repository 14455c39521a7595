import { expect, test } from "bun:test";
import { withVariables } from "./script-placeholders.ts";

const NASTY = `a b'"; echo owned; $(echo owned) \`echo owned\` * \\`;

const isX = (name: string) => name === "x";
const X = { isParameter: isX, isFreeText: isX };

/** What a real shell prints for the script's words with this value. */
function run(script: string): string {
  const filled = withVariables(script, X);
  if (!filled.ok) throw new Error(filled.error.where);
  const env = { PATH: process.env["PATH"], NL_PARAM_x: NASTY };
  return Bun.spawnSync(["sh", "-ec", filled.value], { env }).stdout.toString();
}

test("a value is one word of a script, wherever it appears", () => {
  const scripts = [
    "printf '<%s>' ${x}",
    'printf "<%s>" "${x}"',
    "printf '<%s>' \"$(printf %s ${x})\"",
    "# don't\nprintf '<%s>' ${x}",
    "printf '<%s>' \\'${x}\\' | tr -d '\\n' | sed \"s/<'/</; s/'>/>/\"",
    "y=${x}; printf '<%s>' \"$y\"",
    'printf "<%s>" "$(case a in a) printf %s ${x};; esac)"',
    'sh -c \'printf "<%s>" "$1"\' sh ${x}',
    'true ${x}; sh -c \'printf "<%s>" "$NL_PARAM_x"\'',
    'printf "<%s>" "`printf %s ${x}`"',
  ];

  expect(scripts.map(run)).toEqual(scripts.map(() => `<${NASTY}>`));
  expect(run("printf %s 'say ${x}'")).toBe(`say ${NASTY}`);
  expect(run('printf %s "costs $${x}"')).toBe(`costs $${NASTY}`);
});

test("other variables are the script's own", () => {
  const script = 'for f in ${HOME}/*; do echo "${f%.x}"; done';

  expect(withVariables(script, X)).toEqual({ ok: true, value: script });
});

test("a placeholder is rejected where quotes would be literal", () => {
  const rejected = withVariables("cat <<END\n${x}\nEND", X);

  expect(rejected).toMatchObject({ ok: false, error: { parameter: "x" } });
});
