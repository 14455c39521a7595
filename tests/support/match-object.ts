import { expect } from "bun:test";

type Fields = Record<string, unknown>;

/**
 * Bun's `toMatchObject` writes each matcher, such as `expect.any`, into the received object, even a
 * frozen one. Test files share a process, so that would damage a constant of nl for all later files.
 * This version gives Bun a copy of the objects that it could write to.
 */
export function protectReceivedObjects(): void {
  const builtIn = expect(null).toMatchObject;
  expect.extend({
    toMatchObject(received: unknown, expected: unknown) {
      const subject = expect(copyAlong(received, expected));
      try {
        builtIn.call(this.isNot ? subject.not : subject, expected as object);
        return { pass: !this.isNot };
      } catch (error) {
        return { pass: this.isNot, message: () => (error as Error).message };
      }
    },
  });
}

/** Copies the plain objects and arrays at the paths that `expected` has. An instance is not copied. */
function copyAlong(received: unknown, expected: unknown): unknown {
  if (!isPlain(received) || !isPlain(expected)) return received;
  const copy: Fields = Object.assign(Array.isArray(received) ? received.slice() : {}, received);
  for (const key of Object.keys(expected)) {
    if (key in received) copy[key] = copyAlong(received[key], expected[key]);
  }
  return copy;
}

const isPlain = (value: unknown): value is Fields =>
  Array.isArray(value) ||
  (typeof value === "object" &&
    value !== null &&
    Object.getPrototypeOf(value) === Object.prototype);
