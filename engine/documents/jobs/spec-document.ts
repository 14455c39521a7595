import { err, type Result } from "../../lib/result.ts";
import {
  DOCUMENT_BYTES_MAX,
  type DocumentError,
  lineAt,
  type SpecDocument,
} from "../document-error.ts";
import { readJson } from "../json-document.ts";

/**
 * Parses YAML or JSON text into values for `parseJobSpec`. The YAML parser is loaded only if the
 * text is not JSON (ADR-0234).
 */
export async function parseSpecDocument(
  text: string,
): Promise<Result<SpecDocument, DocumentError>> {
  const error = rejectText(text);
  if (error !== null) return err(error);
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
