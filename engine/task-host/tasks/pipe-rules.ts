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
  /** Whether the shell's option is not needed, is left to the script, or must be on at its start. */
  readonly pipefail: "unused" | "own" | "on";
};

/** A node, and the position in the whole script of each of its offsets. */
type Located<Node = SyntaxNode> = {
  readonly node: Node;
  readonly positionOf: (offset: number) => number;
};

type Insertion = { readonly position: number; readonly text: string };

type VariableUse = { readonly target: string | undefined; readonly source: string };

/** The file descriptors for the exit codes of a pipe's parts, and for its output. */
type Descriptors = { readonly codes: string; readonly output: string };

/** What the script does with a pipe's exit code. */
type PipeUse = {
  readonly isTested: boolean;
  /** The pipe's line, if a failure before its last part stops the script. */
  readonly stopLine: number | null;
};

/** By this exit code, `nl_pipe` passes a failure before the last part to `nl_stop`. */
const STOP_CODE = 199;
const STOPPED =
  "a part of the pipe before && failed; to ignore its exit code, write { COMMAND || true; } | ...";

/**
 * - `nl_wait` makes the subshell around the parts wait for them after SIGTERM, and keeps `$?`.
 *   Otherwise, the script's own trap could clean up while they still save their work.
 * - `nl_part NUMBER PATTERN FD` reports the exit code of its subshell, as 0 if it matches, and keeps
 *   `$?`. It sets a trap, because `||` would turn off `-e` in the functions that the part calls.
 * - `nl_end` is that trap. It is also called after the part, because BusyBox runs no EXIT trap in a
 *   subshell of the script's own EXIT trap.
 * - `nl_pipe COUNT LAST` reads those reports, and returns the code of the last part that has failed.
 *   Under `-e`, that is `STOP_CODE` for a part before LAST. Only a killed part reports nothing.
 *   It outlasts SIGTERM, so that the pipe succeeds if its parts handle that signal.
 * - `nl_stop LINE` ends the script after `STOP_CODE`, and otherwise keeps `$?`.
 * - `nl_grep` is a function, so that a failed redirection, which also gives 1, stays a failure.
 *   The space in its alias makes the shell expand an alias for the next word.
 */
const FUNCTIONS = [
  'nl_wait() { set -- "$?"; trap exit TERM; return "$1"; };',
  'nl_part() { set -- "$?" "$@"; trap : TERM;',
  `trap "{ nl_end $2 '$3' $4; } 2>/dev/null" EXIT; return "$1"; };`,
  "nl_end() { nl_code=$?; trap - EXIT; case $nl_code in $2) nl_code=0;; esac;",
  'command echo "$1" "$nl_code" >&"$3"; exit 0; };',
  'nl_pipe() { trap "" TERM; nl_last=$2; set -- "$1" 0 0; while [ "$1" != 0 ]; do',
  'IFS=" " read -r nl_at nl_code || return 137;',
  'if [ "$nl_code" != 0 ] && [ "$nl_at" -gt "$2" ]; then set -- "$1" "$nl_at" "$nl_code"; fi;',
  'set -- "$(($1 - 1))" "$2" "$3"; done;',
  `case $-:$2 in *e*:[1-9]*) [ "$2" -ge "$nl_last" ] || return ${STOP_CODE};; esac; return "$3"; };`,
  `nl_stop() { set -- "$?" "$1"; [ "$1" = ${STOP_CODE} ] || return "$1";`,
  `command echo "nl: line $2: ${STOPPED}" >&2; exit 1; };`,
  'nl_grep() { "$@" || { set -- "$?"; [ "$1" = 1 ] || return "$1"; }; };',
  'alias nl_grep="nl_grep " 2>/dev/null || :; ',
].join(" ");
/** These traps would end the script's own `trap "" TERM`. */
const FUNCTIONS_IF_IGNORED = FUNCTIONS.replaceAll(/trap (?::|exit) TERM; /g, "");

/** dash has no others. Those that a sourced file is least likely to use come first. */
const DESCRIPTORS = ["7", "8", "6", "5", "4", "9", "3"];

