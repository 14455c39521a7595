import { shellWord } from "../../lib/text/shell-word.ts";

export const EMPTY_DRAFT = {
  run: "",
  name: "",
  image: "",
  env: "",
  cpu: "",
  memory: "",
  timeout: "",
  retries: "",
  network: "",
};

/** The form's raw field values. An empty field means the default. */
export type JobDraft = Readonly<typeof EMPTY_DRAFT>;

export type JobDocument = Readonly<Record<string, unknown>>;

/** The form has no upload and no patterns, so `$NL_OUTPUTS` is the only way to keep a file. */
const OUTPUTS = "optional";

/** The job in job-file form, used for the YAML, the REST request and the command line. */
export function draftDocument(draft: JobDraft): JobDocument {
  const env = parseVariables(draft.env);
  const resources = nonEmptyFields({ cpu: draft.cpu, memory: draft.memory });
  return {
    ...nonEmptyFields({ name: draft.name, image: draft.image }),
    run: draft.run.trim(),
    outputs: OUTPUTS,
    ...(Object.keys(env).length === 0 ? {} : { env }),
    ...(Object.keys(resources).length === 0 ? {} : { resources }),
    ...nonEmptyFields({ timeout: draft.timeout, network: draft.network }),
    ...(draft.retries.trim() === "" ? {} : { retries: Number(draft.retries) }),
  };
}

const nonEmptyFields = (
  fields: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([name, text]) =>
      text.trim() === "" ? [] : [[name, text.trim()]],
    ),
  );

/** Client-side validation. Returns an error message, or empty if the draft is valid. */
export function draftError({ env, retries }: JobDraft): string {
  if (!/^\s*\d*\s*$/.test(retries)) return `Retries: "${retries.trim()}" is not a whole number`;
  const line = env.split("\n").find((one) => one.trim() !== "" && one.indexOf("=") <= 0);
  return line === undefined ? "" : `Environment: "${line.trim()}" is not NAME=VALUE`;
}

/** Parses one `NAME=VALUE` per line. */
function parseVariables(text: string): Readonly<Record<string, string>> {
  const pairs = text.split("\n").flatMap((line): [string, string][] => {
    const equals = line.indexOf("=");
    return equals <= 0 ? [] : [[line.slice(0, equals).trim(), line.slice(equals + 1)]];
  });
  return Object.fromEntries(pairs);
}

export function draftCommandLine(draft: JobDraft): string {
  // Only `run` has the rules for pipes.
  if (draft.run.includes("|"))
    return `printf %s ${shellWord(JSON.stringify(draftDocument(draft)))} | nl submit --wait -f -`;
  const flags = [
    ["name", draft.name],
    ["image", draft.image],
    ...Object.entries(parseVariables(draft.env)).map(([name, value]) => [
      "env",
      `${name}=${value}`,
    ]),
    ["cpu", draft.cpu],
    ["memory", draft.memory],
    ["timeout", draft.timeout],
    ["retries", draft.retries],
    ["network", draft.network],
    ["outputs", OUTPUTS],
  ].flatMap(([name = "", value = ""]) =>
    value.trim() === "" ? [] : [`--${name} ${shellWord(value.trim())}`],
  );
  return ["nl run", ...flags, `-- sh -ec ${shellWord(draft.run.trim())}`].join(" ");
}
