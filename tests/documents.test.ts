import { describe, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Flags, GLOBAL_ARGS } from "../cmd/cli/args.ts";
import { spellingsOf } from "../cmd/cli/check-flags.ts";
import { commandSynonyms, isLeaf } from "../cmd/cli/command.ts";
import { GUIDE, TOPICS } from "../cmd/help/topics.ts";
import { tree } from "../cmd/tree.ts";
import packageJson from "../package.json";
import { listCommands } from "./surface/command-tree.ts";

/** Checks the Markdown documents of the repository against the program. */

const root = join(import.meta.dir, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const commands = new Map((await listCommands()).map((entry) => [entry.path, entry]));

const manual = await Promise.all(
  [...TOPICS].map(async ([name, load]) => ({
    path: `cmd/help/${name}.md`,
    text: await load(tree),
  })),
);

/** Manual pages are checked with their generated tables. */
const documents = [
  ...manual,
  ...markdownFiles(".")
    .filter((path) => !manual.some((page) => page.path === path))
    .map((path) => ({ path, text: read(path) })),
];

/** Every file and directory, also without its leading directories: documents abbreviate paths. */
const knownPaths = new Set(
  repositoryFiles(".").flatMap((path) => {
    const parts = path.split("/");
    return parts.flatMap((_, start) =>
      parts.slice(start).map((_, last) => parts.slice(start, start + last + 1).join("/")),
    );
  }),
);

/** The names that refer to the repository. Others, such as job.yaml, are files of the reader. */
const REPOSITORY_PATH = /^(cmd|engine|proto|scripts|tests|tui)\/|\w\.(tsx?|md|proto|binpb|css|pl)$/;
const PLACEHOLDER = /[*<…]|[A-Z]{2,}(?![A-Z]*\.md$)/;

describe("documents", () => {
  test("name only commands, flags and manual pages that exist", () => {
    const errors = documents.flatMap(({ path, text }) =>
      commandErrors(text).map((error) => `${path}: ${error}`),
    );

    expect(errors).toEqual([]);
  });

  test("name only package scripts that exist", () => {
    // scripts/bun implements `run build` itself, so that npm does not build on install.
    const scripts = [...Object.keys(packageJson.scripts), "build"];

    const errors = documents.flatMap(({ path, text }) =>
      [...text.matchAll(/\bbun\srun\s([a-z][\w:./-]*[a-z])/g)]
        .filter(([, name = ""]) => !scripts.includes(name) && !existsSync(join(root, name)))
        .map(([found]) => `${path}: ${found}`),
    );

    expect(errors).toEqual([]);
  });

  test("name only files and directories that exist", () => {
    const errors = documents.flatMap(({ path, text }) =>
      missingPaths(text).map((missing) => `${path}: ${missing}`),
    );

    expect(errors).toEqual([]);
  });

  test.each([
    [
      "`no-such-file.ts` and `leader/no-such-file.ts`",
      ["no-such-file.ts", "leader/no-such-file.ts"],
    ],
    ["`engine/raft/job-spec.ts`, `aft/take.ts`", ["engine/raft/job-spec.ts", "aft/take.ts"]],
    [
      "`engine/no-such/`, `scripts/no.yml`, `NO.md`",
      ["engine/no-such/", "scripts/no.yml", "NO.md"],
    ],
    ["```console\n$ bun test ./tests/no-such\n```", ["./tests/no-such"]],
    ["| The duty | no-such-file.ts |", ["no-such-file.ts"]],
    ["`take.ts`, `raft/take.ts`, [x](../engine/raft/take.ts), `nl/cmd/nl.ts`, `cmd/help/`", []],
    ["`cmd/<feature>/<name>.ts`, `*-record.ts`, `client-COMMIT.ts`, `job.yaml`, `/a/b.ts`", []],
  ])("the check of files in %p reports %p", (markdown, missing) => {
    expect(missingPaths(markdown)).toEqual(missing);
  });

  test.each([
    ["`nl frobnicate`", ["nl frobnicate is not a command"]],
    ["`nl flow\nstart`", ["nl flow start is not a command"]],
    ["`nl flow ls|stop`", ["nl flow stop is not a command"]],
    ["`nl help order`", ["nl help order is not a manual page"]],
    ["```text\none$ nl agent \\\n  --dri x\n```", ["nl agent has no flag --dri"]],
    ["```console\n$ nl wait $(scripts/nl submit -Z)\n```", ["nl submit has no flag -Z"]],
    ["text\n\n    nl --context prod ps --al\n", ["nl ps has no flag --al"]],
    ["`nl run --no-color -- ls -Z | sort --unique`, `nl help cluster log`, nl is fine", []],
  ])("the check of %p reports %p", (markdown, errors) => {
    expect(commandErrors(markdown)).toEqual(errors);
  });
});

const NOTES_WORDS_MAX = 1_500;

test(`the notes of each release have at most ${NOTES_WORDS_MAX} words`, () => {
  const sections = read("CHANGELOG.md").split(/^## /m).slice(1);

  const counts = sections.map((text) => text.split(/\s+/).length);

  expect(counts).not.toEqual([]);
  expect(Math.max(...counts)).toBeLessThanOrEqual(NOTES_WORDS_MAX);
});

test("the changelog leads to the table of breaks, in which every row has an upgrade step", () => {
  const [, breaks = ""] = read("cmd/help/upgrades.md").split("\n## Breaking changes\n");

  const rows = breaks.match(/^\| .*/gm) ?? [];

  expect(read("CHANGELOG.md")).toContain("(cmd/help/upgrades.md#breaking-changes)");
  expect(read("CHANGELOG.md")).not.toContain("| What changes |");
  expect(rows).not.toEqual([]);
  expect(rows.filter((row) => !/^\| \S.* \| \S.* \| \S.* \|$/.test(row))).toEqual([]);
});

/** Retired words, with the standard term to use instead. */
const RETIRED_WORDS: Readonly<Record<string, string>> = {
  "folders?": "directory",
  "refus(e[sd]?|ing|als?)": "reject",
  "faults?": "error",
  "whom|somebody": "the user, caller or client",
  "tells?|told": "notify, report",
  "says?|said": "print, specify, report",
  room: "capacity, free space",
  "pieces?": "chunk",
  "(is|are) over": "finished",
  beside: "next to",
  "notices?": "notification",
  patience: "timeout",
  "stand-ins?": "proxy",
  "only works": "is a worker node",
  "wish(es)?": "desired resource",
  "seats?": "Raft role",
  "payers?": "quota subject",
  "judge[sd]?": "validate, authorize",
  lasting: "long-running",
  upkeep: "maintenance",
  manners: "capabilities",
  "(re)?founding|refound": "bootstrap, restore",
  goods: "inputs",
  "doors?": "listener",
  hurry: "fast election",
  "mends?": "fix",
  "runs? of (an?|one|each|every|their) (job|array|element|item)": "job, rerun, element",
  "trial (of|job|run|restore)": "test; a trial is a job for a failing node",
  "held jobs?|jobs? (is|are|that is|that are) held": "on hold; only a run is held",
  "(queued|deferred|blocked|owed) (times?|runs?)": "waiting time, waiting run",
};

describe("the manual", () => {
  const guide = manual.slice(0, GUIDE.size);

  test("uses no retired word", () => {
    const errors = manual.flatMap(({ path, text }) => {
      // Flags and field values, such as --folder and `refuse`, are part of the public interface.
      const prose = text.replace(/^```\w*$|`[^`]+`|--[\w-]+/gm, "").replace(/\s+/g, " ");
      return Object.entries(RETIRED_WORDS).flatMap(([pattern, term]) =>
        [...prose.matchAll(new RegExp(`\\b(${pattern})\\b`, "gi"))].map(
          ([word]) => `${path}: replace "${word}" with: ${term}`,
        ),
      );
    });

    expect(errors).toEqual([]);
  });

  test("has every page that a hint in the source names", () => {
    const sources = [...new Bun.Glob("{cmd,engine,tui}/**/*.{ts,tsx}").scanSync(root)];

    const errors = sources
      .filter((path) => !path.includes(".test."))
      .flatMap((path) =>
        (read(path).match(/(?<=nl help )[a-z][a-z-]*/g) ?? [])
          .flatMap((name) => checkHelp([name]))
          .map((error) => `${path}: ${error}`),
      );

    expect(errors).toEqual([]);
  });

  test("names releases and numbered feature levels only in the page on upgrades", () => {
    const versions = /\blevel\s\d+|(?<!Bun )\b1\.\d\.0\b|\b(0f29857|a5f305d4|e7a266bd)\b/g;

    const found = manual
      .filter(({ path }) => path !== "cmd/help/upgrades.md")
      .flatMap(({ path }) => (read(path).match(versions) ?? []).map((one) => `${path}: ${one}`));

    expect(found).toEqual([]);
  });

  test("has no page of more than 1,500 words", () => {
    // Every break needs its row, so the tables of the page on upgrades have no limit.
    const counted = (path: string): string =>
      path === "cmd/help/upgrades.md" ? read(path).replace(/^\|.*/gm, "") : read(path);

    const long = manual.filter(({ path }) => counted(path).trim().split(/\s+/).length > 1_500);

    expect(long.map(({ path }) => path)).toEqual([]);
  });

  test("has a guide of at most twelve pages, in one order, and each ends with the next", () => {
    const names = [...GUIDE.keys()];

    const next = names.map(
      (name) => /Next: `nl help (.*)`\n$/.exec(read(`cmd/help/${name}.md`))?.[1],
    );
    const numbered = read("README.md").match(/(?<=^\d+\. \[.*\]\(cmd\/help\/)[\w-]+/gm) ?? [];

    expect(names.length).toBeLessThanOrEqual(12);
    expect(next).toEqual([...names.slice(1), undefined]);
    expect([...numbered]).toEqual(names);
  });

  test("has a guide with only the core features, and without the words of internals", () => {
    const patterns = /\bartifacts:|--artifact\b|\bresult: [^{]|`resumes|resumes:|NL_PREVIOUS_AT/;
    const changedRerun = /\brerun\b[^`\n]* (--set|--upload|--env|-e|--file|-f)\b/;
    const words =
      /\b(held|trial|queued|deferred|blocked|owed|absence|agent|lease|task|quorum)s?\b/i;

    const found = guide.flatMap(({ path, text }) =>
      [patterns, changedRerun, words].flatMap(
        (one) => one.exec(text)?.map(() => `${path}: ${one}`) ?? [],
      ),
    );

    expect(found).toEqual([]);
  });

  test("defines in nl help concepts every term that the guide explains", () => {
    const defined = boldTerms(read("cmd/help/concepts.md"));

    const explained = guide.flatMap(({ text }) => boldTerms(text));

    expect(explained).toContain("cursor");
    expect(explained.filter((term) => !defined.includes(term))).toEqual([]);
  });

  test("has a guide that explains each term of nl help concepts on the first page that uses it", () => {
    // The guide also uses these as ordinary words, as in "standard input".
    const ordinary = ["run", "input"];
    const terms = boldTerms(read("cmd/help/concepts.md")).filter((one) => !ordinary.includes(one));

    const unexplained = terms.flatMap((term) => {
      const word = new RegExp(`(?<!(mail|personal|Microsoft)\\s)\\b${term}s?\\b`, "i");
      const first = guide.find(({ text }) => word.test(text.replace(/```.*?```|`[^`]+`/gs, "")));
      return first === undefined || boldTerms(first.text).includes(term)
        ? []
        : `${first.path}: ${term}`;
    });

    expect(unexplained).toEqual([]);
  });

  test("has the same pages in cmd/help and in nl help", () => {
    const files = markdownFiles("cmd/help").filter((path) => !path.endsWith("/README.md"));

    expect(new Set(manual.map(({ path }) => path))).toEqual(new Set(files));
  });
});

/** In the singular. */
function boldTerms(markdown: string): readonly string[] {
  return [...markdown.matchAll(/\*\*([a-z ]+?)s?\*\*/g)].map(([, term = ""]) => term);
}

function repositoryFiles(directory: string): readonly string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) return [path];
    return /^(\.|node_modules$|dist$)/.test(entry.name) ? [] : repositoryFiles(path);
  });
}

function markdownFiles(directory: string): readonly string[] {
  return repositoryFiles(directory).filter((path) => path.endsWith(".md"));
}

function missingPaths(markdown: string): readonly string[] {
  return (markdown.match(/[\w./*<>…-]*[\w/*>…]/g) ?? []).filter((word) => {
    // "nl/" starts an import from the package.
    const path = word.replace(/^(\.\.?\/)+|^nl\//, "");
    if (path.startsWith("/") || !REPOSITORY_PATH.test(path) || PLACEHOLDER.test(path)) return false;
    return !knownPaths.has(path.replace(/\/$/, ""));
  });
}

function commandErrors(markdown: string): readonly string[] {
  return codeOf(markdown).flatMap((code) => {
    // A command starts a line, or follows a prompt, an operator or variable assignments.
    const starts = code.matchAll(/(?:^|\$ |[(|;&])\s*(?:\w+=\S* )*(?:[\w.]+\/)?nl (?=(.*))/g);
    return [...starts].flatMap(([, rest = ""]) => {
      const unquoted = rest.replace(/'[^']*'|"[^"]*"|\$\([^)]*\)/g, "VALUE");
      // Two spaces separate a command from its explanation.
      const [line = ""] = unquoted.split(/ -- | \| | {2}|[;&)#]/);
      return checkWords("nl", line.replace(/[[\]]/g, "").split(" ").filter(Boolean));
    });
  });
}

/** The lines of fenced and indented code blocks, and inline code spans. */
function codeOf(markdown: string): readonly string[] {
  return markdown.split(/^```\w*\n(.*?)^```$/gms).flatMap((part, at) => {
    // A screen capture of nl top starts with "nl" and the name of the cluster.
    if (at % 2 === 1 && part.includes("────")) return [];
    if (at % 2 === 1) return part.replace(/\s*\\\n\s*/g, " ").split("\n");
    const indented = part.match(/(?<=^ {4})[^`\n]*$/gm) ?? [];
    const spans = [...part.matchAll(/`([^`]+)`/g)].map(([, span = ""]) => span);
    return [...indented, ...spans.map((span) => span.replace(/\s+/g, " ").replaceAll("\\|", "|"))];
  });
}

/** Checks the words that follow the command or group `path`. Placeholders end the check. */
function checkWords(path: string, [word, ...rest]: readonly string[]): readonly string[] {
  const definition = commands.get(path)?.definition;
  if (definition === undefined) return [`${path} is not a command`];
  if (word === undefined || word === "--") return [];
  if (/^--?[a-zA-Z]/.test(word)) {
    return checkFlag(path, isLeaf(definition) ? definition.args : GLOBAL_ARGS, [word, ...rest]);
  }
  if (isLeaf(definition)) return checkWords(path, rest);
  if (path === "nl" && word === "help") return checkHelp(rest);
  if (!/^[a-z][a-z|-]*$/.test(word)) return [];
  const { aliases = {} } = commandSynonyms(definition);
  return word.split("|").flatMap((name) => checkWords(`${path} ${aliases[name] ?? name}`, rest));
}

function checkFlag(path: string, args: Flags, words: readonly string[]): readonly string[] {
  const [word = ""] = words;
  const [spelling = ""] = word.split(/[=|]/);
  const flag = spellingsOf(args).get(spelling);
  if (flag === undefined && spelling !== "--version") return [`${path} has no flag ${spelling}`];
  const hasSeparateValue = flag?.sets === null && spelling === word;
  return checkWords(path, words.slice(hasSeparateValue ? 2 : 1));
}

function checkHelp([name = "", ...rest]: readonly string[]): readonly string[] {
  if (TOPICS.has(name) || name === "--search" || /^([A-Z]+)?$/.test(name)) return [];
  if (commands.has(`nl ${name}`)) return checkWords(`nl ${name}`, rest);
  return [`nl help ${name} is not a manual page`];
}