/** The exit code of a process that wrote to a pipe without a reader. */
const CUT_OFF = "141";
const ANY_CODE = "'*'";

const GREP = /(?:^|\/)(?:z|bz|xz|zstd|p)?[ef]?grep$/;
/** The letters of the class take a value, which may contain a q. */
const QUIET_OPTION = /^-[^-efmABCdD]*q|^--(?:quiet|silent)$/;
const PATTERN_FOLLOWS = /^-[^-efmABCdD]*[ef]$|^--(?:regexp|file)$/;
/** `$SOURCE` or `TARGET=$SOURCE`, also with quotes or braces. */
const VARIABLE_WORD = /^(?:(\w+)=)?"?\$\{?(\w+|!)\}?"?$/;
/** The arguments of `trap`. A variable may name that signal. */
const IGNORED_TERM = /^(?:-- )?(?:''|"") .*(?:TERM|\b15\b|\$)/i;
const NO_FILE = /^\/dev\/(?:null|stdout|stderr)$/;
const COMPOUND: ReadonlySet<SyntaxNode["type"]> = new Set([
  ...(["Statement", "Redirected", "BraceGroup", "Subshell"] as const),
  ...(["For", "While", "If", "Elif", "Case", "CaseItem"] as const),
]);

/** Null if the script can run as it is. */
export function withPipeRules(script: string): PipedScript | null {
  const located = descendants({ node: parse(script), positionOf: (offset) => offset }, script);
  const nodes = located.map(({ node }) => node);
  const unchanged: PipedScript = {
    text: script,
    pipefail: nodes.some(setsPipefail) ? "own" : "on",
  };
  if (nodes.some(hasErrors)) return unchanged;
  const all = located.filter(isPipe);
  if (all.length === 0) return null;
  const descriptors = freeDescriptors(script);
  if (unchanged.pipefail === "own" || descriptors === null) return unchanged;
  const tested = testedNodes(nodes);
  const unchecked = new Set([
    ...uncheckedNodes(nodes),
    ...nodes.flatMap(killedIn),
    ...readAsPipeStatus(all, script),
  ]);
  const pipes = all.filter(({ node }) => !unchecked.has(node));
  const exempt = withoutErrexit(nodes);
  const stopping = new Set(nodes.flatMap((node) => (exempt.has(node) ? [] : unhandledIn(node))));
  const purposeOf = ({ node, positionOf }: Located): PipeUse => ({
    isTested: tested.has(node),
    stopLine: stopping.has(node) ? script.slice(0, positionOf(node.pos)).split("\n").length : null,
  });
  const guards = pipes.flatMap(guardsAsIf);
  // A guard's `if` encloses the pipes that start or end where it does.
  const insertions = [
    ...located.flatMap(passingFunctions),
    ...located.flatMap(reopeningOutput),
    ...guards.map(({ opening }) => opening),
    ...pipes.flatMap((pipe) => insertionsFor(pipe, purposeOf(pipe), descriptors)),
    ...guards.flatMap(({ closings }) => closings),
  ];
  const functions = ignoresTerm(located, pipes) ? FUNCTIONS_IF_IGNORED : FUNCTIONS;
  return { text: functions + inserted(script, insertions), pipefail: "unused" };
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

/** Whether a `trap "" TERM` covers one of the pipes. It ends with its subshell or signal handler. */
function ignoresTerm(located: readonly Located[], pipes: readonly Located[]): boolean {
  const traps = located.filter(
    ({ node }) =>
      isCall(node, "trap") && IGNORED_TERM.test(node.args.map(({ text }) => text).join(" ")),
  );
  const isCalled = (name: string): boolean => located.some(({ node }) => isCall(node, name));
  const isScope = ({ node }: Located): boolean =>
    node.type === "Subshell" || (node.type === "Function" && !isCalled(node.name.value));
  return traps.some((trap) => {
    const scopes = located.filter((one) => encloses(one, trap) && isScope(one));
    return pipes.some((pipe) => scopes.every((scope) => encloses(scope, pipe)));
  });
}

const encloses = (outer: Located, inner: Located): boolean =>
  outer.positionOf(outer.node.pos) <= inner.positionOf(inner.node.pos) &&
  inner.positionOf(inner.node.end) <= outer.positionOf(outer.node.end);

/** Where sh is bash, a script can pass its functions to another shell. Their pipes need nl's. */
function passingFunctions({ node, positionOf }: Located): readonly Insertion[] {
  if (node.type !== "Command" || !/^(?:export|declare|typeset)$/.test(nameOf(node))) return [];
  const [option, last] = [node.args[0], node.args.slice(1).at(-1)];
  if (last === undefined || !/^-x?fx?$/.test(option?.text ?? "")) return [];
  return [
    { position: positionOf(last.end), text: " nl_wait nl_part nl_end nl_pipe nl_stop nl_grep" },
  ];
}

/** A pipe must copy the output's descriptor. Writes to a read-only one fail as to a closed one. */
function reopeningOutput({ node, positionOf }: Located): readonly Insertion[] {
  if (node.type !== "Redirect" || node.operator !== ">&" || node.target?.value !== "-") return [];
  return isOfOutput(node) ? [{ position: positionOf(node.end), text: " 1</dev/null" }] : [];
}

const hasErrors = (node: SyntaxNode): boolean =>
  node.type === "Script" && ((node as ParsedScript).errors?.length ?? 0) > 0;

const isPipe = (located: Located): located is Located<Pipeline> =>
  located.node.type === "Pipeline" && located.node.commands.length > 1;

/** The text is searched, because a trap or `eval` can use a descriptor too. */
function freeDescriptors(script: string): Descriptors | null {
  const used = new Set(script.match(/\b\d(?=[<>])|(?<=[<>]& ?|\/fd\/)\d/g));
  const [codes, output] = DESCRIPTORS.filter((one) => !used.has(one));
  return codes && output ? { codes, output } : null;
}

/**
 * The pipes that must stay children of the script's shell. In a further subshell, `jobs` would list
 * nothing, and `kill $!` would miss a pipe in the background. Only `wait PID` reads its exit code.
 */
function uncheckedNodes(nodes: readonly SyntaxNode[]): readonly SyntaxNode[] {
  const ignored = new Set(nodes.flatMap(beforeOrTrue));
  const isAwaited = nodes.some(
    (node) => isCall(node, "wait") && node.args.length > 0 && !ignored.has(node),
  );
  return nodes.flatMap((node): readonly SyntaxNode[] => {
    if (node.type === "Statement") return node.background && !isAwaited ? [node.command] : [];
    return node.type === "Pipeline" && isCall(node.commands[0], "jobs") ? [node] : [];
  });
}

/** The command of `COMMAND || true`. */
function beforeOrTrue(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type !== "AndOr" || node.operators.join() !== "||") return [];
  const isTrue = isCall(node.commands[1], "true") || isCall(node.commands[1], ":");
  return isTrue ? node.commands.slice(0, 1) : [];
}

