import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { installBinary } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** Tests the release artifacts outside the repository, with an empty home directory. */

const root = join(import.meta.dir, "..", "..");
const lab = new Lab();
const release = lab.path("release");
const binary = join(release, "nl-linux-x64");
const installed = lab.path("bin", "nl");
const cluster = await LocalCluster.allocate(lab, "dev", [installed]);
const IMAGE = `nl-test-${process.pid}`;
const BASE = `${IMAGE}-base`;

beforeAll(async () => {
  await installBinary(binary);
  const [sum] = (await run("sha256sum", binary)).split(" ");
  await Bun.write(join(release, "SHA256SUMS"), `${sum}  nl-linux-x64\n`);
}, 120_000);
afterAll(async () => {
  if (!isMissing("docker")) await attempt("docker", "rm", "-f", IMAGE);
  if (!isMissing("docker")) await attempt("docker", "rmi", IMAGE, BASE);
  await lab.close();
});

describe.skipIf(process.arch !== "x64")("the binary", () => {
  test("is not installed when it is damaged", async () => {
    const damaged = lab.path("damaged");
    mkdirSync(damaged);
    copyFileSync(join(release, "SHA256SUMS"), join(damaged, "SHA256SUMS"));
    await Bun.write(join(damaged, "nl-linux-x64"), "half of it");

    const { code, stderr } = await install(damaged, lab.path("bin"));

    expect([code, stderr]).toEqual([1, expect.stringContaining("is damaged")]);
    expect(await Bun.file(installed).exists()).toBe(false);
  });

  test("runs a job from its install location, and its support bundle has no secret", async () => {
    const done = await install(release, lab.path("bin"));
    const up = ["up", "--nodes", "1", "--port-base", String(cluster.portBase)];
    const job = await cluster.nl([...up, "--", "echo", "hello"]);
    const planted = ["run", "-e", "WORD=hunter2", "--", "sh", "-c", 'echo "$WORD"; hunter2'];
    const secretive = await cluster.nl(planted);
    const report = lab.path("report.txt");
    const doctor = await cluster.nl(["doctor", "--bundle", report, "-o", "json"]);
    await cluster.nl(["down", "--now"]);

    expect([done.code, job.code, job.stdout]).toEqual([0, 0, "hello\n"]);
    expect([secretive.code, secretive.stdout]).toEqual([127, "hunter2\n"]);
    expect(JSON.parse(doctor.stdout)).toMatchObject({ canRunJobs: true });
    const text = readFileSync(report, "utf8");
    expect(text).toContain('"serving"');
    expect(text).not.toMatch(/hunter2|PRIVATE KEY/);
  });
});

test("the npm package has everything needed to run a job", async () => {
  const packed = (await run("npm", "pack", "--silent", "--pack-destination", lab.directory)).trim();
  // The layout of a package manager: dependencies next to the package, and no repository files.
  const modules = lab.path("node_modules");
  mkdirSync(join(modules, "nl"), { recursive: true });
  await run("tar", "-xzf", lab.path(packed), "-C", join(modules, "nl"), "--strip-components=1");
  symlinkSync(join(root, "node_modules"), join(modules, "nl", "node_modules"));
  const program = [join(modules, "nl", "scripts", "nl")];
  const other = await LocalCluster.allocate(lab, "from-npm", program);
  const PATH = `${join(process.execPath, "..")}:${process.env["PATH"]}`;

  const up = ["up", "--nodes", "1", "--driver", "process", "--port-base", String(other.portBase)];
  const job = await other.nl([...up, "--", "echo", "hello"], { env: { PATH } });
  await other.nl(["down", "--now"], { env: { PATH } });

  expect([job.code, job.stdout]).toEqual([0, "hello\n"]);
});

test.skipIf(isMissing("root") || Bun.which("dpkg-deb") === null)(
  "the Debian package is installed, removed and purged without a trace",
  async () => {
    const file = lab.path("nl.deb");
    mkdirSync(lab.path("machine"));

    await run(join(root, "scripts/debian/build"), binary, "amd64", file);
    const script = join(root, "scripts/debian/try-package.sh");
    const output = await run("unshare", "--mount", "sh", script, lab.path("machine"), file);

    expect(output).toEndWith("clean\n");
  },
);

test.skipIf(isMissing("docker"))("the container image is healthy, and not root", async () => {
  const context = lab.path("image");
  mkdirSync(join(context, "dist"), { recursive: true });
  copyFileSync(join(root, "Dockerfile"), join(context, "Dockerfile"));
  copyFileSync(binary, join(context, "dist", "nl"));
  await run(process.execPath, join(root, "scripts/base-image.ts"), BASE);

  await run("docker", "build", "-q", "--build-arg", `BASE=${BASE}`, "-t", IMAGE, context);
  await run(
    "docker",
    "run",
    "-d",
    "--name",
    IMAGE,
    "--network=none",
    "--health-interval=1s",
    IMAGE,
  );

  const health = ["docker", "inspect", "-f", "{{.State.Health.Status}}", IMAGE] as const;
  await until("it is healthy", async () => (await run(...health)) === "healthy\n", 60_000);
  expect(await run("docker", "exec", IMAGE, "id", "-u")).toBe("7171\n");
});

test("compose.yaml builds every service from the Dockerfile, and pulls no image by name", () => {
  const text = readFileSync(join(root, "compose.yaml"), "utf8");
  const compose = parse(text, { merge: true }) as {
    services: Record<string, { build?: string; image?: string }>;
  };

  const sources = Object.values(compose.services).map(({ build, image }) => ({ build, image }));

  expect(sources).toEqual(Array(4).fill({ build: ".", image: undefined }));
});

const install = (from: string, to: string) =>
  attempt("sh", join(root, "scripts/install.sh"), from, to);

async function attempt(...argv: readonly string[]) {
  const env = { ...process.env, ...lab.env, DOCKER_BUILDKIT: "0" };
  const child = Bun.spawn([...argv], { cwd: root, env, stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { code: await child.exited, stdout, stderr };
}

async function run(...argv: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await attempt(...argv);
  if (code !== 0) throw new Error(`${argv.join(" ")} ended with ${code}: ${stdout}${stderr}`);
  return stdout;
}
