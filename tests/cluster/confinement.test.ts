import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { denying } from "../support/denying.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { program } from "./harness/program.ts";

/** `nl up` on machines that deny namespaces. tests/systems runs the whole README on them. */

const lab = new Lab();
afterAll(() => lab.close());
const orders = lab.path("home", "orders.csv");

beforeAll(() => {
  chmodSync(lab.path("home"), 0o777);
  writeFileSync(orders, "rows\n");
});

describe.skipIf(isMissing("perl", "landlock"))("with Landlock", () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await LocalCluster.allocate(lab, "new", [...denying("namespaces"), ...program()]);
  });
  afterAll(() => cluster.nl(["down", "--now"]));

  test("the first command runs, and nl up reports how", async () => {
    const { code, stdout, stderr } = await cluster.up("--nodes", "1", "--", "echo", "hello");

    expect({ code, stdout }).toEqual({ code: 0, stdout: "hello\n" });
    expect(stderr).toContain("confined by Landlock");
  });

  test("a job cannot delete a file of its owner, and the hint names what can", async () => {
    const { code, stderr } = await cluster.nl(["run", "--", "rm", orders]);

    expect([code, existsSync(orders)]).toEqual([1, true]);
    expect(stderr).toMatch(/\$TMPDIR.*--here.*nl doctor/);
  });

  test("each element of a map has its upload, and not the home directory", async () => {
    mkdirSync(lab.path("source"));
    writeFileSync(lab.path("source", "a"), "uploaded\n");
    const script = `cat a ${orders} 2>/dev/null; rm a`;
    const words = ["--upload", "source", "--", "sh", "-c", script, "{}", ":::", "1", "2"];

    const { code, stdout } = await cluster.nl(["map", ...words]);

    expect({ code, stdout }).toEqual({ code: 0, stdout: "uploaded\nuploaded\n" });
  });

  test("steps pass files and results, also with an upload and a #! line", async () => {
    const fetch = { run: 'seq 100 >"$NL_OUTPUTS/rows"', outputs: "required", upload: "source" };
    const run = "#!/usr/bin/env perl\nprint `wc -l <$ENV{NL_INPUTS}/fetch/rows`";
    const count = { run, after: "fetch", result: { from: "stdout" } };
    const jobs = { fetch, count, check: { run: 'test "$NL_RESULT_COUNT" = 100', after: "count" } };
    writeFileSync(lab.path("flow.yaml"), JSON.stringify({ name: "report", jobs }));

    expect(await cluster.nl(["flow", "run", "--wait", "flow.yaml"])).toMatchObject({ code: 0 });
  });
});

describe.skipIf(isMissing("perl"))("without Landlock", () => {
  const nl = [...denying("namespaces", "landlock"), ...program()];
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await LocalCluster.allocate(lab, "old", nl);
  });

  /** Returns what `nl up` prints on a terminal that gives this answer. */
  async function upOnTerminal(answer: string): Promise<string> {
    let screen = "";
    const data = (terminal: Bun.Terminal, bytes: Uint8Array): void => {
      screen += Buffer.from(bytes).toString();
      if (screen.endsWith("[y/N] ")) terminal.write(`${answer}\n`);
    };
    const child = Bun.spawn([...nl, "up"], { env: cluster.env, terminal: { data } });
    await child.exited;
    child.terminal?.close();
    return screen;
  }

  test("the first command runs, and nl reports that it is unconfined", async () => {
    const { code, stdout, stderr } = await cluster.up("--nodes", "1", "--", "echo", "hello");

    expect({ code, stdout }).toEqual({ code: 0, stdout: "hello\n" });
    expect(stderr).toContain("this command runs unconfined");
  });

  test("the next job is rejected with the ways to consent, but one with here runs", async () => {
    const rejected = await cluster.nl(["run", "--", "rm", orders]);
    const here = await cluster.nl(["run", "--here", "--", "cat", orders]);

    expect(rejected.code).toBe(125);
    expect(rejected.stderr).toContain("nl up --driver plain");
    expect(here).toMatchObject({ code: 0, stdout: "rows\n" });
  });

  test("a restart without consent passes its test job", async () => {
    expect(await cluster.nl(["up"], { env: { NL_SLOTS: "3" } })).toMatchObject({ code: 0 });
  });

  test("a terminal is asked once, and its consent lets jobs run", async () => {
    const [first, second] = [await upOnTerminal("y"), await upOnTerminal("n")];

    expect([first.includes("[y/N]"), second.includes("[y/N]")]).toEqual([true, false]);
    expect(await cluster.nl(["run", "--", "true"])).toMatchObject({ code: 0 });
  });
});
