import { err, ok, type Result } from "../../lib/result.ts";
import { codeArguments, programOf } from "../../model/job-fields/code-readers.ts";
import { MODIFIED, PLACEHOLDER, variableOf } from "./placeholder.ts";
import {
  type Hazard,
  type Placeholders,
  parameterIn,
  type ShellCommand,
  ShellScanner,
} from "./shell-scanner.ts";

/**
 * Rewrites each placeholder of a shell script to the quoted variable that holds its value, so that
 * the shell treats the value as one word. Other `${…}` belong to the script. Fails where the value
 * would be evaluated in spite of the quotes.
 */
export function withVariables(script: string, placeholders: Placeholders): Result<string, Hazard> {
  const { isParameter, isFreeText, isModified } = placeholders;
  const isInScope = ({ 2: name = "", index }: RegExpExecArray): boolean =>
    isModified?.(name, index) ?? false;
  const first =
    script.matchAll(PLACEHOLDER).find(([, name = ""]) => isParameter(name))?.[1] ??
    script.matchAll(MODIFIED).find(isInScope)?.[2];
  if (first === undefined) return ok(script);
  if (/<<|\$\(\(/.test(script)) {
    return err({
      parameter: first,
      where: "in a script with << or $((, where it cannot be quoted",
    });
  }
  const { output, hazards, commands } = new ShellScanner(script, placeholders);
  const hazard = [...hazards, ...commands.flatMap(hazardsOf), ...generatedScripts(commands)].find(
    ({ parameter }) => isFreeText(parameter),
  );
  if (hazard !== undefined) return err(hazard);
  // `$'…'` is copied as it is, whatever the type of the parameter.
  const skipped = hazards.find(({ where }) => where.includes("$'"));
  return skipped === undefined ? ok(output) : err(skipped);
}

/** What to write instead of a placeholder that was rejected. */
export const wayOut = (name: string): string =>
  `let the program read the variable ${variableOf(name)}, as in sh -c 'echo "$${variableOf(name)}"': nl help templates`;

export const evaluatedBy = (program: string): string =>
  `where ${programOf(program)} would evaluate its value as code`;

function hazardsOf(command: ShellCommand): readonly Hazard[] {
  if ((command.input ?? parameterIn(command.words)) === null) return [];
  const { words, input } = withXargsInput(command);
  const texts = words.map(({ text }) => text);
  return codeArguments(texts).flatMap(({ index, reader }) => {
    // `echo ${x} | grep sh` names a shell without running it.
    const readsInput = reader === 0 || /^(?:sudo|env|exec|busybox|timeout)$/.test(texts[0] ?? "");
    const word = words[index];
    const parameter = word === undefined && readsInput ? input : (word?.parameter ?? null);
    return parameter === null ? [] : { parameter, where: evaluatedBy(texts[reader] ?? "") };
  });
}

/** xargs turns its input into arguments: in place of the marker of `-I`, or at the end. */
function withXargsInput({ words, input }: ShellCommand): Omit<ShellCommand, "outputs"> {
  if (programOf(words[0]?.text ?? "") !== "xargs") return { words, input };
  const line = words.map(({ text }) => text).join(" ");
  const [option, marker = "{}"] = / -\w*I ?(\S+)| -i\b| --replace\b/.exec(line) ?? [];
  if (option === undefined) {
    return { words: [...words, { text: "input", parameter: input }], input: null };
  }
  const filled = words.map(({ text, parameter }) => ({
    text,
    parameter: parameter ?? (text.includes(marker) ? input : null),
  }));
  return { words: filled, input: null };
}

const RUNS_FILE = /^(?:(?:ba|da|a|z|k)?sh|source|\.|python[\d.]*|perl|ruby|node)$/;

/** `echo ${x} >job.sh; sh job.sh`: a value is written to a file that is run afterwards. */
function generatedScripts(commands: readonly ShellCommand[]): readonly Hazard[] {
  const written = new Map<string, string>();
  return commands.flatMap(({ words, input, outputs }) => {
    const [program = "", ...args] = words.map(({ text }) => text);
    const file = RUNS_FILE.test(programOf(program))
      ? args.find((word) => !word.startsWith("-"))
      : program;
    const evaluated = written.get(file?.replace(/^\.\//, "") ?? "");
    const parameter = input ?? parameterIn(words);
    if (parameter !== null) {
      for (const output of outputs) written.set(output.replace(/^\.\//, ""), parameter);
    }
    if (evaluated === undefined) return [];
    return { parameter: evaluated, where: `in ${file}, which is run as code` };
  });
}