/** The background commands of a list that a later statement of that list always kills. */
function killedIn(list: SyntaxNode): readonly SyntaxNode[] {
  if (list.type !== "Script" && list.type !== "CompoundList") return [];
  const byVariable = new Map<string, SyntaxNode | undefined>();
  return list.commands.flatMap(({ command, background }) => {
    if (background) byVariable.set("!", command);
    return (background ? [] : copiedOrKilled(command)).flatMap(({ target, source }) => {
      if (target === undefined) return byVariable.get(source) ?? [];
      byVariable.set(target, byVariable.get(source));
      return [];
    });
  });
}

/** The variables that the first command assigns to a `target`, or else passes to `kill`. */
function copiedOrKilled(node: SyntaxNode | undefined): readonly VariableUse[] {
  if (node?.type === "AndOr") return copiedOrKilled(node.commands[0]);
  if (node?.type !== "Command") return [];
  const kills = nameOf(node) === "kill" && node.args[0]?.text !== "-0";
  return (kills ? node.args : node.prefix).flatMap((word) => {
    const [, target, source] = VARIABLE_WORD.exec("text" in word ? word.text : "") ?? [];
    return source === undefined ? [] : { target, source };
  });
}

/** The last pipe before each use of bash's `PIPESTATUS`. The script checks those itself. */
function readAsPipeStatus(pipes: readonly Located[], script: string): readonly SyntaxNode[] {
  const endOf = ({ node, positionOf }: Located): number => positionOf(node.end);
  const sorted = pipes.toSorted((one, other) => endOf(one) - endOf(other));
  return [...script.matchAll(/\$\{?PIPESTATUS/g)].flatMap(
    ({ index }) => sorted.findLast((pipe) => endOf(pipe) <= index)?.node ?? [],
  );
}

/** The commands whose exit code decides a condition, also as the last of a function or group. */
function testedNodes(nodes: readonly SyntaxNode[]): ReadonlySet<SyntaxNode> {
  const functions = functionsByName(nodes);
  const tested = new Set([...nodes.flatMap(conditionsOf), ...readByNext(nodes)]);
  // The loop also visits what it adds.
  for (const node of tested) {
    const passesCode = node.type === "Command" && !node.redirects.some(writesFile);
    const bodies = passesCode ? (functions.get(nameOf(node)) ?? []).map(({ body }) => body) : [];
    for (const inner of [...bodies, ...decidersOf(node)]) tested.add(inner);
  }
  return tested;
}

/** The shell ignores `-e` in a whole condition, and in its functions, as in `retry FUNCTION || alert`. */
function withoutErrexit(nodes: readonly SyntaxNode[]): ReadonlySet<SyntaxNode> {
  const functions = functionsByName(nodes);
  const found = new Set(nodes.flatMap(conditionsOf));
  for (const node of found) {
    forEachChild(node, (child) => void found.add(child));
    if (node.type !== "Command" || !functions.has(nameOf(node))) continue;
    const names = [nameOf(node), ...node.args.map(({ text }) => text)];
    for (const one of names.flatMap((name) => functions.get(name) ?? [])) found.add(one);
  }
  return found;
}

const functionsByName = (nodes: readonly SyntaxNode[]) =>
  Map.groupBy(
    nodes.filter((node) => node.type === "Function"),
    ({ name }) => name.value,
  );

function conditionsOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type === "If" || node.type === "Elif" || node.type === "While") return [node.clause];
  if (node.type === "AndOr") return node.commands.slice(0, -1);
  return isNegated(node) ? [node] : [];
}

