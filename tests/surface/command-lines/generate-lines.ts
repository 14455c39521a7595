import type { ArgsDef } from "citty";
import { GLOBAL_ARGS } from "../../../cmd/cli/command.ts";
import type { Declaration, LeafDeclaration } from "./declaration.ts";

type Words = readonly string[];
type Flag = readonly [string, ArgsDef[string]];
type Entry = { readonly path: Words; readonly declaration: Declaration };

const VALUES = ["x", "4", "007", "A=1", "a b", "é\n✓", "false", "n1:7171", "ps", "p5d8cp9gagmj"];
const ODD_WORDS = [
  ...["", "-", "--", "---", "=", "=x", "-1", "-q", "-qy", "-Z", "-=", "--=", "--o", "--help"],
  ...["--no-color", "--no-", "--no-q", "--no-such", "--caCert", "--_", "--no-_", "--__proto__"],
  ...["constructor", "__proto__", "help"],
];

/** Lines that chance would rarely produce. */
const FIXED_LINES = [
  ...["--version", "-V", "-v", "-v ps", "-o", "help exit-codes", "help order", "help --search x"],
  ...["ps -aq", "ps -qa", "ps -qa n1:7171", "-a n1:7171 ps -a", "ps -a4", "ps -a=n1", "-a n1 ps"],
  ...["ps --stat failed", "ps -o", "ps --quiet=no", "ps -o json -o yaml", "ps -o=json", "ps -a"],
  ...["run ls -l", "run ls --_", "run -e A=1 -e B=2 env", "run --name --no-op true", "-o json ps"],
  ...["agent --no-campaign", "constructor", "--context --no-_ ps", "map -0kj 4 x", "map -j0 x"],
];

let draws = 0;

/** A line for every flag of every command, then `count` random ones, valid or not. */
export function generateLines(root: Declaration, count: number): readonly Words[] {
  const entries = entriesOf(root, []);
  const ofFlags = entries.flatMap(({ path, declaration }) =>
    declaration.kind === "group"
      ? [path]
      : ownFlags(declaration).map((flag) => [...path, ...plain(flag), ...required(declaration)]),
  );
  // Commands with many flags have more ways to be misread.
  const weighted = entries.flatMap((entry) =>
    times(1 + Math.floor(ownFlags(entry.declaration).length / 6), () => entry),
  );
  const random = times(count, () => randomLine(pick(weighted)));
  return [...FIXED_LINES.map((line) => line.split(" ")), ...ofFlags, ...random];
}

function entriesOf(declaration: Declaration, path: Words): readonly Entry[] {
  if (declaration.kind === "leaf") return [{ path, declaration }];
  const aliases = Object.entries(declaration.synonyms.aliases ?? {});
  const below = declaration.children.flatMap(([name, child]) => {
    const others = aliases.filter(([, target]) => target === name).map(([alias]) => alias);
    return [name, ...others].flatMap((word) => entriesOf(child, [...path, word]));
  });
  return [{ path, declaration }, ...below];
}

function randomLine({ path, declaration }: Entry): Words {
  const globals: readonly Flag[] = Object.entries(GLOBAL_ARGS);
  const all = [...ownFlags(declaration), ...globals];
  // Few flags, so that some are repeated.
  const flags = [pick(all), pick(all), pick(all.filter((flag) => aliasesOf(flag).length > 0))];
  const parts = times(below(4), () => spell(pick(flags)));
  const positionals = declaration.kind === "leaf" ? required(declaration) : [];
  for (const word of [...positionals, ...rarely(() => [value()])]) {
    parts.splice(below(parts.length + 1), 0, [word]);
  }
  const words = [
    ...(below(40) === 0 ? ["help"] : []),
    ...path.flatMap((name) => [...rarely(() => spell(pick(globals))), name]),
    ...parts.flat(),
    ...rarely(() => [pick(["--", "--", "ls"]), ...times(below(3), value)]),
  ];
  return words.toSpliced(below(words.length + 1), 0, ...rarely(() => [pick(ODD_WORDS)]));
}

function spell(flag: Flag): Words {
  const [name, { type }] = flag;
  const word = pick([name, ...aliasesOf(flag)]);
  const written = word.length === 1 ? `${pick(["-", "-", "-", "-q", "-yq"])}${word}` : `--${word}`;
  if (below(8) === 0) {
    return [pick([written, `${written}4`, `${written}q`, `${written}=${value()}`, `--no-${word}`])];
  }
  if (type === "boolean") return [pick([written, written, `--no-${name}`])];
  return pick([[written, value()], [`${written}=${value()}`]]);
}

const ownFlags = (declaration: Declaration): readonly Flag[] =>
  Object.entries(declaration.kind === "leaf" ? declaration.args : {}).filter(
    ([name]) => !(name in GLOBAL_ARGS),
  );

const aliasesOf = ([, flag]: Flag): Words => ("alias" in flag ? [flag.alias ?? []].flat() : []);
const plain = ([name, { type }]: Flag): Words =>
  type === "boolean" ? [`--${name}`] : [`--${name}`, pick(VALUES)];
const required = (leaf: LeafDeclaration): Words => times(leaf.positionals.min, () => pick(VALUES));
const value = (): string => pick(below(4) === 0 ? ODD_WORDS : VALUES);
const rarely = (create: () => Words): Words => (below(7) === 0 ? create() : []);
const times = <T>(length: number, create: () => T): T[] => Array.from({ length }, create);
const pick = <T>(choices: readonly T[]): T => choices[below(choices.length)] as T;
const below = (limit: number): number => Bun.hash.xxHash32(String(draws++)) % limit;
