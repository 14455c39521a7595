import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { REDACTED } from "../../engine/model/jobs/redacted.ts";

/** A preview is published, so these rules prefer hiding a harmless value to printing a credential. */

const NAME =
  "(?:(?<!(?:max|new|num)[_-]?)token(?!iz)|secret|pass(?:w|phrase|code|(?![a-z]))|pwd|keys?(?![a-z])|cred(?:s|ential)|auth(?!or(?!iz))|cookie|hook|private|sig(?:nature)?(?![a-z])|(?<![a-z])(?:pat|dsn|pw|jwt|salt)(?![a-z])|(?:notify|notification|alert|slack|teams|discord)[_-]?url)";
const CREDENTIAL_NAME = new RegExp(`${NAME}|\\.(?:pem|netrc|pgpass)$|id_(?:rsa|ed25519)`, "i");
const CREDENTIAL_FLAG = new RegExp(`^(?:-u|--user|--?[\\w-]{0,40}${NAME}[\\w-]{0,40})$`, "i");

/** Where the user chooses the names. Elsewhere, `secret` and `key` are fields that hold a name. */
const NAMED_FIELD = /(?:^|\.)(?:env|labels|files|parameters)\.(.+)$/s;
const DECLARATION = /parameters\.\w+\.(?:type|required|description)$/;
const URL_OR_BINARY = /(?:^|\.)(?:notify(?:\.to)?|base64)$/;
const PUBLIC_RECEIVER = /^(?:command|none|secret:[\w.-]+)$/;
const REFERENCE = /(?<!env|labels)(?:^|\.)(?:upload|items_hash|image|secrets|notify(?:\.to)?)$/;

/** A reference to a variable is not a value. The shell expands none in single quotes. */
const NO_VARIABLE = String.raw`(?!(?:\\?")?\$(?:[A-Za-z_({]|\d(?![\w$]))|'\$\{)`;
const VALUE = String.raw`${NO_VARIABLE}(?:(?:Bearer|Basic|token|ApiKey) +)?(?:\\?"[^"\n]*"|'[^'\n]*'|[^\s"'&;]+)`;

/** The arguments between a program and its flag, also on continued lines. */
const ARGUMENTS = String.raw`(?:[^\n]|(?<=\\)\n){0,200}?\s`;
const READS_STDIN = "--(?:password-stdin|with-token)";

const wordAfter = (start: string): RegExp => new RegExp(`(${start})${NO_VARIABLE}\\S+`, "g");

