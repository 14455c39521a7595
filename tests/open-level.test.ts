import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as levels from "../engine/model/feature-level.ts";
import { ALL_FIELDS } from "../engine/model/job-fields/field-list.ts";
import * as hosts from "../engine/model/node/host-directories.ts";
import { OPTION_ROWS } from "../engine/schedules/model/schedule-options.ts";
import { COMMANDS } from "../engine/state/command-table.ts";
import { RECORD_KINDS } from "../engine/state/record-kinds.ts";
import { LAST_RELEASE, RELEASES } from "./cluster/harness/old-build.ts";

/** No cluster reaches a level above the open one, so whatever requires it could never be used. */

type Declared = { readonly name: string; readonly level: number };
/** `expression` is a number or a constant, possibly with a number added to it. */
type Mention = { readonly where: string; readonly expression: string };

const { FEATURE_LEVEL } = levels;
const { HOST_PROTOCOL } = hosts;

const root = join(import.meta.dir, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const sources = [...new Bun.Glob("{cmd,engine,tui}/**/*.{ts,tsx}").scanSync(root)]
  .filter((path) => !/\.test\.|\/testing\//.test(path))
  .map((path) => ({ path, text: read(path) }));

const EXPRESSION = /\s*(\d+\b|[A-Z][A-Z\d_]*\b(?![.(])(?: \+ \d+)?)/;
/** What precedes the level of a row, a constant or a stored field. */
const DECLARES = /\b(?:level|belowLevel):|_LEVEL =|\b(?:later|omittable)(?:<.*>)?\(/;
const COMPARES = /[lL]evel (?:[<>]=?|[!=]==)/;
const NAMES_PROTOCOL = /_SINCE =|\b[pP]rotocol (?:[<>]=?|[!=]==)/;
const VERSIONS = /(?<=[fF]eature )level (\d+) and task host protocol (\d+)/;

const TABLES: Readonly<Record<string, readonly Declared[]>> = {
  "job field": ALL_FIELDS.map(({ path, field }) => ({ name: path, level: field.level ?? 1 })),
  "schedule field": OPTION_ROWS.map(({ path, level = 1 }) => ({ name: path, level })),
  "log command": Object.values(COMMANDS).map(({ kind, level }) => ({ name: kind, level })),
  "record kind": RECORD_KINDS.map(({ name, level }) => ({ name, level })),
};

describe("the feature level", () => {
  test("is that of the newest release, or the next", () => {
    expect(FEATURE_LEVEL - LAST_RELEASE.featureLevel).toBeOneOf([0, 1]);
  });

  test.each(Object.entries(TABLES))("is the highest that a %s has", (_, declared) => {
    expect(declared.length).toBeGreaterThan(5);
    expect(declared.filter(({ level }) => level > FEATURE_LEVEL)).toEqual([]);
  });

  test("is the highest that a constant, stored field, gate or condition names", () => {
    const named = [...mentions(DECLARES), ...mentions(COMPARES)];

    expect(named.length).toBeGreaterThan(300);
    expect(named.filter((one) => evaluate(one, levels) > FEATURE_LEVEL)).toEqual([]);
  });

  test("is open only if a rule needs it, because dating a release opens none", () => {
    const declared = mentions(DECLARES).map((one) => evaluate(one, levels));
    const needed = declared.filter((level) => level > LAST_RELEASE.featureLevel);

    expect(needed.length > 0).toBe(FEATURE_LEVEL > LAST_RELEASE.featureLevel);
  });

  test("is declared by its number, which stays when the next level is opened", () => {
    const moving = mentions(DECLARES).filter(({ expression }) =>
      /^FEATURE_LEVEL\b/.test(expression),
    );

    expect(moving).toEqual([]);
  });
});

describe("the task host protocol", () => {
  test("is that of the newest release, or the next", () => {
    expect(HOST_PROTOCOL - LAST_RELEASE.hostProtocol).toBeOneOf([0, 1]);
  });

  test("is the highest that a constant or condition names", () => {
    const named = mentions(NAMES_PROTOCOL).filter(({ where }) =>
      /^engine\/(task-host|model\/node)\//.test(where),
    );

    expect(named).not.toBeEmpty();
    expect(named.filter((one) => evaluate(one, hosts) > HOST_PROTOCOL)).toEqual([]);
  });
});

test.each(["CHANGELOG.md", "cmd/help/upgrades.md"])(
  "%s states the level and the protocol",
  (path) => {
    const [first] = VERSIONS.exec(read(path)) ?? [];

    expect(first).toBe(`level ${FEATURE_LEVEL} and task host protocol ${HOST_PROTOCOL}`);
  },
);

/**
 * A commit cannot name its own hash. The one that dates a release therefore names the tested commit
 * before it, and already belongs to the next release. A candidate has neither a date nor a commit.
 */
describe("a release with a date in CHANGELOG.md", () => {
  const sections = read("CHANGELOG.md").split(/^## /m).slice(1);
  const dated = sections.filter(isDated).toReversed();

  test("states the level and the protocol that it has in RELEASES", () => {
    const [, level, protocol] = VERSIONS.exec(dated.at(-1) ?? "") ?? [];

    expect(LAST_RELEASE).toMatchObject({
      featureLevel: Number(level),
      hostProtocol: Number(protocol),
    });
  });

  test("names its commit in RELEASES", () => {
    const named = dated.map((text) => /(?:^|\nCommit )([0-9a-f]{7,})\b/.exec(text)?.[1]);

    expect(named.map(abbreviate)).toEqual(RELEASES.map(({ commit }) => abbreviate(commit)));
  });

  test("has the same commit, level and protocol in engine/storage/README.md", () => {
    const row = /^\| ([0-9a-f]{7,})\b[^|]*\|[^|]* (\d+) \| (\d+) \|/gm;

    const listed = [...read("engine/storage/README.md").matchAll(row)].map(
      ([, commit, level, protocol]) => [abbreviate(commit), Number(level), Number(protocol)],
    );

    expect(listed).toEqual(
      RELEASES.map((one) => [abbreviate(one.commit), one.featureLevel, one.hostProtocol]),
    );
  });

  test("is any section but the first", () => {
    const undated = sections.slice(1).filter((text) => !isDated(text));

    expect(undated.map((text) => text.split("\n", 1)[0])).toEqual([]);
  });
});

function isDated(section: string): boolean {
  return /^.*\d{4}-\d\d-\d\d/.test(section);
}

function abbreviate(commit = ""): string {
  return commit.slice(0, 7);
}

function mentions(before: RegExp): readonly Mention[] {
  const pattern = new RegExp(`(?:${before.source})${EXPRESSION.source}`, "g");
  return sources.flatMap(({ path, text }) =>
    [...text.matchAll(pattern)].map(([found, expression = ""]) => ({
      where: `${path}: ${found}`,
      expression,
    })),
  );
}

/** A constant of another module counts as 0, because it is checked where it is defined. */
function evaluate({ expression }: Mention, constants: Readonly<Record<string, unknown>>): number {
  const terms = expression.split(" + ").map((term) => Number(constants[term] ?? term) || 0);
  return terms.reduce((sum, term) => sum + term);
}
