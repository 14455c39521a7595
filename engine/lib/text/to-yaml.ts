import { isMapping } from "../collections/is-mapping.ts";
import { escapeControls } from "./clean-text.ts";

/** Such a name would be read as a number, a boolean or null. */
const SCALAR_NAME = /^(?:\d|(?:true|false|null)$)/i;

/**
 * A file for people to keep and edit. Writes strings and lists as JSON, which is valid YAML, so
 * numeric-looking strings stay strings.
 */
export function toYaml(document: Readonly<Record<string, unknown>>, indent = ""): string {
  return Object.entries(document)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) =>
      isMapping(value) && Object.keys(value).length > 0
        ? `${indent}${nameIn(name)}:\n${toYaml(value, `${indent}  `)}`
        : `${indent}${nameIn(name)}: ${yamlScalar(value, indent)}\n`,
    )
    .map(escapeControls)
    .join("");
}

/** Environment variable names can contain any character, so they may need quoting. */
const nameIn = (name: string): string =>
  /^\w[\w./-]*$/.test(name) && !SCALAR_NAME.test(name) ? name : JSON.stringify(name);

/** Uses a block scalar for multi-line text when YAML would preserve it exactly. */
function yamlScalar(value: unknown, indent: string): string {
  const isPlain = typeof value === "string" && /^[!-~][ -~\n]*[!-~]\n?$/.test(value);
  if (!isPlain || !value.includes("\n")) return JSON.stringify(value);
  const header = value.endsWith("\n") ? "|" : "|-";
  return `${header}\n${value.trimEnd().replace(/^(?=.)/gm, `${indent}  `)}`;
}
