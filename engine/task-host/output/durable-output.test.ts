import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import { mkdtempSync, readlinkSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { makeDurable, restoreFiles } from "./durable-output.ts";
import { TaskOutput } from "./task-output.ts";

let [host, directory] = ["", ""];
beforeEach(() => {
  host = mkdtempSync(join(tmpdir(), "nl-durable-"));
  directory = join(host, "tasks", "a.1", "output");
});
afterEach(() => rmSync(host, { recursive: true, force: true }));

function finish(stdout: string, keepBytes = 1024 * 1024) {
  const output = new TaskOutput(directory, { keepBytes });
  void output.write("stdout", Buffer.from(stdout));
  output.complete();
  return { stdoutBytes: stdout.length, stderrBytes: 0, outputFileBytes: output.fileBytes };
}

async function readBack(task: ReturnType<typeof finish>) {
  const output = new TaskOutput(directory, { keepBytes: 0 });
  output.find(task);
  const { signal } = new AbortController();
  const request = { offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  const chunks = await Array.fromAsync(output.read(request));
  const causes = chunks.map(({ skippedCause }) => skippedCause).filter(Boolean);
  return { text: Buffer.concat(chunks.map(({ data }) => data)).toString(), causes };
}

async function syncedBy(action: () => Promise<unknown>): Promise<readonly string[]> {
  await using any = await open(host, "r");
  const paths: string[] = [];
  using _ = spyOn(Object.getPrototypeOf(any), "sync").mockImplementation(function (
    this: FileHandle,
  ) {
    paths.push(relative(host, readlinkSync(`/proc/self/fd/${this.fd}`)));
  });
  await action();
  return paths.sort();
}

test("a small output costs no sync", async () => {
  finish("small");

  expect(
    await syncedBy(() => makeDurable(new TaskOutput(directory, { keepBytes: 0 }), true)),
  ).toEqual([]);
});

test.each([
  ["a large output", "x".repeat(20_000), true],
  ["a small output that the journal has no space for", "small", false],
])("%s is synced with every directory that leads to it", async (_, stdout, mayInline) => {
  finish(stdout);

  const synced = await syncedBy(() =>
    makeDurable(new TaskOutput(directory, { keepBytes: 0 }), mayInline),
  );

  const output = "tasks/a.1/output";
  expect(synced).toEqual(["", "tasks", "tasks/a.1", output, `${output}/stdout.head`]);
});

const DAMAGES: readonly (readonly [string, () => void])[] = [
  ["is empty", () => truncateSync(join(directory, "stdout.head"))],
  ["has only zeros", () => writeFileSync(join(directory, "stdout.head"), Buffer.alloc(140))],
  ["is missing with its directory", () => rmSync(join(host, "tasks"), { recursive: true })],
];

test.each(DAMAGES)("a small output whose file %s is restored", async (_, damage) => {
  const task = finish("x".repeat(100));
  const files = await makeDurable(new TaskOutput(directory, { keepBytes: 0 }), true);
  damage();

  restoreFiles(directory, files ?? {});

  expect(await readBack(task)).toEqual({ text: "x".repeat(100), causes: [] });
});

test.each(DAMAGES)("S18: output whose first file %s is reported as damaged", async (_, damage) => {
  const task = finish("x".repeat(150), 100);
  damage();

  expect((await readBack(task)).causes).toEqual(["damaged"]);
});
