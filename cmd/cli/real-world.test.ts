import { expect, test } from "bun:test";
import { fileURLToPath } from "node:url";

const REAL_WORLD = fileURLToPath(import.meta.resolve("./real-world.ts"));

/** Writes more than a pipe holds, so it blocks until it is read and fails if the pipe closes. */
const PROGRAM = `
  const { leave, realWorld } = await import("${REAL_WORLD}");
  const world = realWorld();
  const { interrupted } = world;
  const [signal] = process.argv.slice(1);
  if (signal !== undefined) {
    const aborted = new Promise((done) => interrupted.addEventListener("abort", done));
    process.kill(process.pid, signal);
    await aborted;
  }
  world.out("y".repeat(1 << 20));
  leave(interrupted.aborted ? 130 : 0);
`;

test.each([
  ["is no success when nobody reads what it says", [], 141],
  ["dies of its signal, also when its reader died of it first", ["SIGTERM"], 143],
])("an interrupted command %s", async (_, words, code) => {
  const script = '{ "$@"; echo $? >&2; } | :';
  const program = [process.execPath, "-e", PROGRAM, ...words];

  const shell = Bun.spawn(["sh", "-c", script, "sh", ...program], { stderr: "pipe" });

  expect(await shell.stderr.text()).toEndWith(`${code}\n`);
});

const inWorld = (code: string): readonly string[] => [
  process.execPath,
  "-e",
  `const { leave, realWorld } = await import("${REAL_WORLD}"); const world = realWorld(); ${code}`,
];

test.each(["out", "err"])("a failure keeps its exit code when std%s is closed", async (name) => {
  const program = inWorld(`world.${name}("y".repeat(1 << 17)); leave(3);`);
  const script = '{ "$@" 2>&1; echo $? >&2; } | :';

  const shell = Bun.spawn(["sh", "-c", script, "sh", ...program], { stderr: "pipe" });

  expect(await shell.stderr.text()).toBe("3\n");
});

test("an endless listing exits with 0 when its pipe is closed", async () => {
  const program = inWorld('for (;;) world.out("y".repeat(1 << 16));');
  const script = '{ "$@"; echo $? >&2; } | :';

  const shell = Bun.spawn(["sh", "-c", script, "sh", ...program], { stderr: "pipe" });

  expect(await shell.stderr.text()).toBe("0\n");
});

test("text is written with control characters escaped, bytes unchanged", async () => {
  const text = "\u001b[2J\r\u009b\u202e\u2066 👩‍💻\t\n";
  const code = `const text = ${JSON.stringify(text)};
    world.out(JSON.stringify(text)); world.err(text); world.err(Buffer.from(text));`;

  const child = Bun.spawn([...inWorld(code)], { stdout: "pipe", stderr: "pipe" });

  const [out, err] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  expect(out).not.toMatch(/[\u009b\u202e\u2066]/);
  expect(JSON.parse(out)).toBe(text);
  expect(err).toBe(`\\u001b[2J\\u000d\\u009b\\u202e\\u2066 👩‍💻\t\n${text}`);
});

test("a second signal ends a command that ignores the first", async () => {
  const program = `
    const { realWorld } = await import("${REAL_WORLD}");
    realWorld().interrupted.addEventListener("abort", () => console.log("told"));
    setInterval(() => {}, 1_000);
    console.log("ready");
  `;
  const stubborn = Bun.spawn([process.execPath, "-e", program], {
    stdout: "pipe",
    // Otherwise the process would outlive a failed test.
    timeout: 30_000,
    killSignal: "SIGKILL",
  });
  const stdout = stubborn.stdout.getReader();
  await stdout.read();

  const again = setInterval(() => stubborn.kill("SIGTERM"), 50);
  await stubborn.exited;
  clearInterval(again);

  expect(stubborn.signalCode).toBe("SIGTERM");
  expect(new TextDecoder().decode((await stdout.read()).value)).toBe("told\n");
});

test.each([
  "world.out(await world.readInput(100));",
  "for await (const chunk of world.input()) world.out(chunk);",
  "for await (const line of world.inputLines()) console.log(line);",
])("a file on standard input is consumed from its current offset: %s", async (code) => {
  const script = `file=$(mktemp); seq 3 >"$file"
    { rm "$file"; read header; "$@"; echo rest; cat; } <"$file"`;

  const shell = Bun.spawn(["sh", "-c", script, "sh", ...inWorld(code)]);

  expect(await shell.stdout.text()).toBe("2\n3\nrest\n");
});

test("a command can prompt twice on a terminal", async () => {
  const prompt = "for await (const line of world.inputLines()) { answers += line; break; }";
  const program = inWorld(`let answers = ""; ${prompt} ${prompt} leave(answers === "ab" ? 7 : 1);`);
  const child = Bun.spawn([...program], { terminal: {} });

  child.terminal?.write("a\nb\n");

  expect(await child.exited).toBe(7);
  child.terminal?.close();
});
