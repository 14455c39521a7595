import {
  type AndOr,
  type Command,
  type CommandNode,
  forEachChild,
  type ParsedScript,
  type Pipeline,
  parse,
  type Redirection,
  type SyntaxNode,
} from "unbash";

/** How a shell must run a script, so that a pipe fails if any of its parts fails (ADR-0182). */
export type PipedScript = {
  /** It has the line numbers of the original. */
  readonly text: string;
  /** False if the script sets or clears that option itself. */
  readonly needsPipefail: boolean;
};

/** A node, and the position in the whole script of each of its offsets. */
type Located<Node = SyntaxNode> = {
  readonly node: Node;
  readonly positionOf: (offset: number) => number;
};

type Insertion = { readonly position: number; readonly text: string };

/**
 * `nl_allow PATTERN` turns the matching exit codes of its subshell into 0, and keeps `$?`. It sets
 * a trap, because `||` would turn off `-e` in the functions that the part calls. `nl_grep` is a
 * function, so that a failed redirection, which also gives 1, stays a failure.
 */
const FUNCTIONS =
  'nl_allow() { set -- $? "$1"; trap "{ case \\$? in $2) exit 0;; esac; } 2>/dev/null" EXIT; return $1; }; ' +
  'nl_grep() { "$@" || { set -- $?; [ $1 = 1 ] || return $1; }; }; ';

/** The exit code of a process that wrote to a pipe without a reader. */
const CUT_OFF = "141";
const ANY_CODE = "'*'";

const GREP = /(?:^|\/)(?:z|bz|xz|zstd)?[ef]?grep$/;
/** The letters of the class take a value, which may contain a q. */
const QUIET_OPTION = /^-[^-efmABCdD]*q|^--(?:quiet|silent)$/;
const PATTERN_FOLLOWS = /^-[^-efmABCdD]*[ef]$|^--(?:regexp|file)$/;
/** An expansion that means the same in double quotes. */
const QUOTABLE = /^\$(?:\w+$|\(|\{[^'"~\\]*$)/;
const NO_FILE = /^\/dev\/(?:null|stdout|stderr)$/;
const COMPOUND: ReadonlySet<SyntaxNode["type"]> = new Set([
  ...(["Statement", "Redirected", "BraceGroup", "Subshell"] as const),
  ...(["For", "While", "If", "Elif", "Case", "CaseItem"] as const),
]);

/** Null if the script has no pipe. */
export function withPipeRules(script: string): PipedScript | null {
  const located = descendants({ node: parse(script), positionOf: (offset) => offset }, script);
  const nodes = located.map(({ node }) => node);
  const needsPipefail = !nodes.some(setsPipefail);
  if (nodes.some(hasErrors)) return { text: script, needsPipefail };
  const pipes = located.filter(isPipe);
  if (pipes.length === 0) return null;
  if (!needsPipefail) return { text: script, needsPipefail };
  const tested = testedNodes(nodes);
  const insertions = pipes.flatMap((pipe) => insertionsFor(pipe, tested.has(pipe.node)));
  const all = [...located.flatMap(quotesForTarget), ...pipes.flatMap(guardsAsIf), ...insertions];
  return { text: FUNCTIONS + inserted(script, all), needsPipefail };
}

/** Parents come before their children. */
function descendants(root: Located, script: string): readonly Located[] {
  const found: Located[] = [];
  const visit = (parent: Located, source: string): void => {
    found.push(parent);
    forEachChild(parent.node, (node) => {
      if (node.type !== "Script" || node.source === undefined) visit({ ...parent, node }, source);
      else visit({ node, positionOf: inBackticks(parent, source, node.source) }, node.source);
    });
  };
  visit(root, script);
  return found;
}

/** The offsets in backticks refer to a text from which backslashes have been removed. */
function inBackticks({ node, positionOf }: Located, source: string, decoded: string) {
  const offsets = [node.pos + 1];
  for (let index = 0, at = node.pos + 1; index < decoded.length; index++) {
    at += source[at] === "\\" && source[at + 1] === decoded[index] ? 2 : 1;
    offsets.push(at);
  }
  return (offset: number): number => positionOf(offsets[offset] ?? node.end - 1);
}

const setsPipefail = (node: SyntaxNode): boolean =>
  node.type === "Command" &&
  /^(?:set|shopt|eval|command|builtin)$/.test(nameOf(node)) &&
  node.args.some(({ text }) => text.includes("pipefail"));

const hasErrors = (node: SyntaxNode): boolean =>
  node.type === "Script" && ((node as ParsedScript).errors?.length ?? 0) > 0;

const isPipe = (located: Located): located is Located<Pipeline> =>
  located.node.type === "Pipeline" && located.node.commands.length > 1;

/** The commands whose exit code decides a condition, also as the last of a function or group. */
function testedNodes(nodes: readonly SyntaxNode[]): ReadonlySet<SyntaxNode> {
  const functions = Map.groupBy(
    nodes.filter((node) => node.type === "Function"),
    ({ name }) => name.value,
  );
  const tested = new Set(nodes.flatMap(conditionsOf));
  // The loop also visits what it adds.
  for (const node of tested) {
    const isCall = node.type === "Command" && !node.redirects.some(writesFile);
    const bodies = isCall ? (functions.get(nameOf(node)) ?? []).map(({ body }) => body) : [];
    for (const inner of [...bodies, ...decidersOf(node)]) tested.add(inner);
  }
  return tested;
}

function conditionsOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type === "If" || node.type === "Elif" || node.type === "While") return [node.clause];
  if (node.type === "AndOr") return node.commands.slice(0, -1);
  const isNegated =
    node.type === "Pipeline" && node.prefixes.some(({ type }) => type === "Negation");
  return isNegated ? [node] : [];
}

/** The child whose exit code becomes that of the node. */
function decidersOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type === "CompoundList" || node.type === "AndOr" || node.type === "Pipeline")
    return node.commands.slice(-1);
  if (node.type === "BraceGroup" || node.type === "Subshell") return [node.body];
  if (node.type === "Redirected") return node.redirects.some(writesFile) ? [] : [node.command];
  return node.type === "Statement" ? [node.command] : [];
}

