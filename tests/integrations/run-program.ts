type Options = { readonly cwd: string; readonly env: Readonly<Record<string, string>> };

/** Runs an outside program to its end. Throws, with its output, if it fails. */
export async function runProgram(
  command: readonly string[],
  { cwd, env }: Options,
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const child = Bun.spawn([...command], { cwd, env, stdin: "ignore", stderr: "pipe" });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  const exitCode = await child.exited;
  if (exitCode !== 0) throw new Error(`${command[0]} exited with ${exitCode}\n${stdout}${stderr}`);
  return { stdout, stderr };
}
