import { escapeControls } from "../../engine/lib/text/clean-text.ts";

/**
 * Data as YAML, without aliases. Bun leaves a string with C1 controls or direction overrides unquoted,
 * where an escape would be literal text, so such strings are written in JSON's quotes afterwards.
 */
export function yamlText(data: unknown): string {
  const marker = `x${crypto.randomUUID()}-`;
  const quoted: string[] = [];
  const marked = JSON.stringify(data).replace(JSON_STRING, (string) => {
    const escaped = escapeControls(string);
    return escaped === string ? string : `"${marker}${quoted.push(escaped) - 1}"`;
  });
  const yaml = `${Bun.YAML.stringify(JSON.parse(marked), null, 2)}\n`;
  return yaml.replace(new RegExp(`${marker}(\\d+)`, "g"), (_, at) => quoted[Number(at)] ?? "");
}

const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
