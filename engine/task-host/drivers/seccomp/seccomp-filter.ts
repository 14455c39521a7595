import { assert, unreachable } from "../../../lib/assert.ts";
import {
  ARGUMENT_RULES,
  type ArgumentRule,
  CLONE3,
  type Combination,
  ENOSYS,
  EPERM,
} from "./seccomp-rules.ts";
import { ALLOWED_CALLS } from "./system-calls.ts";

export type FilterMachine = "x64" | "arm64";

/** One `struct sock_filter` of classic BPF: the opcode, the jump targets and a constant. */
type Instruction = {
  readonly code: number;
  /** Instructions to skip when the comparison holds. */
  readonly ifTrue: number;
  readonly ifFalse: number;
  readonly constant: number;
};

/**
 * The seccomp filter as the instructions that the kernel takes. It checks the architecture first:
 * system call numbers differ between architectures, so a foreign call kills the task. One of
 * `moreRules` replaces the usual rule for its call.
 */
export function seccompFilter(
  machine: FilterMachine,
  moreRules: readonly ArgumentRule[] = [],
): Uint8Array<ArrayBuffer> {
  const program = [
    load(ARCH_OFFSET),
    ifEqual(AUDIT_ARCH[machine], 1, 0),
    answer(KILL_PROCESS),
    load(NUMBER_OFFSET),
    ...search(rangesOf(machine, [...moreRules, ...ARGUMENT_RULES])),
  ];
  return encode(program);
}

/** The calls from `first` up to the next range. Every path of `body` returns. */
type Range = { readonly first: number; readonly body: readonly Instruction[] };

/** The longest jump of a comparison. */
const JUMP_MAX = 255;

/** A binary search, because the kernel runs a new filter once for every call number. */
function search(ranges: readonly Range[]): readonly Instruction[] {
  const half = ranges.length >> 1;
  const middle = ranges[half];
  assert(middle !== undefined, "every call number is in a range");
  if (half === 0) return middle.body;
  const lower = search(ranges.slice(0, half));
  assert(lower.length <= JUMP_MAX, "a comparison can jump over half of the filter");
  return [ifAtLeast(middle.first, lower.length, 0), ...lower, ...search(ranges.slice(half))];
}

function rangesOf(machine: FilterMachine, rules: readonly ArgumentRule[]): readonly Range[] {
  const allowed = new Set(ALLOWED_CALLS.flatMap((call) => call[machine] ?? []));
  const newest = Math.max(...allowed);
  const [allow, deny, unknown] = [
    [answer(ALLOW)],
    [answer(reject(EPERM))],
    [answer(reject(ENOSYS))],
  ];
  const bodyOf = (number: number): readonly Instruction[] => {
    if (number === CLONE3[machine]) return unknown;
    const rule = rules.find((one) => one[machine] === number);
    if (rule === undefined) return allowed.has(number) ? allow : deny;
    return [loadArgument(rule.argument), ...argumentTest(rule)];
  };
  const ranges: Range[] = [];
  for (let first = 0; first <= newest; first++) {
    const body = bodyOf(first);
    if (body !== ranges.at(-1)?.body) ranges.push({ first, body });
  }
  // A C library tries calls that are newer than this list, and falls back on ENOSYS. The numbers of
  // the x32 ABI are in this range too.
  return [...ranges, { first: newest + 1, body: unknown }];
}

function argumentTest({ test, errno }: ArgumentRule): readonly Instruction[] {
  switch (test.kind) {
    case "one-of":
      return [
        ...valueTests(test.values, ALLOW),
        ...combinationTest(test.also),
        answer(reject(errno)),
      ];
    case "none-of":
      return [
        ...(test.mask === undefined ? [] : [keepBits(test.mask)]),
        ...valueTests(test.values, reject(errno)),
        answer(ALLOW),
      ];
    case "no-bits":
      return [ifAnyBit(test.mask, 0, 1), answer(reject(errno)), answer(ALLOW)];
    case "keyed":
      return keyTest(test, reject(errno));
    default:
      return unreachable(test);
  }
}

function keyTest(
  { key, value }: Extract<ArgumentRule["test"], { kind: "keyed" }>,
  denial: number,
): readonly Instruction[] {
  const demand = (word: number): readonly Instruction[] => [ifEqual(word, 1, 0), answer(denial)];
  return [
    ...(value === undefined ? [] : demand(value)),
    ...[load(KEY_OFFSET), ...demand(Number(key & 0xffffffffn))],
    ...[load(KEY_OFFSET + 4), ...demand(Number(key >> 32n))],
    answer(ALLOW),
  ];
}

function combinationTest(combination: Combination | undefined): readonly Instruction[] {
  if (combination === undefined) return [];
  const { value, other } = combination;
  const second = [loadArgument(other.argument), ...valueTests([other.value], ALLOW)];
  return [ifEqual(value, 0, second.length), ...second];
}

const valueTests = (values: readonly number[], action: number): readonly Instruction[] =>
  values.flatMap((value) => [ifEqual(value, 0, 1), answer(action)]);

/** Offsets in the kernel's `struct seccomp_data` (little-endian: the low word comes first). */
const NUMBER_OFFSET = 0;
const ARCH_OFFSET = 4;
const ARGUMENTS_OFFSET = 16;
const KEY_OFFSET = ARGUMENTS_OFFSET + 8 * 5;

const AUDIT_ARCH = { x64: 0xc000003e, arm64: 0xc00000b7 } as const;

const ALLOW = 0x7fff0000;
const KILL_PROCESS = 0x80000000;
const reject = (errno: number): number => 0x00050000 | errno;

const load = (offset: number): Instruction => instruction(0x20, offset);
const loadArgument = (position: number): Instruction => load(ARGUMENTS_OFFSET + 8 * position);
const keepBits = (mask: number): Instruction => instruction(0x54, mask);
const answer = (action: number): Instruction => instruction(0x06, action);
const ifEqual = (constant: number, ifTrue: number, ifFalse: number): Instruction => ({
  ...instruction(0x15, constant),
  ifTrue,
  ifFalse,
});
const ifAtLeast = (constant: number, ifTrue: number, ifFalse: number): Instruction => ({
  ...instruction(0x35, constant),
  ifTrue,
  ifFalse,
});
const ifAnyBit = (constant: number, ifTrue: number, ifFalse: number): Instruction => ({
  ...instruction(0x45, constant),
  ifTrue,
  ifFalse,
});

const instruction = (code: number, constant: number): Instruction => ({
  code,
  constant,
  ifTrue: 0,
  ifFalse: 0,
});

function encode(program: readonly Instruction[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(program.length * 8);
  const view = new DataView(bytes.buffer);
  program.forEach(({ code, ifTrue, ifFalse, constant }, position) => {
    view.setUint16(position * 8, code, true);
    view.setUint8(position * 8 + 2, ifTrue);
    view.setUint8(position * 8 + 3, ifFalse);
    view.setUint32(position * 8 + 4, constant >>> 0, true);
  });
  return bytes;
}
