import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { layeredPath } from "./layered-path.ts";

const root = join(import.meta.dir, "..");

/** The retired words of STYLE.md, as they appear in a name that is split into words. */
const RETIRED = new RegExp(
  `\\b(${[
    "places?|who|whoever|tell(s|ing)?|told|say(s|ing)?|said|ask(s|ed|ing)?|rooms?",
    "refus(e[sd]?|ing|als?)|faults?|folders?|pieces?|is over|goes|gone|notices?|patience",
    "look(s|ed|ing)?(?! up)|shown|beside|far|only works|stand ins?|wish(es)?|seats?|payers?",
    "judge[ds]?|lasting|upkeep|manners|founding|refound|goods|doors?|hurry|mend",
  ].join("|")})\\b`,
);

/** Names that are released or stored: wire and JSON fields, record fields and client exports. */
const RELEASED = new Set([
  "ArtifactPiece",
  "JoinWish",
  "LoginPlace",
  "NL_PARAM_who",
  "ProgramBeside",
  "SavedPiece",
  "UpkeepCalls",
  "UpkeepService",
  "WhoAmIRequest",
  "WhoAmIResponse",
  "askAgain",
  "dropNotices",
  "folder",
  "folders",
  "loginPlace",
  "patienceMillis",
  "payloadPlace",
  "refusal",
  "refusalOf",
  "refused",
  "refuses",
  "room",
  "seat",
  "setSeat",
  "shown",
  "shownEndsWith",
  "shownId",
  "shownMaxRole",
  "shownRole",
  "shownUntil",
  "told",
  "trustedBeside",
  "upkeepCalls",
  "whoAmI",
]);

/** A fault is what the simulator and the test harnesses inject. */
const INJECTS_FAULTS = /^(tests|scripts)\//;

/** Programs written against a release are never edited, and one test lists the retired words. */
const EXEMPT = /^tests\/(surface\/client-|documents\.test\.ts)/;

const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//;
const STRING = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/;
const TEMPLATE = /`(?:[^`\\$]|\\[\s\S]|\$\{(?:[^{}]|\{[^{}]*\})*\}|\$)*`/;
const PATTERN = /(?<=[(,=:[!&|?]\s*)\/(?:[^/\\\n[]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\//;
const JSX_TEXT = /(?<=[\w"}]>|^\s*>)[^<>{}=;()]+(?=<\/|<\w|\{)/;
const NOT_CODE = new RegExp(
  [COMMENT, STRING, TEMPLATE, PATTERN, JSX_TEXT].map(({ source }) => source).join("|"),
  "gm",
);

const EXPORTED =
  /^export (?:async )?(?:(?:function\*?|type|interface|class) (\w+)|const (\w+) =\s+(?:async )?[(<])/gm;

const sources = await Promise.all(
  [...new Bun.Glob("{cmd,engine,tui,scripts,tests}/**/*.{ts,tsx}").scanSync(root)]
    .filter((path) => !EXEMPT.test(path) && !path.includes("node_modules"))
    .sort()
    .map(async (path) => ({ path, text: await Bun.file(join(root, path)).text() })),
);

describe("names", () => {
  test("finds retired words in identifiers, but not in comments, strings or longer words", () => {
    const text = 'const hasRoom = "who"; // ask\nthis.#isOver = replace(FAULT_MAX, isOverdue);';

    expect(retiredNames("cmd/a.ts", text)).toEqual(["hasRoom", "#isOver", "FAULT_MAX"]);
  });

  test("no identifier has a retired word (STYLE.md has the glossary)", () => {
    const wrong = sources.flatMap(({ path, text }) =>
      retiredNames(path, text).map((name) => `${path}: ${name}`),
    );

    expect(wrong).toEqual([]);
  });

  test("no two exported functions or types of a layer share a name", () => {
    const exported = sources
      .filter(({ path }) => !/^(tests|scripts)\/|\.(test|d)\.tsx?$|\/testing\//.test(path))
      .flatMap(({ path, text }) =>
        [...new Set([...text.matchAll(EXPORTED)].map(([, name, arrow]) => name ?? arrow))].map(
          (name) => ({ key: `${layerName(path)}: ${name}`, path }),
        ),
      );

    const wrong = [...Map.groupBy(exported, ({ key }) => key)]
      .filter(([, declarations]) => declarations.length > 1)
      .map(([key, declarations]) => `${key} in ${declarations.map(({ path }) => path).join(", ")}`);

    expect(exported.length).toBeGreaterThan(1_000);
    expect(wrong).toEqual([]);
  });

  test("feature levels are numbered only in engine/model/feature-level.ts", () => {
    const numbering = sources
      .filter(({ path }) => /^(cmd|engine|tui)\//.test(path) && !/\.test\.|\/testing\//.test(path))
      .filter(({ text }) => /\bconst (\w+_)?LEVEL = \d/.test(text))
      .map(({ path }) => path);

    expect(numbering).toEqual(["engine/model/feature-level.ts"]);
  });
});

function retiredNames(path: string, text: string): readonly string[] {
  const code = text.replace(NOT_CODE, " ");
  const names = new Set(code.match(/#?[A-Za-z_]\w*/g));
  return [...names].filter((name) => {
    const words = splitIntoWords(name);
    const checked = INJECTS_FAULTS.test(path) ? words.replace(/\bfaults?\b/g, "") : words;
    if (!RETIRED.test(checked)) return false;
    // A released field does not make its name available for variables.
    return !RELEASED.has(name) || new RegExp(`\\b(const|let|function) ${name}\\b`).test(code);
  });
}

function splitIntoWords(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])/g, "$1 $2")
    .replaceAll("_", " ")
    .toLowerCase();
}

function layerName(path: string): string {
  return /^(engine\/(ui\/)?)?[^/]+/.exec(layeredPath(path))?.[0] ?? path;
}
