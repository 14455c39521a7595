import { orNull } from "../../lib/result.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";

/** The end of a field's name. `token_uri` and `partition_key` hold ordinary text. */
const NAME =
  "pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|account|private|secret|signing|encryption)[_-]?key";
const FIELD = new RegExp(
  String.raw`(?:${NAME})["']?[ \t]{0,9}[=:][ \t]{0,9}(?:("(?:[^"\\]|\\.)*")|'([^']*)'|([^\s"';&]+))`,
  "gi",
);
/** In a file of variables or in YAML, only the end of the line ends a value without quotes. */
const LINE = new RegExp(
  String.raw`^[ \t]*(?:export )?[\w.-]*(?:${NAME})[ \t]{0,9}[=:][ \t]{0,9}([^\s"'].*)`,
  "gim",
);
const IN_URL = /:\/\/[^\s:/@]*:([^\s/@]+)@/g;

/**
 * The passwords in a secret that has several fields: JSON, YAML, variables, a connection string or a
 * URL. A program takes such a secret apart, and may print only the password. The other fields are
 * left out, because correct output often has the name of a host or an account.
 */
export function passwordsIn(text: string): readonly string[] {
  const fields = [...text.matchAll(FIELD)].flatMap(([, json, quoted, bare]) =>
    json === undefined ? [quoted ?? bare] : [json.slice(1, -1), tryParseJson(json)],
  );
  const ofLines = [...text.matchAll(LINE)].map(([, value]) => value);
  const ofUrls = [...text.matchAll(IN_URL)].flatMap(([, encoded = ""]) => [
    encoded,
    orNull(() => decodeURIComponent(encoded)),
  ]);
  return [...new Set([...fields, ...ofLines, ...ofUrls].filter((one) => typeof one === "string"))];
}
