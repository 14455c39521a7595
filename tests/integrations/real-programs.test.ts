import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  realpathSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { ENVIRONMENTS, isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { REAL_PROGRAMS, type RealProgram } from "./real-programs.ts";
import { runProgram } from "./run-program.ts";

/** Installed programs give the same result directly, with `--here` and in a process sandbox. */

const LIMIT_MILLIS = 600_000;
setDefaultTimeout(LIMIT_MILLIS);

/** The distribution's programs come first. A sandbox has none from a home directory. */
const PATH = "/usr/bin:/usr/sbin:/bin:/sbin:/usr/local/bin:/usr/local/go/bin";
const ENV = { PATH, LC_ALL: "C.UTF-8", VENV: ENVIRONMENTS.python };
const FLAGS = [
  ...["--cpu", "1", "--memory", "1Gi"],
  ...Object.entries(ENV).flatMap(([name, value]) => ["-e", `${name}=${value}`]),
];

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

function project({ name, files = {}, script }: RealProgram, mode: string): string {
  const directory = lab.path(`${name.replace(/\W/g, "-")}-${mode}`);
  mkdirSync(directory);
  for (const [file, text] of Object.entries({ ...files, "task.sh": `set -e\n${script}\n` })) {
    writeFileSync(join(directory, file), text);
  }
  return directory;
}

async function runJob(cwd: string, flags: readonly string[]): Promise<string> {
  const words = ["run", ...FLAGS, ...flags, "--", "sh", "task.sh"];
  const { code, stdout, stderr } = await cluster.nl(words, { cwd, limitMillis: LIMIT_MILLIS });
  expect(code, `nl ${words.join(" ")}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}

/** The virtual environment, and each Python on the way of its links unless the sandbox has that. */
function pythonVolumes(): readonly string[] {
  const python = join(ENVIRONMENTS.python, "bin", "python");
  if (!existsSync(python)) return [];
  const programs = [...linkChain(python), realpathSync(python)];
  return [...new Set(programs.map((program) => dirname(dirname(program))))]
    .filter((path) => !/^\/usr(\/|$)/.test(path))
    .flatMap((path) => ["--volume", `${path}:${path}:ro`]);
}

/** A path and the targets of its links, as they are written. A directory in them can be a link too. */
function linkChain(path: string): readonly string[] {
  if (!lstatSync(path).isSymbolicLink()) return [path];
  return [path, ...linkChain(resolve(dirname(path), readlinkSync(path)))];
}

describe.skipIf(isMissing("sandbox"))("the same result as in the shell", () => {
  beforeAll(async () => {
    expect(await cluster.up("--nodes", "1", "--driver", "process")).toMatchObject({ code: 0 });
  });

  for (const program of REAL_PROGRAMS.filter(({ isCostly }) => !isCostly || runsTier("release"))) {
    test.skipIf(isMissing(...program.needs))(program.name, async () => {
      const volumes = program.script.includes("$VENV") ? pythonVolumes() : [];
      const env = { ...lab.env, ...ENV };

      const [direct, here, sandbox] = await Promise.all([
        runProgram(["sh", "task.sh"], { cwd: project(program, "direct"), env }),
        runJob(project(program, "here"), ["--here"]),
        runJob(project(program, "sandbox"), ["--upload", ".", ...volumes]),
      ]);

      expect(direct.stdout).toContain(program.prints);
      expect({ here, sandbox }).toEqual({ here: direct.stdout, sandbox: direct.stdout });
    });
  }
});
