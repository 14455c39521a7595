import { afterAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { ENVIRONMENTS, isMissing, toolPath } from "../support/requirements.ts";
import { runProgram } from "./run-program.ts";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

test.skipIf(isMissing("openapi-python-client", "sandbox"))(
  "a Python client generated from the OpenAPI document submits, follows and fetches a job",
  async () => {
    await cluster.up("--nodes", "1", "--driver", "process");
    const { webAddress } = JSON.parse((await cluster.nl(["status", "-o", "json"])).stdout);
    const token = (await cluster.nl(["token", "create"])).stdout.trim();
    // The default hooks only format the code.
    writeFileSync(lab.path("generator.yaml"), "post_hooks: []\n");
    writeFileSync(lab.path("name.txt"), "ada\n");
    const options = { cwd: lab.directory, env: { ...lab.env, PYTHONPATH: lab.directory } };

    const generated = await runProgram(
      [
        toolPath("openapi-python-client"),
        "generate",
        `--url=${webAddress}/v1/openapi.json`,
        "--config=generator.yaml",
        "--meta=none",
        "--output-path=nl_client",
      ],
      options,
    );
    const python = join(ENVIRONMENTS.python, "bin/python");
    const script = join(import.meta.dir, "python-client.py");
    const { stdout } = await runProgram([python, script, webAddress, token], options);

    // A warning means that something was left out. Only alternative content types may be.
    const warnings = `${generated.stdout}${generated.stderr}`.matchAll(/^WARNING.*\n+(.*)/gm);
    const causes = [...warnings].map(([, cause = ""]) => cause);
    expect(causes.filter((cause) => !cause.startsWith("Unsupported content type"))).toEqual([]);
    expect(JSON.parse(stdout)).toEqual({
      repeated: [true, true],
      output: "hello\n",
      job: ["completed", 0, 100, 0],
      artifact: "ADA\n",
      missing: "not_found",
    });
  },
);
