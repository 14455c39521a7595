import { Document, Schema, visit } from "yaml";
import { escapeControls } from "../../engine/lib/text/clean-text.ts";

/** Text that the library would write unquoted or as a block, where some parsers read another value. */
const NEEDS_QUOTES = /^\s|\uFEFF|^(?:<<|=)$/;

export function writeYaml(data: unknown): string {
  // Text that YAML 1.1 would misread, such as `no` or `1:30`, is quoted. A time is meant as one.
  const { tags } = new Schema({ schema: "yaml-1.1" });
  const compat = tags.filter(({ tag }) => !tag.endsWith(":timestamp"));
  const document = new Document(JSON.parse(JSON.stringify(data)), { compat });
  visit(document, {
    Scalar(_, scalar) {
      const text = String(scalar.value);
      // An escape is literal text, except between double quotes.
      if (escapeControls(text) !== text || NEEDS_QUOTES.test(text)) scalar.type = "QUOTE_DOUBLE";
    },
  });
  return escapeControls(
    document.toString({ lineWidth: 0, singleQuote: false, doubleQuotedAsJSON: true }),
  );
}
