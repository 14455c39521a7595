import { afterAll, describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { isMissing, toolPath } from "../support/requirements.ts";

/** The recipe of `nl help python`, with the real uv and a package index on loopback. */

const page = readFileSync(join(import.meta.dir, "../../cmd/help/python.md"), "utf8");
const [variables = "", recipe = ""] = [...page.matchAll(/^```\w+\n(.*?)^```$/gms)].map(
  ([, body = ""]) => body,
);
const WHEEL = "greeting-1.0-py3-none-any.whl";
const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
let downloads = 0;
const index = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch({ url }) {
    if (!url.endsWith(WHEEL)) {
      const headers = { "content-type": "text/html" };
      return new Response(`<a href="/${WHEEL}">${WHEEL}</a>`, { headers });
    }
    downloads += 1;
    return new Response(Bun.file(lab.path(WHEEL)));
  },
});
afterAll(() => Promise.all([index.stop(true), lab.close()]));

const FILES = {
  "wheel/greeting.py": 'TEXT = "hello"\n',
  "wheel/greeting-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: greeting\nVersion: 1.0\n",
  "wheel/greeting-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n",
  "wheel/greeting-1.0.dist-info/RECORD": "",
  "project/main.py": "import greeting; print(greeting.TEXT)\n",
  "project/uv.env": variables,
  "project/pyproject.toml": `[project]
name = "report"
version = "1"
requires-python = ">=3.9"
dependencies = ["greeting"]
[tool.uv]
python-downloads = "never"
index = [{ url = "${index.url}simple", default = true }]
`,
};

async function shell(script: string, env: Readonly<Record<string, string>> = cluster.env) {
  const PATH = `${lab.path("bin")}:${lab.path("tools")}:/usr/bin:/bin`;
  const options = { cwd: lab.path("project"), env: { ...env, PATH }, stderr: "pipe" } as const;
  const child = Bun.spawn(["bash", "-ec", script], options);
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { stdout, stderr, code: await child.exited };
}

/** Only the cluster's owner can mount a file that the node does not offer. */
const runJob = (env?: Readonly<Record<string, string>>) =>
  shell(
    recipe.replace("uv lock\n", "").replace('"$(command -v uv)":/opt/uv:ro', "tools:/opt:ro"),
    env,
  );

describe.skipIf(isMissing("uv", "python", "sandbox"))("a project with a lock file", () => {
  test("is downloaded once for each user, and its local environment gets a hint", async () => {
    for (const [name, text] of Object.entries(FILES)) await Bun.write(lab.path(name), text);
    mkdirSync(lab.path("tools"));
    copyFileSync(toolPath("uv"), lab.path("tools", "uv"));
    await installBinary(lab.path("bin", "nl"));
    const NL_VOLUME = `tools=${lab.path("tools")}`;
    const up = ["up", "--nodes", "1", "--driver", "process", "--allow", "host-network"];
    const started = await cluster.nl([...up, "--port-base", `${cluster.portBase}`], {
      env: { NL_VOLUME },
    });
    const prepared = await shell(`(cd ../wheel; python3 -m zipfile -c ../${WHEEL} *)
      uv lock; uv sync; nl certs issue --user bob --role submitter --out ../bob`);
    expect([started.code, prepared.code], started.stderr + prepared.stderr).toEqual([0, 0]);
    const [NL_CERT, NL_KEY] = [lab.path("bob/client.pem"), lab.path("bob/client-key.pem")];
    const hasDownloaded = async (env?: Readonly<Record<string, string>>): Promise<boolean> => {
      const before = downloads;
      const { stdout, stderr } = await runJob(env);
      expect(stdout, stderr).toBe("hello\n");
      expect(stderr).not.toContain("hint");
      return downloads > before;
    };

    const first = await hasDownloaded();
    writeFileSync(lab.path("project", "edited.py"), "");
    const second = await hasDownloaded();
    const other = await hasDownloaded({ ...cluster.env, NL_CERT, NL_KEY });
    const local = await shell("nl run --upload . -- .venv/bin/python main.py");

    expect({ first, second, other }).toEqual({ first: true, second: false, other: true });
    expect(local.code).toBe(125);
    expect(local.stderr).toContain("leaves out the ignored virtual environment .venv");
  });
});