function writesFile(redirect: Redirection): boolean {
  if (redirect.type !== "Redirect" || !/^&?>/.test(redirect.operator)) return false;
  const { descriptor, operator, target } = redirect;
  if (descriptor && !(descriptor.type === "FileDescriptor" && descriptor.value === 1)) return false;
  return !(operator === ">&" ? /^[12-]$/ : NO_FILE).test(target?.value ?? "");
}

function insertionsFor({ node, positionOf }: Located<Pipeline>, isTested: boolean): Insertion[] {
  const last = node.commands.at(-1);
  const lastDecides =
    isGrep(last) && !last.redirects.some(writesFile) && (isTested || isQuiet(last));
  const at = (offset: number, text: string): Insertion => ({ position: positionOf(offset), text });
  return node.commands.slice(0, -1).flatMap((part) => {
    // In a further subshell, it would list nothing.
    if (part.type === "Command" && nameOf(part) === "jobs") return [];
    // The inner subshell is what SIGPIPE kills if the part is a builtin. The first space keeps
    // `$(` from becoming `$((`.
    const opening = ` ( nl_allow ${lastDecides ? ANY_CODE : CUT_OFF} 2>/dev/null && :; ( `;
    const call = isGrep(part) && part.name ? [at(part.name.pos, "nl_grep ")] : [];
    return [at(part.pos, opening), ...call, at(part.end, " ) ) ")];
  });
}

/**
 * `-e` ignores a false test in `TEST && COMMAND`, but a loop or group that ends with one exits with
 * 1. Before the last part of a pipe, it therefore becomes `if TEST; then COMMAND; fi`.
 */
function guardsAsIf({ node, positionOf }: Located<Pipeline>): Insertion[] {
  const at = (offset: number, text: string): Insertion => ({ position: positionOf(offset), text });
  return node.commands
    .slice(0, -1)
    .flatMap(finalLists)
    .flatMap(({ commands, operators, pos, end }) => {
      const work = commands.findIndex((one, index) => !isTest(one) || index === operators.length);
      const guard = commands[work - 1];
      if (guard === undefined || operators.includes("||")) return [];
      return [at(pos, "if "), at(guard.end, "; then :"), at(end, "; fi")];
    });
}

/** The lists with `&&` or `||` that can be the last thing that a compound command runs. */
function finalLists(node: SyntaxNode): readonly AndOr[] {
  if (node.type === "AndOr") return [node];
  if (node.type === "CompoundList") return node.commands.slice(-1).flatMap(finalLists);
  const found: AndOr[] = [];
  if (!COMPOUND.has(node.type)) return found;
  forEachChild(node, (child) => {
    if (!conditionsOf(node).includes(child)) found.push(...finalLists(child));
  });
  return found;
}

function isTest(node: SyntaxNode | undefined): boolean {
  if (node?.type === "Pipeline") return isTest(node.commands.at(-1));
  if (node?.type !== "Command") return node?.type === "TestCommand";
  return /^(?:\[|test)$/.test(nameOf(node)) || (isGrep(node) && isQuiet(node));
}

/** Unlike sh, bash splits the path in `>$file` into words, and then rejects it. */
function quotesForTarget({ node, positionOf }: Located): Insertion[] {
  const parts = node.type === "Redirect" && node.operator !== ">&" ? node.target?.parts : [];
  return (parts ?? [])
    .filter(({ type, text }) => type.endsWith("Expansion") && QUOTABLE.test(text))
    .flatMap(({ pos, end }) => [pos, end].map((at) => ({ position: positionOf(at), text: '"' })));
}

const nameOf = ({ name }: Command): string => name?.value ?? "";

const isGrep = (node: CommandNode | undefined): node is Command =>
  node?.type === "Command" && GREP.test(nameOf(node));

function isQuiet({ args }: Command): boolean {
  const words = args.map((word) => (word.type === "Word" ? word.value : word.text));
  const options = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  return options.some(
    (word, at) => QUIET_OPTION.test(word) && !PATTERN_FOLLOWS.test(options[at - 1] ?? ""),
  );
}

function inserted(script: string, insertions: readonly Insertion[]): string {
  const sorted = insertions.toSorted((one, other) => one.position - other.position);
  const chunks = sorted.map(
    ({ position, text }, at) => script.slice(sorted[at - 1]?.position ?? 0, position) + text,
  );
  return chunks.join("") + script.slice(sorted.at(-1)?.position ?? 0);
}
