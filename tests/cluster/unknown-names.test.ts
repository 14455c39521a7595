import { afterAll, beforeAll, expect, test } from "bun:test";
import { isLeaf } from "../../cmd/cli/command.ts";
import { type Ran, runInProcess } from "../../cmd/cli/testing/run-in-process.ts";
import { UsageError } from "../../cmd/cli/usage-error.ts";
import { OPERATIONS } from "../../proto/operations.ts";
import { listCommands, type TreeEntry } from "../surface/command-tree.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { installBinary } from "./harness/program.ts";

/**
 * A command that changes something by name says whether it knew the name. The uses are generated
 * from the command tree, so a new command or flag fails until a table below covers it.
 */

/** A command and its positional argument, or a flag that takes a name: `nl cancel --node`. */
type Use = string;

const NAME_HINT = /^\[?(?:NAMES?|USER|TEAM|NODE|CONTEXT|FLOW|FIELD|HOST|SERIAL|ID)\b/;

/** The uses that change nothing that has this name. */
const EXEMPT: Readonly<Record<string, RegExp>> = {
  "configures a new node":
    /^nl (?:up|agent|task-host|service install|(?:cluster|certs) init|cluster add|worker up|node move|snapshot restore)\b/,
  reads: /^nl (?:doctor|config (?:show|validate)|snapshot inspect)\b/,
  "selects a cluster": / --(?:context|issuer)$/,
  "is a value": / --(?:driver|network|format|signal|store-region|env|param|set|accept)$/,
  "selects from a file": /^nl flow rerun --schedule/,
  "describes new jobs":
    /^nl (?:run|map|submit|job submit|flow run|schedule add|template apply|apply) --(?!team)/,
  "connects to the name with SSH": /^nl cluster (?:remove|upgrade)$/,
};

/** An existing name for each use. The first row that matches counts. */
const KNOWN: readonly (readonly [RegExp, string])[] = [
  [/ --(?:node|to|skip)$|^nl (?:down|node|drain|undrain|transfer-leader|cluster|config)\b/, "n1"],
  [/ --team$|^nl team \w+$/, "analysts"],
  [/ --(?:owner|users?|members)$|^nl (?:user|quota) /, "beatrice"],
  [/ --secret$|^nl secret /, "password"],
  [/^nl token revoke/, "abcdefghijklmnop"],
  [/^nl certs revoke/, "abcdef0123456789"],
  [/^nl defaults /, "timeout"],
  [/^nl (?:schedule|template|resource|context|flow|dlq|job) /, "nightly"],
  [/^nl (?:cancel|exec|debug|signal|rm|rerun|hold|release|approve|reject)\b/, "nightly"],
];

/** The rest of a command line that needs more than the name, which is `%`. */
const ARGUMENTS: Readonly<Record<Use, string>> = {
  "nl schedule add": "% --cron @yearly --driver auto -- true",
  "nl schedule add --team": "% shared --cron @yearly --driver auto -- true",
  "nl schedule backfill": "% --from 2020-01-01 --to 2020-01-02",
  "nl cluster upgrade --skip": "% --binary LAB/bin/nl",
  "nl exec": "% -- true",
  "nl signal": "% --signal HUP",
  "nl signal --node": "% --signal HUP",
  "nl signal --name": "% --signal HUP",
  "nl signal --owner": "% --signal HUP",
  "nl certs issue --user": "% --role viewer --out LAB/%",
  "nl secret set": "% LAB/template.yaml",
  "nl secret set --users": "% password LAB/template.yaml",
  "nl notify test --secret": "% http://127.0.0.1:PORT",
  "nl notify default --secret": "% http://127.0.0.1:PORT",
  "nl notify nodes --secret": "% http://127.0.0.1:PORT",
  "nl resource set": "%=1",
  "nl resource set --node": "% nightly=1",
  "nl resource rm --node": "% nightly",
  "nl defaults set": "%=1h",
  "nl quota set": "% --running 1",
  "nl user set": "% --role viewer",
  "nl user invite --team": "% beatrice",
  "nl team set": "% --members beatrice",
  "nl team set --members": "%,beatrice analysts",
  "nl context add": "% --data ROOT",
};

/** These say it in their own words, and offer no name. */
const OWN_WORDS: Readonly<Record<Use, RegExp>> = {
  "nl schedule add": /^created /m,
  // The caller may not be allowed to list teams.
  "nl schedule add --team": /^warning: team \S+ does not exist/m,
  "nl context add": /^added /m,
  "nl token revoke": /warning: the cluster has no record/,
  "nl certs revoke": /warning: the cluster has no record/,
};

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const uses = (await listCommands())
  .flatMap(usesOf)
  .filter((use) => !Object.values(EXEMPT).some((pattern) => pattern.test(use)));
const used = new Set<string>();

function usesOf({ path, definition, args }: TreeEntry): readonly Use[] {
  if (!isLeaf(definition)) return [];
  const { operation, strict } = definition;
  const operations = typeof operation === "string" ? [operation] : Object.values(operation);
  if (
    operations.every((one) => one !== "local" && OPERATIONS[one].retry === "safe") &&
    !path.startsWith("nl cluster ")
  )
    return [];
  const flags = Object.keys(args).filter((flag) => NAME_HINT.test(args[flag]?.valueHint ?? ""));
  return [
    ...(NAME_HINT.test(strict.positionals.name) ? [path] : []),
    ...flags.map((flag) => `${path} --${flag}`),
  ];
}

function run(line: string): Promise<Ran> {
  const values: Record<string, string> = {
    LAB: lab.directory,
    ROOT: cluster.root,
    PORT: `${cluster.portBase}`,
  };
  const words = line.replace(/\b(?:LAB|ROOT|PORT)\b/g, (word) => values[word] ?? word).split(" ");
  return runInProcess(words.slice(1), "", { env: cluster.env, onForcedExit: () => () => {} });
}

const lineOf = (use: Use, name: string): string =>
  `${use} ${(ARGUMENTS[use] ?? "%").replaceAll("%", name)}`;

/** A command that succeeds may create the name, so it is not used again. */
function variants(known: string): readonly string[] {
  const counts = Array.from({ length: 100 }, (_, count) => count + 1);
  const recased = counts.map((bits) =>
    known.replace(/./g, (letter, at) => ((bits >> at) & 1 ? letter.toUpperCase() : letter)),
  );
  const misspelt = [..."0abcdf23456789ghijkmoquvwxz"].map((last) => known.slice(0, -1) + last);
  return [recased, misspelt].flatMap(
    (names) => names.find((name) => name !== known && !used.has(name)) ?? names[0] ?? [],
  );
}

beforeAll(async () => {
  const up = ["up", "--nodes", "1", "--driver", "plain", "--port-base", `${cluster.portBase}`];
  expect(await cluster.nl(up, { env: { NL_NOTIFY_HOST: "127.0.0.1" } })).toMatchObject({ code: 0 });
  await installBinary(lab.path("bin/nl"));
  await Bun.write(lab.path("template.yaml"), "name: nightly\nrun: 'true'\n");
  for (const line of [
    "nl token create --user beatrice --role viewer",
    "nl submit --require zone=none --name nightly -- true",
    "nl template apply LAB/template.yaml --name nightly",
    lineOf("nl team set", "analysts"),
    lineOf("nl secret set", "password"),
    lineOf("nl quota set", "beatrice"),
    ...["nl schedule add", "nl resource set", "nl context add"].map((use) =>
      lineOf(use, "nightly"),
    ),
  ]) {
    const { code, err } = await run(line);
    expect([code, err], `${line}\n${err}`).toEqual([0, expect.not.stringContaining("warning")]);
  }
});
afterAll(() => lab.close());

test("the list of users has those without a record, until their credentials are revoked", async () => {
  const listed = async () => (await run("nl user ls --all -q")).out.trim().split("\n");
  const own = (await run("nl whoami -q")).out.trim();
  const { id } = JSON.parse((await run("nl token create --user robot -o json")).out);
  await run("nl certs issue --user carol --role viewer --out LAB/carol");
  await run("nl user invite dmitri");

  expect(await listed()).toEqual([own, "beatrice", "carol", "dmitri", "robot"].sort());
  expect((await run(`nl token revoke ${id.slice(0, -2)}__`)).err).toContain(`mean token ${id}?`);
  await run(`nl token revoke ${id}`);
  expect(await listed()).not.toContain("robot");
});

test("a program gets only the users with a record, and is told of the others", async () => {
  const own = (await run("nl whoami -q")).out.trim();
  await run("nl user set erin --role viewer");
  const { out, err } = await run("nl user ls -q");

  expect(out).toBe("erin\n");
  expect(err).toContain("--all");
  expect(JSON.parse((await run("nl user ls -o json")).out)).toHaveLength(1);
  expect((await run("nl user ls")).out).toMatch(new RegExp(`^${own} `, "m"));
  expect((await run("nl user rm erin")).code).toBe(0);
});

test.each([
  "nl user enable beatrice",
  "nl user enable team:analysts",
  "nl quota set * --share 1",
  "nl release --name nightly",
  "nl cancel --owner beatrice",
])("%s knows the name", async (line) => {
  expect(await run(line)).toMatchObject({
    code: 0,
    err: expect.not.stringMatching(/warning|note/),
  });
});

test.each(uses)("%s reports an unknown name, and one in another letter case", async (use) => {
  const [, known = ""] = KNOWN.find(([pattern]) => pattern.test(use)) ?? [];
  expect(known, "add the use to KNOWN or EXEMPT").not.toBe("");

  for (const name of variants(known)) {
    const { code, out, err } = await run(lineOf(use, name)).catch((error: unknown) => {
      if (!(error instanceof UsageError)) throw error;
      return { code: 2, out: "", err: error.message };
    });

    if (code === 0) used.add(name);
    const warning = new RegExp(
      `^warning: .* ${name}\\b.*; did you mean ${known.slice(0, -1)}.\\?$`,
      "im",
    );
    const rejection = new RegExp(`${name}|valid \\w+ name|name of one team|no job.* matches`);
    expect(out + err).toMatch(code === 0 ? (OWN_WORDS[use] ?? warning) : rejection);
  }
});
