import { assert } from "../../../lib/assert.ts";
import { encodeLossless } from "../../../lib/text/escaped-bytes.ts";
import { ALLOWED_CALLS, PRIVILEGED_CALLS } from "../seccomp/system-calls.ts";
import { MACHINE } from "./linux.ts";
import type { Argument, Handled, Plan, Step, Value, Variable } from "./plan.ts";

/** As in `launcher.c`: where the plan is mapped, and the layout of `struct step`. */
const PLAN_ADDRESS = 0x20000000;
const OFFSET = { arguments: 8, indirect: 56, expected: 64, handled: 72, skipped: 80, result: 88 };
const STEP_BYTES = 96;

/** Only the calls that both architectures have, so a plan that works on one works on the other. */
const NUMBERS = new Map([
  ["wait", -1],
  ["report", -2],
  ["starter", -3],
  ["end", -4],
  ...[...ALLOWED_CALLS, ...PRIVILEGED_CALLS].flatMap(({ name, x64, arm64 }) =>
    x64 === null || arm64 === null ? [] : [[name, { x64, arm64 }[MACHINE]] as const],
  ),
]);

/** The plan as the launcher maps it: the steps, then what they point to. */
export function encodePlan({ steps }: Plan): Uint8Array {
  const image = new Image(steps.length * STEP_BYTES);
  for (const [index, step] of steps.entries()) encodeStep(image, index * STEP_BYTES, step);
  return image.bytes();
}

function encodeStep(image: Image, start: number, { call, expected, handled, skipped }: Step): void {
  const number = NUMBERS.get(call[0]);
  assert(number !== undefined, "a plan makes only known system calls");
  let indirect = 0;
  for (let position = 0; position < call.length - 1; position++) {
    const argument = call[position + 1] ?? 0;
    if (isVariable(argument)) indirect |= 1 << position;
    const value = isVariable(argument) ? addressOf(image, argument) : argument;
    image.set(start + OFFSET.arguments + 8 * position, value);
  }
  image.set(start, number);
  image.set(start + OFFSET.indirect, indirect);
  image.set(start + OFFSET.expected, expected ?? -1);
  image.set(start + OFFSET.handled, maskOf(handled));
  image.set(start + OFFSET.skipped, skipped);
}

const isVariable = (argument: Argument): argument is Variable =>
  typeof argument === "object" && "kind" in argument;

const addressOf = (image: Image, variable: Variable): number =>
  variable.kind === "result"
    ? PLAN_ADDRESS + variable.step * STEP_BYTES + OFFSET.result
    : image.store(variable.buffer) + variable.offset;

const maskOf = (handled: Handled): number =>
  handled === "any error" ? ~1 : handled.reduce((mask, errno) => mask + 2 ** errno, 0);

/** The launcher's memory. A value is stored once, so the steps that name a buffer share it. */
class Image {
  readonly #addresses = new Map<Value, number>();
  #buffer: Buffer;
  #end: number;

  constructor(reservedBytes: number) {
    this.#buffer = Buffer.alloc(2 * reservedBytes);
    this.#end = reservedBytes;
  }

  bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#end);
  }

  set(offset: number, value: Value): void {
    if (typeof value === "bigint") {
      this.#buffer.writeBigUInt64LE(value, offset);
    } else if (value !== 0) {
      const word = typeof value === "number" ? value : this.store(value);
      this.#buffer.writeInt32LE(word | 0, offset);
      this.#buffer.writeInt32LE(Math.floor(word / 2 ** 32), offset + 4);
    }
  }

  /** Returns the value's address. */
  store(value: Exclude<Value, number | bigint>): number {
    const known = this.#addresses.get(value);
    if (known !== undefined) return known;
    const start = this.#end;
    if (typeof value === "string") {
      // The kernel would silently use only the text before it.
      if (value.includes("\0")) throw new Error("a path, argument or variable has a NUL character");
      const bytes = encodeLossless(value);
      this.#grow(bytes.length + 1).set(bytes, start);
    } else if (value instanceof Uint8Array) {
      this.#grow(value.length).set(value, start);
    } else {
      this.#grow(8 * value.length);
      for (const [index, word] of value.entries()) this.set(start + 8 * index, word);
    }
    this.#addresses.set(value, PLAN_ADDRESS + start);
    return PLAN_ADDRESS + start;
  }

  #grow(bytes: number): Buffer {
    this.#end += 8 * Math.ceil(bytes / 8);
    if (this.#end > this.#buffer.length) {
      this.#buffer = Buffer.concat([this.#buffer, Buffer.alloc(this.#end)]);
    }
    return this.#buffer;
  }
}
