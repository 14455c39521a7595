import { expect, test } from "bun:test";
import { runInProcess } from "./testing/run-in-process.ts";

const errorOf = (line: string): Promise<string> =>
  runInProcess(line.split(" ")).then(
    ({ err }) => err,
    ({ hint }: { readonly hint: string }) => hint,
  );

test.each([
  ["user add ann", "nl certs issue"],
  ["schedule rename a b", "nl help git"],
  ["up --notify-host example.com", "NL_NOTIFY_HOST"],
  ["logs --grep text", "| grep"],
  ["flow ls --state failed", "nl ps --state failed"],
  ["schedule history etl --state failed", "| grep failed"],
  ["apply -f a.yaml -p a=b", "nl help projects"],
])("nl %s names a way that works", async (line, hint) => {
  expect(await errorOf(line)).toContain(hint);
});

test("a secret that is given as an argument is not printed", async () => {
  const error = await errorOf("secret set db swordfish");

  expect(error).toContain("| nl secret set");
  expect(error).not.toContain("swordfish");
});