const isNegated = (node: SyntaxNode): boolean =>
  node.type === "Pipeline" && node.prefixes.some(({ type }) => type === "Negation");

/** The statements before one that reads `$?`. With `-e`, that is always 0. */
function readByNext(nodes: readonly SyntaxNode[]): readonly SyntaxNode[] {
  const clearsErrexit = (node: SyntaxNode): boolean =>
    isCall(node, "set") && node.args.some(({ text }) => /^\+[a-z]*e/.test(text));
  if (!nodes.some(clearsErrexit)) return [];
  return nodes.flatMap((node) => {
    if (node.type !== "Script" && node.type !== "CompoundList") return [];
    return node.commands.filter((_, at) => readsCode(node.commands[at + 1]));
  });
}

/**
 * The pipes of `PIPE && COMMAND` whose failure nothing handles. `-e` ignores it, so the script would
 * skip COMMAND and succeed (ADR-0242). The last statement of a script gives its exit code anyway.
 */
function unhandledIn(list: SyntaxNode): readonly SyntaxNode[] {
  if (list.type !== "Script" && list.type !== "CompoundList") return [];
  const statements = list.type === "Script" ? list.commands.slice(0, -1) : list.commands;
  return statements.flatMap(({ command }, at) => {
    if (command.type !== "AndOr" || readsCode(list.commands[at + 1])) return [];
    const conditions = command.commands.slice(command.operators.lastIndexOf("||") + 1, -1);
    return conditions.filter((one) => !isNegated(one));
  });
}

