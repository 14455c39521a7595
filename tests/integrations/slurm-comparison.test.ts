import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { isMissing } from "../support/requirements.ts";
import { COMPARED_SCRIPTS, DIFFERENCES } from "./slurm/compared-scripts.ts";
import { NODE_CPUS, type RealSlurm, startSlurm } from "./slurm/real-slurm.ts";

/** Runs the same scripts on a real Slurm and on nl, and compares what they print. */

type Side = "slurm" | "nl";

/** Slurm's scripts mostly wait for its accounting. */
const AT_ONCE: Readonly<Record<Side, number>> = { slurm: 16, nl: 4 };
const OBSERVE = join(import.meta.dir, "../support/observe.sh");
const SCRIPT_SECONDS_MAX = 120;

const lab = new Lab();
afterAll(() => lab.close());

test("the manual lists exactly the known differences", () => {
  const manual = readFileSync(join(import.meta.dir, "../../cmd/help/slurm.md"), "utf8");

  const listed = manual.split("## Differences")[1]?.match(/(?<=^- )[^:\n]+/gm) ?? [];

  expect([...listed].sort()).toEqual([...DIFFERENCES].sort());
});

describe.skipIf(isMissing("slurm", "ip", "root"))("nl and Slurm", () => {
  let slurm: RealSlurm | undefined;
  let printed: Readonly<Record<Side, readonly Promise<readonly string[]>[]>>;

  beforeAll(async () => {
    const cluster = await LocalCluster.allocate(lab, "dev");
    await installBinary(lab.path("bin", "nl"));
    // The runtime reads this, so nl's node has as many CPUs as Slurm's.
    const env = { WTF_numberOfProcessorCores: `${NODE_CPUS}` };
    const up = ["up", "--port-base", `${cluster.portBase}`, "--nodes", "1", "--driver", "process"];
    expect(await cluster.nl(up, { env })).toMatchObject({ code: 0 });
    expect(await cluster.nl(["slurm", "link", lab.path("bin")])).toMatchObject({ code: 0 });
    slurm = await startSlurm(lab);
    printed = {
      slurm: runAll("slurm", slurm.enter, { ...lab.env, PATH: "/usr/bin:/bin" }),
      nl: runAll("nl", [], { ...cluster.env, PATH: `${lab.path("bin")}:/usr/bin:/bin` }),
    };
  });
  afterAll(() => slurm?.stop());

  for (const [at, { title, difference, onlySlurm, onlyNl }] of COMPARED_SCRIPTS.entries()) {
    test(`${difference === "" ? "agree" : "differ as listed"}: ${title}`, async () => {
      const [bySlurm = [], byNl = []] = await Promise.all([printed.slurm[at], printed.nl[at]]);

      expect(bySlurm).not.toEqual([]);
      expect(bySlurm).not.toContain(TIMED_OUT);
      expect(bySlurm).toEqual(expect.arrayContaining([...onlySlurm]));
      expect(byNl).toEqual(expect.arrayContaining([...onlyNl]));
      expect(without(byNl, onlyNl)).toEqual(without(bySlurm, onlySlurm));
    });
  }
});

const TIMED_OUT = "the script timed out";

const without = (lines: readonly string[], removed: readonly string[]): readonly string[] =>
  lines.filter((line) => !removed.includes(line));

/** Starts each script when an earlier one has ended, and returns their lines. */
function runAll(
  side: Side,
  enter: readonly string[],
  env: Readonly<Record<string, string>>,
): readonly Promise<readonly string[]>[] {
  const runs: Promise<readonly string[]>[] = [];
  for (const [at, { code }] of COMPARED_SCRIPTS.entries()) {
    const directory = lab.path("runs", side, `${at}`);
    mkdirSync(directory, { recursive: true });
    const shell = ["env", "-C", directory, "timeout", `${SCRIPT_SECONDS_MAX}`, "bash", "-c", code];
    const run = async (): Promise<readonly string[]> => {
      await runs[at - AT_ONCE[side]];
      const child = Bun.spawn([...enter, ...shell], {
        env: { ...env, OBSERVE, SIDE: side, USER: "root", LANG: "C" },
        stderr: "ignore",
      });
      const lines = comparable(await child.stdout.text(), directory);
      return (await child.exited) === 124 ? [...lines, TIMED_OUT] : lines;
    };
    runs.push(run());
  }
  return runs;
}

/** Replaces the directory, the host name and the ids. Padding depends on the length of an id. */
function comparable(output: string, directory: string): readonly string[] {
  const host = new RegExp(`\\b${hostname().split(".")[0]}\\b`, "g");
  const lines = output.replaceAll(directory, "DIRECTORY").replace(host, "n1").match(/.+/g) ?? [];
  return lines.map((line) =>
    /\d{8}/.test(line) ? line.replace(/\d{8,}/g, "ID").replace(/ +/g, " ") : line,
  );
}
