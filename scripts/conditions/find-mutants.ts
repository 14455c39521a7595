import {
  type BinaryExpression,
  type CallExpression,
  type Expression,
  type LogicalExpression,
  type Program,
  parseSync,
  type Span,
  Visitor,
} from "oxc-parser";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import type { Outcome } from "./journal.ts";

/** One change to one condition of a source file. */
export type Mutant = {
  readonly path: string;
  readonly line: number;
  /** The clause, comparison or whole condition that changes. */
  readonly subject: Span;
  /** The text of the subject, on one line. */
  readonly original: string;
  readonly change: string;
  readonly edit: Span & { readonly text: string };
  /** With these values of the subject, the mutant behaves like the original. */
  readonly harmless: readonly Outcome[];
};

type Change = Pick<Mutant, "subject" | "change" | "edit" | "harmless">;

const INVERSES: Readonly<Record<string, string>> = {
  "===": "!==",
  "!==": "===",
  "==": "!=",
  "!=": "==",
  "<": ">=",
  ">=": "<",
  ">": "<=",
  "<=": ">",
};

/** Methods whose callback returns a condition. */
const SEARCHES = /^(filter|some|every|find(Last)?(Index)?)$/;

/** The mutants of a module in the order of its lines, or its first syntax error. */
export function findMutants(path: string, source: string): Result<readonly Mutant[], string> {
  const { program, errors } = parseSync(path, source, { preserveParens: false });
  if (errors[0] !== undefined) return err(errors[0].message);
  const changes = findChanges(program, source).toSorted(
    (a, b) => a.subject.start - b.subject.start,
  );
  return ok(changes.map((change) => locate(path, source, change)));
}

function findChanges(program: Program, source: string): readonly Change[] {
  const changes: Change[] = [];
  // A parent is visited first, and claims the expressions that must not be made constant again.
  const claimed = new Set<Expression>();
  const chained = new Set<Expression>();
  const force = (condition: Expression | null, isTest: boolean): void => {
    if (condition === null || claimed.has(condition)) return;
    for (const one of withOperand(condition)) claimed.add(one);
    changes.push(...constants(condition, isTest));
  };
  const onBranch = ({ test }: { readonly test: Expression }): void => force(test, true);
  const onCall = (call: CallExpression): void => force(predicateOf(call), true);
  // A loop with a constant condition only costs its time limit.
  const onLoop = ({ test }: { readonly test: Expression | null }): void => {
    if (test !== null) claimed.add(test);
  };
  const onChain = (chain: LogicalExpression): void => {
    if (chain.operator === "??" || chained.has(chain)) return;
    force(chain, false);
    const clauses = clausesOf(chain, chain.operator, chained);
    for (const one of clauses.flatMap(withOperand)) claimed.add(one);
    changes.push(...clauses.map((clause) => drop(source, { chain, clauses, clause })));
  };
  const onBinary = (comparison: BinaryExpression): void => {
    const inverse = INVERSES[comparison.operator];
    if (inverse === undefined) return;
    force(comparison, false);
    changes.push(invert(source, comparison, inverse));
  };
  new Visitor({
    IfStatement: onBranch,
    ConditionalExpression: onBranch,
    CallExpression: onCall,
    WhileStatement: onLoop,
    DoWhileStatement: onLoop,
    ForStatement: onLoop,
    LogicalExpression: onChain,
    BinaryExpression: onBinary,
  }).visit(program);
  return changes;
}

/** `isTest` means that only the truth of the value matters. */
function constants(condition: Expression, isTest: boolean): readonly Change[] {
  const operator = condition.type === "LogicalExpression" ? condition.operator : null;
  // A test that notices a dropped clause also notices the loss of all clauses.
  const values = operator === "&&" ? [false] : operator === "||" ? [true] : [true, false];
  return values.map((value) => ({
    subject: spanOf(condition),
    change: `always ${value}`,
    edit: { ...spanOf(condition), text: String(value) },
    harmless: outcomesLike(value, isTest),
  }));
}

type Clause = {
  readonly chain: LogicalExpression;
  readonly clauses: readonly Expression[];
  readonly clause: Expression;
};

function drop(source: string, { chain, clauses, clause }: Clause): Change {
  const rest = clauses.filter((one) => one !== clause).map((one) => `(${textOf(source, one)})`);
  return {
    subject: spanOf(clause),
    change: `dropped from ${chain.operator}`,
    edit: { ...spanOf(chain), text: rest.join(` ${chain.operator} `) },
    // The last clause can be the value of the chain, as in `name || "default"`.
    harmless: outcomesLike(chain.operator === "&&", clause !== clauses.at(-1)),
  };
}

function invert(source: string, comparison: BinaryExpression, inverse: string): Change {
  const { left, operator, right } = comparison;
  const text = `(${textOf(source, left)}) ${inverse} (${textOf(source, right)})`;
  return {
    subject: spanOf(comparison),
    change: `${operator} inverted to ${inverse}`,
    edit: { ...spanOf(comparison), text },
    harmless: [],
  };
}

function outcomesLike(value: boolean, isTest: boolean): readonly Outcome[] {
  if (value) return isTest ? ["true", "truthy"] : ["true"];
  return isTest ? ["false", "falsy"] : ["false"];
}

/** `a && b && c` is one chain of three clauses. Adds its inner nodes to `chained`. */
function clausesOf(node: Expression, operator: string, chained: Set<Expression>): Expression[] {
  if (node.type !== "LogicalExpression" || node.operator !== operator) return [node];
  chained.add(node);
  return [node.left, node.right].flatMap((side) => clausesOf(side, operator, chained));
}

/** A constant in place of `!x` is also one in place of `x`. */
function withOperand(node: Expression): readonly Expression[] {
  const isNegation = node.type === "UnaryExpression" && node.operator === "!";
  return isNegation ? [node, ...withOperand(node.argument)] : [node];
}

function predicateOf({ callee, arguments: [callback] }: CallExpression): Expression | null {
  if (callee.type !== "MemberExpression" || callee.property.type !== "Identifier") return null;
  if (!SEARCHES.test(callee.property.name)) return null;
  if (callback?.type !== "ArrowFunctionExpression") return null;
  return callback.body.type === "BlockStatement" ? null : callback.body;
}

function locate(path: string, source: string, change: Change): Mutant {
  const line = source.slice(0, change.subject.start).split("\n").length;
  return { ...change, path, line, original: textOf(source, change.subject).replace(/\s+/g, " ") };
}

const spanOf = ({ start, end }: Span): Span => ({ start, end });

const textOf = (source: string, { start, end }: Span): string => source.slice(start, end);