/** The first group of each stays. */
const IN_TEXT: readonly RegExp[] = [
  /(-----BEGIN [A-Z ]{0,30}PRIVATE KEY[A-Z ]{0,10}-----)[\s\S]*?(?=-----END|$)/g,
  /(:\/\/)[^\s"']{1,500}(?=@)/g,
  /(https?:\/\/)[^\s"']{0,200}?(?:hook|hc-ping|ntfy|api\.telegram)[^\s"']*/gi,
  new RegExp(`(${NAME}[\\w-]{0,40}(?:\\\\?["'])?\\]?[ \\t]{0,9}[=:][ \\t]{0,9})${VALUE}`, "gi"),
  new RegExp(
    `((?:(?<!\\S)--?|\\bset [\\w.]{0,20}?)[\\w-]{0,40}${NAME}[\\w-]{0,40} +(?:\\\\\\n\\s*)?|\\bBearer +)(?!-|<<<)${VALUE}`,
    "gi",
  ),
  /(\b(?:PASSWORD|IDENTIFIED BY) +')(?!\$)[^'\n]+/gi,
  /([?&]code=)(?!\$)[^\s"'&]+/g,
  /(\b\w{1,100}:)(?!\$)[^\s"']{1,500}(?=@tcp\()/g,
  /(\bsqlplus (?:-\w+ )*["']?\w+\/)(?!\$)[^\s@]+/g,
  wordAfter(String.raw`\bredis-cli\b(?:[^\n;&|]|(?<=\\)\n){0,200}?\s-a `),
  wordAfter(String.raw`\b(?:sqlcmd|bcp)\b${ARGUMENTS}-P ?`),
  /((?<!\S)(?:-u|--user)[ =]?["']?[^\s:]{1,100}:)(?!\$)[^\s"']+/g,
  wordAfter(String.raw`\b(?:mysql|mariadb|sshpass|mongo|login)\w*\b${ARGUMENTS}-p ?`),
  wordAfter(String.raw`\blftp\b${ARGUMENTS}-u ?[^\s,]{1,100},`),
  new RegExp(
    String.raw`(\b(?:echo|printf) (?:-n |["']?%s\S{0,4} )?)${VALUE}(?=[\s\\]{0,20}\|${ARGUMENTS}${READS_STDIN})`,
    "g",
  ),
  new RegExp(`(${READS_STDIN}${ARGUMENTS}<<< ?)${VALUE}`, "g"),
  /()\b(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|[sr]k[-_](?=\S{16})|AKIA|AIza|hf_|eyJ)[\w.-]{10,}/g,
];

const WORD = /[\w+/=-]{16,}/g;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/** A shorter value is hidden only in its own field. */
const REPEATED_LENGTH_MIN = 6;

type Field = readonly [name: string, value: unknown];

/**
 * Returns a function that masks the value of one field. A credential in any of `fields` is also
 * hidden where it recurs, as the value of a parameter does. A text keeps its number of lines.
 */
export function credentialMask(
  fields: readonly Field[],
): (field: string, value: unknown) => unknown {
  const texts = fields.flatMap(textsIn);
  const urls = texts.filter(([field]) => URL_OR_BINARY.test(field)).map(([, text]) => text);
  const isHidden = (field: string, text: string): boolean => {
    if (URL_OR_BINARY.test(field)) return !PUBLIC_RECEIVER.test(text);
    const [, name = ""] = DECLARATION.test(field) ? [] : (NAMED_FIELD.exec(field) ?? []);
    // A parameter may be all or part of a notification URL.
    const parameter = /^NL_PARAM_|\.default$/.test(name) && text.length >= REPEATED_LENGTH_MIN;
    const placeholder = `\${${name.replace(/\.default$/, "")}}`;
    const isInUrl = (url: string) => url.includes(placeholder) || (parameter && url.includes(text));
    return CREDENTIAL_NAME.test(name) || urls.some(isInUrl);
  };
  const hidden = texts.filter(
    ([field, text]) => text.length >= REPEATED_LENGTH_MIN && isHidden(field, text),
  );
  const known = [...new Set(hidden.map(([, text]) => text))].sort((a, b) => b.length - a.length);
  const mask = (field: string, value: unknown): unknown => {
    if (Array.isArray(value)) {
      return value.map((one, at) => (isPassword(value, at) ? hide(`${one}`) : mask(field, one)));
    }
    if (isMapping(value)) {
      return Object.fromEntries(
        Object.entries(value).map(([key, one]) => [key, mask(`${field}.${key}`, one)]),
      );
    }
    if (typeof value !== "string" && typeof value !== "number") return value;
    if (isHidden(field, `${value}`)) return hide(`${value}`);
    if (typeof value === "number" || REFERENCE.test(field)) return value;
    return maskText(known.reduce((text, one) => text.replaceAll(one, hide), value));
  };
  return mask;
}

/** The meaning of an argument such as `-p` depends on the program, which is some words before it. */
const CONTEXT_WORDS = 12;

/** Whether only the earlier arguments of a command show that this one is a credential. */
function isPassword(words: readonly unknown[], at: number): boolean {
  if (CREDENTIAL_FLAG.test(`${words[at - 1]}`)) return true;
  const [word, context] = [words[at], words.slice(Math.max(0, at - CONTEXT_WORDS), at)];
  if (typeof word !== "string") return false;
  return !maskText([...context, word].join(" ")).endsWith(maskText(word));
}

function textsIn([field, value]: Field): readonly (readonly [string, string])[] {
  if (Array.isArray(value)) return value.flatMap((one) => textsIn([field, one]));
  if (typeof value === "string") return [[field, value]];
  if (!isMapping(value)) return [];
  return Object.entries(value).flatMap(([key, one]) => textsIn([`${field}.${key}`, one]));
}

const hide = (text: string): string => text.replace(/[^\n]+/g, REDACTED);

function maskText(text: string): string {
  const keepingStart = (all: string, start: string): string =>
    start + hide(all.slice(start.length));
  return IN_TEXT.reduce((masked, pattern) => masked.replace(pattern, keepingStart), text).replace(
    WORD,
    (word) => (isRandom(word) ? REDACTED : word),
  );
}

/** A UUID, base64, or a long run of letters and digits. */
function isRandom(word: string): boolean {
  const isBase64 = /^[^/][A-Za-z\d+/]{31,}=*$/.test(word) && /[A-Z]/.test(word) && /\d/.test(word);
  const isMixed = (run: string): boolean =>
    run.length >= 16 && /\d[a-z]/i.test(run) && /[a-z]\d/i.test(run);
  return isBase64 || UUID.test(word) || word.split(/[^a-z\d]/i).some(isMixed);
}
