import { type Block, quoted } from "../../cluster/harness/manual-page.ts";

/** What the tests do with the blocks of the released manual that its own commands do not use. */

type Use =
  /** `script` makes a `console` block of it, which runs after those of `after`, or of its page. */
  | { readonly kind: "run"; readonly script: (body: string) => string; readonly after?: string }
  /** `test` runs the same text from today's manual, with the program that it needs. */
  | { readonly kind: "unchanged"; readonly test: string }
  /** `file` makes a whole file of it, for `nl validate`. */
  | { readonly kind: "validated"; readonly file: (body: string) => string }
  /** The command-line parser reads its calls of nl. */
  | { readonly kind: "parsed" }
  /** Sample output, or the input of another program. */
  | { readonly kind: "no input" };

const AGE_RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

const indented = (body: string): string => body.replace(/^(?=.)/gm, "    ");
const prompted = (body: string): string => body.replace(/^(?=.)/gm, "$$ ");
const saved = (file: string, body: string): string =>
  `$ printf %b ${quoted(body.replaceAll("\\", "\\\\").replaceAll("\n", "\\n"))} >${file}`;

const run = (script: (body: string) => string, after?: string): Use => ({
  kind: "run",
  script,
  ...(after !== undefined && { after }),
});
const unchanged = (test: string): Use => ({ kind: "unchanged", test: `tests/${test}.test.ts` });
const validated = (file: (body: string) => string): Use => ({ kind: "validated", file });
const NO_INPUT: Use = { kind: "no input" };

const RECIPES = unchanged("integrations/recipes");

/** Each request of the table, and of its notes, for the schedules of the guide. */
const requests = (body: string): string => {
  const own = body
    .replace("flows/visits?date=2026-12-24", "flows/sales?date=2026-03-02")
    .replace("visits?date=last&step=count", "sales?date=last&step=report")
    .replace(/pgdump\S+/, "sales/artifacts/report.txt?date=last-success&step=report")
    .replace("tidy/rerun?date=yesterday", "summary/rerun?date=2026-03-02");
  const lines = [...own.matchAll(/^(\w+) +(\S+)/gm)].map(
    ([, method, path]) =>
      `$ curl -fsS -X ${method} -H "Authorization: Bearer $token" 'http://127.0.0.1:7191${path}'`,
  );
  return ["$ token=$(nl token create)", ...lines].join("\n");
};

/** By page, and by the start of the block. */
const USES: Readonly<Record<string, Readonly<Record<string, Use>>>> = {
  alerts: { "alert:": validated((body) => `schedules:\n  s:\n${indented(`${body}${HOURLY}`)}`) },
  concepts: { schedule: NO_INPUT },
  dashboard: { "upstream nl": unchanged("integrations/nginx") },
  docker: { "[Service]": NO_INPUT },
  email: { "dev: ": NO_INPUT },
  "exit-codes": { '{"error"': NO_INPUT },
  incremental: {
    psql: NO_INPUT,
    "CREATE TEMP": NO_INPUT,
    "fetch:": validated((body) => `defaults: {here: .}\njobs:\n${indented(body)}`),
  },
  integrations: {
    "make -j": run((body) => `${prompted(body)}$ cat all.txt\nhello, ada\nhello, bob`),
    "pip install": NO_INPUT,
    "mkdir -p ~/.local/bin": RECIPES,
    "rule count": RECIPES,
    "snakemake ": RECIPES,
    "import json": RECIPES,
    "on: push": RECIPES,
  },
  machines: { "  MACHINE": NO_INPUT },
  notifications: { "dev: ": NO_INPUT, "{": NO_INPUT },
  "object-storage": { "store:": validated((body) => body.replace("age1...", AGE_RECIPIENT)) },
  "past-runs": {
    "changed since": NO_INPUT,
    "nl schedule history": run(prompted, "connect-runs"),
  },
  pauses: {
    "nl schedule": run((body) => prompted(body.replace("load report", "dump sales")), "repairs"),
  },
  placement: { "require:": validated((body) => `${body}run: date`) },
  python: { UV_CACHE_DIR: unchanged("integrations/uv"), "uv lock": unchanged("integrations/uv") },
  "replace-cron": { "0 3 * * *": run(() => "$ nl schedule history backup | grep completed") },
  requirements: { "--security-opt": NO_INPUT },
  reruns: {
    "nl rerun ID": run(
      (
        body,
      ) => `$ echo '{name: over, jobs: {bad: {run: exit 1}, next: {run: echo passed, after: bad}}}' >over.yaml
$ nl flow run --wait over.yaml || echo failed\nfailed
$ id=$(nl ps --all -q --flow over --name bad)
${prompted(body.replace("ID", "$id").replace("FLOW --failed", "over --failed --wait"))}$ nl logs --flow over --name next
passed`,
    ),
  },
  "rest-api": {
    "openapi-python-client": run(prompted),
    "from nl_client": run(
      (body) => `${saved("hello.py", `import sys\n_, url, token = sys.argv\n${body}`)}
$ python hello.py "$web" "$(nl token create)"\nb'hello\\n'\ncompleted`,
    ),
  },
  "scheduled-runs": { "GET ": run(requests, "connect-runs") },
  schedules: { "cron:": validated((body) => `schedules:\n  s:\n${indented(`${body}here: .`)}`) },
  "single-sign-on": { "client_id:": NO_INPUT },
  templates: {
    "curl ": run(
      (body) => `$ printf 'item,amount\\ntea,4\\n' >sales.csv
${prompted(body.replace("...", '-fsS -H "Authorization: Bearer $(nl token create)" $NL_URL'))}`,
    ),
  },
  "temporary-workers": {
    "#!/bin/sh": unchanged("cluster/temporary-workers"),
    "* * * * *": NO_INPUT,
  },
  typescript: {
    "import {": run(
      (
        body,
      ) => `${saved("hello.ts", `${body}console.log(stdout.trim(), job.state, bytes.length > 0);`)}
$ NL_TOKEN=$(nl token create) bun --no-install hello.ts\nhello completed true`,
    ),
  },
};

const HOURLY = "every: 1h\nhere: .\nrun: date";

/** Null for a block that the runner of its page runs or saves. */
export function useOf(page: string, { file, language, body }: Block): Use | null {
  const listed = Object.entries(USES[page] ?? {}).find(([start]) => body.startsWith(start));
  if (listed !== undefined) return listed[1];
  if (file !== undefined || language === "console") return null;
  return language === "yaml" ? validated((whole) => whole) : { kind: "parsed" };
}
