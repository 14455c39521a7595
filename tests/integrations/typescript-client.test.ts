import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { runProgram } from "./run-program.ts";

const root = join(import.meta.dir, "../..");
const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

const project = lab.path("project");
const installed = join(project, "node_modules/nl");
const run = (...command: readonly string[]) => runProgram(command, { cwd: project, env: lab.env });

describe.skipIf(isMissing("node", "sandbox"))("the packed package", () => {
  // Without its dependencies, so the client cannot load any of the server's code.
  beforeAll(async () => {
    mkdirSync(installed, { recursive: true });
    writeFileSync(join(project, "package.json"), "{}\n");
    const pack = [process.execPath, "pm", "pack", "--quiet", "--filename", lab.path("nl.tgz")];
    await runProgram(pack, { cwd: root, env: lab.env });
    await run("tar", "-xzf", lab.path("nl.tgz"), "--strip-components=1", "-C", installed);
  });

  test("has a typed client that works under Node and Bun, also when a server is killed", async () => {
    const [{ env, httpPort }] = await Promise.all([startCluster(), compileProgram()]);

    const programs = [[toolPath("node")], [process.execPath, "--no-install"]].map((runtime) =>
      Bun.spawn([...runtime, "program.mjs", httpPort], {
        cwd: project,
        env,
        stdin: "pipe",
        stderr: "pipe",
      }),
    );
    await Promise.all(programs.map(({ stdout }) => stdout.getReader().read()));
    await cluster.kill("n1");
    for (const { stdin } of programs) await stdin.end();

    expect(await Promise.all(programs.map(({ stderr }) => stderr.text()))).toEqual(["", ""]);
    expect(await Promise.all(programs.map(({ exited }) => exited))).toEqual([0, 0]);
  });

  test("keeps engine/client importable, with and without a file extension", async () => {
    symlinkSync(join(root, "node_modules"), join(installed, "node_modules"));
    const script = `
      import { connect } from "nl/engine/client/grpc-client.ts";
      import { connect as same } from "nl/engine/client/grpc-client";
      console.log(typeof connect, connect === same);`;

    const { stdout } = await run(process.execPath, "--no-install", "-e", script);

    expect(stdout).toBe("function true\n");
  });
});

async function compileProgram(): Promise<void> {
  copyFileSync(join(import.meta.dir, "typescript-client.mts"), join(project, "program.mts"));
  const compilerOptions = {
    strict: true,
    module: "nodenext",
    target: "es2022",
    lib: ["es2022"],
    types: ["node"],
    typeRoots: [join(root, "node_modules/@types")],
    skipDefaultLibCheck: true,
  };
  const config = JSON.stringify({ compilerOptions, files: ["program.mts"] });
  writeFileSync(join(project, "tsconfig.json"), config);
  await run(process.execPath, "--bun", join(root, "node_modules/.bin/tsc"));
}

async function startCluster() {
  await cluster.up("--driver", "process");
  const listed = await cluster.nl(["node", "ls", "-o", "json"]);
  const nodes: readonly { httpAddress: string; labels: Record<string, string> }[] = JSON.parse(
    listed.stdout,
  );
  const env = {
    ...lab.env,
    NL_URL: nodes.map(({ httpAddress }) => `https://${httpAddress}`).join(),
    NL_TOKEN: (await cluster.nl(["token", "create"])).stdout,
    NL_CA: join(cluster.clientDirectory, "ca.pem"),
  };
  return { env, httpPort: new URL(nodes.at(-1)?.labels["nl.web"] ?? "").port };
}
