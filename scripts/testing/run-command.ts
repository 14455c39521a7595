import { ROOT } from "./repository.ts";

export type Command = {
  readonly command: readonly string[];
  /** Added to the variables of this process. */
  readonly env?: Readonly<Record<string, string>>;
  readonly limitMinutes: number;
  readonly onOutput: (chunk: string) => void;
};

export type Finished = { readonly output: string; readonly exitCode: number };

/** A process that the command left behind may keep its pipes open. */
const DRAIN_MILLIS = 5_000;

/** Runs a command in the root of the repository, and kills it at its limit. */
export async function runCommand(options: Command): Promise<Finished> {
  const { command, env, limitMinutes, onOutput } = options;
  const child = Bun.spawn([...command], {
    cwd: ROOT,
    env: { ...process.env, ...env },
    stdout: "pipe",
    stderr: "pipe",
  });
  const texts = { stdout: "", stderr: "" };
  const add = (name: keyof typeof texts, chunk: string): void => {
    texts[name] += chunk;
    onOutput(chunk);
  };
  const read = async (name: keyof typeof texts): Promise<void> => {
    for await (const chunk of child[name].pipeThrough(new TextDecoderStream())) add(name, chunk);
  };
  const limit = setTimeout(() => {
    add("stderr", `\nerror: stopped after the limit of ${limitMinutes} minutes\n`);
    child.kill("SIGKILL");
  }, limitMinutes * 60_000);
  const stop = (): void => child.kill();
  process.on("exit", stop);
  const reading = Promise.all([read("stdout"), read("stderr")]);
  const exitCode = await child.exited;
  clearTimeout(limit);
  process.off("exit", stop);
  await Promise.race([reading, Bun.sleep(DRAIN_MILLIS)]);
  return { output: `${texts.stdout}${texts.stderr}`, exitCode };
}
