import { expect, test } from "bun:test";
import { type Args, integerFlag, listFlag, removable, switchFlag, valueFlag } from "./args.ts";
import { command, group } from "./command.ts";
import { dispatch } from "./dispatch.ts";
import { parseArguments } from "./parse-arguments.ts";

const FLAGS = {
  image: valueFlag("NAME", ""),
  env: listFlag("KEY=VALUE", "", "e"),
  follow: switchFlag("", "f"),
  lines: integerFlag("", { min: 1, max: 9 }),
};

const leaf = (name: string, more: object = {}) =>
  command({
    name,
    summary: name,
    operation: "local",
    examples: [],
    args: FLAGS,
    positionals: { name: "ID", min: 0, max: 1 },
    run: () => Promise.resolve(0),
    ...more,
  });

const RUN = { foreign: { "--rm": "leave it out" } };
const root = group(
  {
    meta: { name: "nl" },
    subCommands: {
      logs: () => leaf("logs"),
      run: () =>
        leaf("run", { ...RUN, takesCommand: true, positionals: { name: "", min: 0, max: 0 } }),
      rerun: () =>
        leaf("rerun", {
          foreign: { "--": "use --set" },
          positionals: { name: "ID", min: 1, max: 9 },
        }),
      cluster: () => group({ subCommands: { status: () => leaf("status") } }),
      quota: () => group({ subCommands: { ls: () => leaf("ls"), set: () => leaf("set") } }),
    },
  },
  { aliases: { output: "logs" }, guesses: { leader: "cluster status" } },
);

async function parse(...words: string[]): Promise<Args<typeof FLAGS>> {
  const found = await dispatch(root, words);
  if (found.kind !== "run") throw new Error("not a command");
  return found.args;
}

test("a repeatable flag collects all values", async () => {
  expect((await parse("logs", "-e", "A=1", "--env=B=2")).env).toEqual(["A=1", "B=2"]);
});

test("short flags can be bundled, and the last may take a value", async () => {
  const args = await parse("logs", "-fqe", "A=1", "x");

  expect([args.follow, args.quiet]).toEqual([true, true]);
  expect([args.env, args.positionals]).toEqual([["A=1"], ["x"]]);
  await expect(parse("logs", "-ef")).rejects.toThrow("unknown flag -ef");
});

test("words after -- belong to the job, even if they look like flags", async () => {
  const args = await parse("run", "--image", "alpine", "--", "ls", "-l", "--", "x");

  expect(args.image).toBe("alpine");
  expect(args.jobCommand).toEqual(["ls", "-l", "--", "x"]);
});

test("the first non-flag word starts the command, as with docker run", async () => {
  expect((await parse("run", "sh", "-c", "exit 7")).jobCommand).toEqual(["sh", "-c", "exit 7"]);
});

test("global flags are accepted before the command, too", async () => {
  expect((await parse("-o", "json", "cluster", "status")).output).toBe("json");
});

test("-a of ps means --all unless an address follows", async () => {
  const { ps } = await import("../jobs/ps.ts");
  const parsePs = (...words: string[]) => {
    const { all = false, addr = null, quiet = false } = parseArguments(ps, words);
    return [all, addr, quiet];
  };

  expect(parsePs("-a")).toEqual([true, null, false]);
  expect(parsePs("-a", "-q")).toEqual([true, null, true]);
  expect(parsePs("-a", "n1:7171,n2:7171", "-q")).toEqual([false, "n1:7171,n2:7171", true]);
  expect(parsePs("-a=n1:7171")).toEqual([false, "n1:7171", false]);
});

test("a number is checked before the command starts, but does not prevent its help", async () => {
  expect((await parse("logs", "--lines", "9")).lines).toBe(9);
  await expect(parse("logs", "--lines", "10")).rejects.toThrow(
    '--lines must be an integer from 1 to 9, not "10"',
  );
  expect(await dispatch(root, ["logs", "--lines", "x", "-h"])).toMatchObject({ kind: "help" });
});

test("a value may look like a flag", async () => {
  const args = await parse("logs", "--image", "--no-follow", "-e", "-q", "--", "--no-color");

  expect([args.image, args.env]).toEqual(["--no-follow", ["-q"]]);
  expect([args.follow, args.quiet]).toEqual([undefined, undefined]);
  expect(args.positionals).toEqual(["--no-color"]);
});

test("a flag whose name starts with no- is not a negation", async () => {
  const agent = leaf("agent", { args: { "no-campaign": switchFlag("") } });

  const found = await dispatch(group({ subCommands: { agent } }), ["agent", "--no-campaign"]);

  expect(found).toMatchObject({ args: { "no-campaign": true } });
});

test("an alias or an unknown name loads no other command", async () => {
  const broken = () => Promise.reject(new Error("loaded"));
  const lazy = group({ subCommands: { broken, logs: leaf("logs") } }, { aliases: { out: "logs" } });

  expect(await dispatch(lazy, ["out"])).toMatchObject({ kind: "run" });
  await expect(dispatch(lazy, ["other"])).rejects.toThrow("unknown command");
  await expect(dispatch(lazy, ["broken"])).rejects.toThrow("loaded");
});

test("an empty value removes a setting, if the command allows that", async () => {
  const add = leaf("add", { args: removable(FLAGS) });

  const found = await dispatch(group({ subCommands: { add } }), ["add", "--image=", "--follow="]);

  expect(found).toMatchObject({ args: { image: "", follow: false } });
});

