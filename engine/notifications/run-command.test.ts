import { expect, test } from "bun:test";
import { runCommand } from "./run-command.ts";

const OPTIONS = { timeoutMillis: 60_000, capturesStderr: true };

test("reports the end of standard error separately from the problem", async () => {
  const error = await runCommand("seq 100000 >&2; cat >&2; exit 3", "no relay\n", OPTIONS);

  expect(error?.problem).toBe("the notification command exited with code 3");
  expect(error?.stderr).toEndWith("100000 no relay");
  expect(error?.stderr?.length).toBeLessThanOrEqual(1_000);
});

test("returns while a background process keeps standard error open", async () => {
  const error = await runCommand("sleep 600 & echo $! >&2; exit 1", "", OPTIONS);

  expect(error?.stderr).toMatch(/^\d+$/);
  expect(process.kill(Number(error?.stderr))).toBe(true);
});

test("reports a timeout instead of the exit code of the killed command", async () => {
  const error = await runCommand("exec sleep 600", "", { ...OPTIONS, timeoutMillis: 10 });

  expect(error?.problem).toBe("the notification command timed out");
});
