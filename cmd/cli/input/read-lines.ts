import { StreamDecoder } from "../../../engine/lib/text/decode-text.ts";

/**
 * Splits a chunked stream into lines. Only a line feed ends a line, because other Unicode line
 * separators may occur inside a JSON string.
 */
export async function* splitLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new StreamDecoder();
  let begun = "";
  for await (const chunk of chunks) {
    const [end = "", ...others] = decoder.write(chunk).split("\n");
    begun += end;
    for (const line of others) {
      yield withoutReturn(begun);
      begun = line;
    }
  }
  begun += decoder.end();
  if (begun !== "") yield withoutReturn(begun.replace(/\n$/, ""));
}

const withoutReturn = (line: string): string => (line.endsWith("\r") ? line.slice(0, -1) : line);
