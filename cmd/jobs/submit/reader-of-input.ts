import { resolve } from "node:path";
import { programOf } from "../../../engine/model/job-fields/code-readers.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { readScript } from "./read-script.ts";

/** A loop has no other input if no pipe precedes it, it is in no function, and nothing is redirected. */
const LOOP_OVER_INPUT =
  /^(?:(?!\(\s*\)|function\s)[^|<])*?\bwhile\s+(?:\w+=\S*\s+)?read\s(?![^;\n]*-\w*u)[^<]*$/;
/** A script file can serve several purposes, so its loop counts only if nothing can bypass it. */
const BYPASSED_LOOP = /(?:\b(?:if|case|exit|exec)\s|&&)[\s\S]*\bwhile\s+(?:\w+=\S*\s+)?read\s/;
const SHELL = /^(?:ba|da|a|z|k)?sh$/;

/** Programs, with the arguments that leave them nothing to do but to read standard input. */
const READERS: readonly (readonly [program: RegExp, args: RegExp])[] = [
  [SHELL, /^(?: -[eux]+)*(?: -| -[eux]*s(?: .*)?)?$/],
  [/^(?:python[\d.]*|perl|ruby|node)$/, /^(?: -u)?(?: -(?: .*)?)?$/],
  [/^perl$/, /^ -[alw]*[np][alw]*e \S+$/],
  [/^sqlite3$/, /^ [^-]\S*$/],
  [
    /^(?:psql|mysql|mariadb)$/,
    /^(?!.* -(?:\w*[cfelIV?]|-(?:comm|file|exec|list|vers|help|init|print)))/,
  ],
  [/^sort$/, /^(?: -[nru]+)*$/],
];

/**
 * Names what is certain to read the job's standard input, or null. Most of these take an error for
 * the end of the input, and succeed. `upload` is the directory that the job gets a copy of.
 */
export function readerOfInput(spec: JobSpec, upload?: string): string | null {
  const command = [...spec.entrypoint.filter(Boolean), ...spec.command];
  const [first = "", ...rest] = command;
  const program = programOf(first);
  const args = rest.map((word) => ` ${word.replace(/\s/g, "_")}`).join("");
  const isReader = READERS.some(([name, words]) => name.test(program) && words.test(args));
  if (isReader || rest.some((word) => /^(?:\S*=)?\/dev\/stdin$/.test(word))) return program;
  if (LOOP_OVER_INPUT.test(command.join(" "))) return "the command's `while read`";
  const directory = spec.here || upload;
  const file = scriptFileOf(command);
  if (directory === undefined || file === undefined) return null;
  const code = readScript(resolve(directory, file)).replace(/^\s*#.*/gm, "");
  const isLoop = LOOP_OVER_INPUT.test(code) && !BYPASSED_LOOP.test(code);
  return isLoop ? `the \`while read\` of ${file}` : null;
}

function scriptFileOf([first = "", ...rest]: readonly string[]): string | undefined {
  if (SHELL.test(programOf(first))) return rest.find((word) => !/^-[eux]+$/.test(word));
  return first.includes("/") ? first : undefined;
}
