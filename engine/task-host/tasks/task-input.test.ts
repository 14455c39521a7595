import { describe, expect, test } from "bun:test";
import { TaskInput } from "./task-input.ts";

const bytes = (text: string): Buffer => Buffer.from(text);
const MIB = 1024 * 1024;

async function readAll(input: TaskInput): Promise<string> {
  return Buffer.concat(await Array.fromAsync(input)).toString();
}

describe("the input of a task", () => {
  test("has each byte once, even if chunks are resent", async () => {
    const input = new TaskInput();

    await input.write({ offset: 0, data: bytes("one "), end: false });
    const again = await input.write({ offset: 0, data: bytes("one two"), end: false });
    await input.write({ offset: 0, data: bytes("one"), end: false });
    await input.write({ offset: 7, data: bytes(""), end: true });

    expect(again).toEqual({ offset: 7, closed: false });
    expect(await readAll(input)).toBe("one two");
  });

  test("is not extended by a second sender after its end", async () => {
    const input = new TaskInput();
    await input.write({ offset: 0, data: bytes("one"), end: true });

    const longer = await input.write({ offset: 0, data: bytes("one two"), end: true });

    expect(longer).toEqual({ offset: 3, closed: true, differs: true });
    expect(await readAll(input)).toBe("one");
  });

  test("is in order, whichever chunk arrives first", async () => {
    const input = new TaskInput();

    const second = input.write({ offset: 4, data: bytes("two"), end: true });
    const first = input.write({ offset: 0, data: bytes("one "), end: false });

    expect(await readAll(input)).toBe("one two");
    expect((await first).offset).toBeGreaterThanOrEqual(4);
    expect(await second).toMatchObject({ offset: 7 });
  });

  test("is accepted as fast as the task reads, and no faster", async () => {
    const input = new TaskInput();
    await input.write({ offset: 0, data: Buffer.alloc(MIB), end: false });
    let isTaken = false;

    const second = input.write({ offset: MIB, data: Buffer.alloc(MIB), end: false });
    void second.then(() => {
      isTaken = true;
    });
    const reader = input[Symbol.asyncIterator]();
    await reader.next();
    expect(isTaken).toBe(false);
    const next = reader.next();

    expect(await second).toEqual({ offset: 2 * MIB, closed: false });
    expect((await next).value).toHaveLength(MIB);
  });

  test("accepts the end of input with a full buffer, so a late task still reaches it", async () => {
    const input = new TaskInput();
    await input.write({ offset: 0, data: Buffer.alloc(MIB), end: false });
    await input.write({ offset: MIB, data: bytes(""), end: true });

    expect(await readAll(input)).toHaveLength(MIB);
  });

  test("notifies its sender, even a blocked one, when the task stops reading", async () => {
    const input = new TaskInput();
    await input.write({ offset: 0, data: Buffer.alloc(MIB), end: false });
    const waiting = input.write({ offset: MIB, data: bytes("x"), end: false });

    input.close();

    expect(await waiting).toEqual({ offset: MIB, closed: true });
  });

  test("detects that its sender disconnected before the end", async () => {
    const cut = new TaskInput(20);
    const whole = new TaskInput(20);
    const disconnects: string[] = [];
    whole.watch(() => disconnects.push("whole"));
    await whole.write({ offset: 0, data: bytes("x"), end: true });

    await new Promise<void>((resolve) => {
      cut.watch(() => {
        disconnects.push("cut");
        resolve();
      });
    });

    expect(disconnects).toEqual(["cut"]);
  });
});