/** Whether the first command of the node has `$?`. */
function readsCode(node: SyntaxNode | undefined): boolean {
  if (node?.type === "Statement") return readsCode(node.command);
  if (node?.type === "If") return readsCode(node.clause);
  if (node?.type === "CompoundList" || node?.type === "AndOr") return readsCode(node.commands[0]);
  if (node?.type === "Case") return node.word.text.includes("$?");
  if (node?.type !== "Command") return false;
  return [...node.prefix, ...node.args].some((word) => "text" in word && word.text.includes("$?"));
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
  const noFile = redirect.operator === ">&" ? /^[12-]$/ : NO_FILE;
  return isOfOutput(redirect) && !noFile.test(redirect.target?.value ?? "");
}

const isOfOutput = ({ descriptor }: Redirection): boolean =>
  !descriptor || (descriptor.type === "FileDescriptor" && descriptor.value === 1);

/** Pipes the exit codes of the parts to `nl_pipe`, and leads the output around it. */
function insertionsFor(
  { node, positionOf }: Located<Pipeline>,
  { isTested, stopLine }: PipeUse,
  { codes, output }: Descriptors,
): Insertion[] {
  const { commands, prefixes } = node;
  const last = commands.at(-1);
  const lastDecides =
    isGrep(last) && !last.redirects.some(writesFile) && (isTested || isQuiet(last));
  const at = (offset: number, text: string): Insertion => ({ position: positionOf(offset), text });
  const allowedBefore = lastDecides ? ANY_CODE : CUT_OFF;
  // Except in bash, `time` is the program of the first part.
  const time = prefixes.slice(-1).find(({ type }) => type === "Time");
  const [lastNumber, stop] =
    stopLine === null ? [0, ""] : [commands.length, ` || nl_stop ${stopLine}`];
  // Without the outer braces, a `}` or `fi` that directly follows the pipe would be no keyword.
  const verdict = ` ) ${codes}>&1 >&${output} ${output}>&- | { nl_pipe ${commands.length} ${lastNumber}; } 2>/dev/null; } ${output}>&1${stop}; } `;
  return commands.flatMap((part, index) => {
    const allowed = part === last ? "0" : allowedBefore;
    const words = `${index + 1} ${allowed} ${codes}`;
    // The inner subshell is what SIGPIPE kills if the part is a builtin.
    const opening = ` ( ${setUp(`nl_part ${words}`)}; ( `;
    const closing = ` ) ${codes}>&-; { nl_end ${words}; } 2>/dev/null ) `;
    const call = part !== last && isGrep(part) && part.name ? [at(part.name.pos, "nl_grep ")] : [];
    return [
      index === 0
        ? at((time ?? part).pos, ` { { ( ${setUp("nl_wait")};${opening}`)
        : at(part.pos, opening),
      ...call,
      at(part.end, part === last ? closing + verdict : closing),
    ];
  });
}

/** Calls a function that returns the previous `$?`. `-e` ignores that code, and `-x` prints nothing. */
const setUp = (call: string): string => `{ ${call}; } 2>/dev/null && { :; } 2>/dev/null`;

/**
 * `-e` ignores a false test in `TEST && COMMAND`, but a loop or group that ends with one exits with
 * 1. Before the last part of a pipe, it therefore becomes `if TEST; then COMMAND; fi`.
 */
function guardsAsIf({ node, positionOf }: Located<Pipeline>) {
  const at = (offset: number, text: string): Insertion => ({ position: positionOf(offset), text });
  return node.commands
    .slice(0, -1)
    .flatMap(finalLists)
    .flatMap(({ commands, operators, pos, end }) => {
      const work = commands.findIndex((one, index) => !isTest(one) || index === operators.length);
      const guard = commands[work - 1];
      if (guard === undefined || operators.includes("||")) return [];
      return { opening: at(pos, "if "), closings: [at(guard.end, "; then :"), at(end, "; fi")] };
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

const nameOf = ({ name }: Command): string => name?.value ?? "";

const isCall = (node: SyntaxNode | undefined, name: string): node is Command =>
  node?.type === "Command" && nameOf(node) === name;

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
