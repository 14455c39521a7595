/** One document of a stream. */
type DocumentText = {
  readonly text: string;
  /** The number of lines of the stream that come before it. */
  readonly linesBefore: number;
};

/** In YAML, these markers end a document even inside a quoted or block scalar. */
const MARKER = /^\uFEFF?(?:---|\.\.\.)(?=[ \t\r\n]|$)/;
const BLANK = /^\s*(?:#|$)/;

/** Splits a YAML stream at `---`. Documents that have only comments are left out. */
export function splitDocuments(stream: string): DocumentText[] {
  const documents = [{ lines: [] as string[], linesBefore: 0 }];
  for (const [at, line] of stream.split(/(?<=\n|\r(?!\n))/).entries()) {
    const rest = line.replace(MARKER, "");
    if (rest === line) documents.at(-1)?.lines.push(line);
    else if (BLANK.test(rest)) documents.push({ lines: [], linesBefore: at + 1 });
    else documents.push({ lines: [line], linesBefore: at });
  }
  return documents
    .filter(({ lines }) => !lines.every((line) => BLANK.test(line)))
    .map(({ lines, linesBefore }) => ({ text: lines.join(""), linesBefore }));
}
