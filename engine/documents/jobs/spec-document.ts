import { err, ok, type Result } from "../../lib/result.ts";
import {
  DOCUMENT_BYTES_MAX,
  type DocumentError,
  lineAt,
  type SpecDocument,
} from "../document-error.ts";
import { readJson } from "../json-document.ts";
import { readSimpleYaml } from "../yaml/simple-yaml.ts";

/**
 * Parses YAML or JSON text into values for `parseJobSpec`. The `yaml` package is loaded only if the
 * text is neither JSON nor simple YAML (ADR-0019, ADR-0234).
 */
export async function parseSpecDocument(
  text: string,
): Promise<Result<SpecDocument, DocumentError>> {
  const error = rejectText(text);
  if (error !== null) return err(error);
  const simple = readSimpleYaml(text);
  if (simple !== null) return ok(simple);
  const json = readJson(text);
  if (json !== null) return json;
  const { readYaml } = await import("../yaml/yaml-document.ts");
  return readYaml(text);
}

function rejectText(text: string): DocumentError | null {
  if (new TextEncoder().encode(text).length > DOCUMENT_BYTES_MAX) {
    return whole(`the document is larger than ${DOCUMENT_BYTES_MAX / 1024} KiB`);
  }
  if (text.trim() === "") return whole("the document is empty", "run: echo hello");
  const unreadable = text.search(/[\0\uFFFD\p{Cs}]/u);
  if (unreadable === -1) return null;
  const what = text[unreadable] === "\0" ? "a NUL byte" : "a byte that is not UTF-8";
  const line = lineAt(text, unreadable);
  return { line, sentence: `has ${what}`, suggestion: "save the file as UTF-8" };
}

const whole = (sentence: string, suggestion = ""): DocumentError => ({
  line: 0,
  sentence,
  suggestion,
});