test("an unset shell variable after a flag removes no setting", async () => {
  const add = leaf("add", { args: removable(FLAGS) });

  const found = dispatch(group({ subCommands: { add } }), ["add", "--image", ""]);

  await expect(found).rejects.toMatchObject({
    message: "--image needs a value",
    hint: "to remove the saved value, use --image=",
  });
});

test("a boolean can be switched off", async () => {
  expect((await parse("logs", "--no-color")).color).toBe(false);
});

test.each([
  [["lgos"], 'unknown command "lgos"', 'did you mean "logs"?'],
  [["cluster", "statsu"], 'unknown command "cluster statsu"', 'did you mean "status"?'],
  [["logs", "--folow"], "unknown flag --folow", "did you mean --follow?"],
  [["logs", "--fol"], "unknown flag --fol", "did you mean --follow?"],
  [["logs", "--caCert=x"], "unknown flag --caCert", "did you mean --ca-cert?"],
  [["logs", "-ojson"], "unknown flag -ojson", ""],
  [["logs", "--no-image"], "unknown flag --no-image", "did you mean --image?"],
  [["logs", "a", "b"], 'unexpected argument "b"', ""],
  [["logs", "--image"], "--image needs a value", ""],
  [["valueOf"], 'unknown command "valueOf"', ""],
  [["outptu"], 'unknown command "outptu"', 'did you mean "output"?'],
  [["leader"], 'unknown command "leader"', 'did you mean "cluster status"?'],
  [["laeder"], 'unknown command "laeder"', 'did you mean "cluster status"?'],
  [["quota", "create"], 'unknown command "quota create"', 'did you mean "set"?'],
  [["quota", "get"], 'unknown command "quota get"', 'did you mean "ls"?'],
  [["logs", "--image="], "--image needs a value", ""],
  [["logs", "--image", ""], "--image needs a value", ""],
  [["-o"], "-o (--output) needs a value", ""],
  [["logs", "-a"], "-a (--addr) needs a value", ""],
  [["logs", "--follow=yes"], "--follow takes no value", ""],
  [["logs", "--image=a", "--image=b"], "--image is given twice, with different values", ""],
  [["run", "--imgae", "x", "--", "ls"], "unknown flag --imgae", "did you mean --image?"],
  [["run", "-n", "x"], "unknown flag -n", "flags of your command go after --"],
  [["run", "--progress", "--", "x"], "unknown flag --progress", ""],
  [["run", "--date", "x"], "unknown flag --date", expect.stringContaining("schedule backfill")],
  [["run", "--rm", "x"], "unknown flag --rm", "leave it out"],
  [["help", "jbos"], 'unknown help page "jbos"', "nl help jobs"],
  [["help", "lgos"], 'unknown command "lgos"', 'did you mean "logs"?'],
  [["logs", "a\0b"], "an argument contains a NUL byte", ""],
])("rejects %p with a one-line message", async (words, message, hint) => {
  const rejection = await dispatch(root, words).catch((error: unknown) => error);

  expect(rejection).toMatchObject({ message, hint });
});

test("help works for a command, a group, a topic and no argument", async () => {
  expect(await dispatch(root, ["help", "logs"])).toMatchObject({
    kind: "help",
    path: ["nl", "logs"],
  });
  expect(await dispatch(root, ["help"])).toMatchObject({ kind: "help", path: ["nl"] });
  expect(await dispatch(root, ["help", "cluster"])).toMatchObject({ path: ["nl", "cluster"] });
  expect(await dispatch(root, ["help", "exit-codes"])).toEqual({
    kind: "topic",
    name: "exit-codes",
  });
});

test("an alias resolves to its command", async () => {
  const found = await dispatch(root, ["output", "-f"]);

  expect(found).toMatchObject({ kind: "run", command: { meta: { name: "logs" } } });
});

test("an entrypoint may be empty, as with docker run; any other flag needs a value", async () => {
  const { submit } = await import("../jobs/submit.ts");
  const root = group({ subCommands: { submit: () => submit } });
  const given = await dispatch(root, ["submit", "--entrypoint", "", "--", "id"]);

  expect(given).toMatchObject({ args: { entrypoint: "" } });
  await expect(dispatch(root, ["submit", "--image", ""])).rejects.toThrow("--image needs a value");
});

test("parsing adds no spellings to a flag's declaration", async () => {
  const args = { "dry-run": switchFlag("", "n") };
  const apply = command({
    name: "apply",
    summary: "Apply",
    operation: "local",
    examples: [],
    args,
    run: async () => 0,
  });
  const given = await dispatch(group({ subCommands: { apply } }), ["apply", "-n"]);

  expect(given).toMatchObject({ args: { "dry-run": true } });
  expect(args["dry-run"].alias).toEqual(["n"]);
});

test("a command after an id is rejected, and not read as more ids", async () => {
  await expect(parse("rerun", "a", "--", "make")).rejects.toThrow("unexpected command after --");
  expect((await parse("rerun", "--", "a", "b")).positionals).toEqual(["a", "b"]);
  expect((await parse("rerun", "a", "--", "p5d8cp9gagmj")).positionals).toHaveLength(2);
  expect((await parse("rerun", "a", "--")).positionals).toEqual(["a"]);
});
