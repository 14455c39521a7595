import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { parse } from "yaml";
import { VERSION } from "../../cmd/cli/version.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Tests the release artifacts outside the repository, with an empty home directory. */

const root = join(import.meta.dir, "..", "..");
const lab = new Lab();
const release = lab.path("release");
const binary = lab.path("nl-linux-x64");
const installed = lab.path("bin", "nl");
const cluster = await LocalCluster.allocate(lab, "dev", [installed]);
const IMAGE = `nl-test-${process.pid}`;
const BASE = `${IMAGE}-base`;

/** The working tree as a commit, so that uncommitted changes are tested too. */
const identity = ["-c", "user.name=nl", "-c", "user.email=nl@example.invalid"];
const git = (...words: readonly string[]) => $`git -C ${root} ${identity} ${words}`.text();
const commit = ((await git("stash", "create")) || (await git("rev-parse", "HEAD"))).trim();

const buildRelease = (out: string): Promise<string> =>
  run(
    process.execPath,
    "scripts/release.ts",
    "--platform=linux-x64",
    `--commit=${commit}`,
    `--out=${out}`,
  );

beforeAll(async () => {
  await buildRelease(release);
  await $`gzip -dc ${release}/nl-linux-x64.gz > ${binary} && chmod 755 ${binary}`;
});
afterAll(async () => {
  if (!isMissing("docker")) await attempt("docker", "rm", "-f", IMAGE);
  if (!isMissing("docker")) await attempt("docker", "rmi", IMAGE, BASE);
  await lab.close();
});

describe("a release", () => {
  test("has a checksum for every file, and no path of the build machine", () => {
    const sums = readFileSync(join(release, "SHA256SUMS"), "utf8");
    expect([...(sums.match(/\S+$/gm) ?? [])]).toEqual([
      ...["LICENSE", "THIRD-PARTY-LICENSES.txt", "install.sh"],
      ...[`nl-${VERSION}.tgz`, "nl-linux-x64.gz", `nl_${VERSION}_amd64.deb`],
    ]);
    expect(readFileSync(binary).includes(join(root, "node_modules"))).toBe(false);
  });

  if (runsTier("release")) {
    test("has the same checksums when it is built again", async () => {
      await buildRelease(lab.path("again"));

      const sums = (directory: string) => readFileSync(join(directory, "SHA256SUMS"), "utf8");
      expect(sums(lab.path("again"))).toBe(sums(release));
    });
  }

  test("has the licences of the runtime, and of direct and indirect dependencies", () => {
    const text = readFileSync(join(release, "THIRD-PARTY-LICENSES.txt"), "utf8");

    expect(text).toContain("JavaScriptCore");
    expect(text).toMatch(/^@grpc\/grpc-js \S+ \(Apache-2.0\)\n=+\nApache License/m);
    expect(text).toMatch(/^docker-modem /m);
  });
});

describe.skipIf(process.arch !== "x64")("the binary", () => {
  test("is not installed when it is damaged", async () => {
    const damaged = lab.path("damaged");
    mkdirSync(damaged);
    copyFileSync(join(release, "SHA256SUMS"), join(damaged, "SHA256SUMS"));
    await Bun.write(join(damaged, "nl-linux-x64.gz"), "half of it");

    const { code, stderr } = await install(damaged, lab.path("bin"));

    expect([code, stderr]).toEqual([1, expect.stringContaining("is damaged")]);
    expect(await Bun.file(installed).exists()).toBe(false);
  });

  test("is also installed from the uncompressed files of an earlier release", async () => {
    await $`sha256sum nl-linux-x64 > SHA256SUMS`.cwd(lab.directory);

    const { code, stdout } = await install(lab.directory, lab.path("earlier"));

    expect([code, stdout]).toEqual([0, expect.stringContaining("installed in")]);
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
    expect(done.stdout).toStartWith(`nl ${VERSION} (commit ${commit.slice(0, 12)}) installed`);
    expect([secretive.code, secretive.stdout]).toEqual([127, "hunter2\n"]);
    expect(JSON.parse(doctor.stdout)).toMatchObject({ canRunJobs: true });
    const text = readFileSync(report, "utf8");
    expect(text).toContain('"serving"');
    expect(text).not.toMatch(/hunter2|PRIVATE KEY/);
  });
});

test("the npm package has everything needed to run a job", async () => {
  const packed = join(release, `nl-${VERSION}.tgz`);
  // The layout of a package manager: dependencies next to the package, and no repository files.
  const modules = lab.path("node_modules");
  mkdirSync(join(modules, "nl"), { recursive: true });
  await run("tar", "-xzf", packed, "-C", join(modules, "nl"), "--strip-components=1");
  symlinkSync(join(root, "node_modules"), join(modules, "nl", "node_modules"));
  const program = [join(modules, "nl", "scripts", "nl")];
  const other = await LocalCluster.allocate(lab, "from-npm", program);
  const PATH = `${join(process.execPath, "..")}:${process.env["PATH"]}`;

  const up = ["up", "--nodes", "1", "--driver", "process", "--port-base", String(other.portBase)];
  const job = await other.nl([...up, "--", "echo", "hello"], { env: { PATH } });
  await other.nl(["down", "--now"], { env: { PATH } });
  const version = await other.nl(["version", "-o", "json"], { env: { PATH } });

  expect(JSON.parse(version.stdout)).toMatchObject({ version: VERSION, commit });
  expect([job.code, job.stdout]).toEqual([0, "hello\n"]);
});

test.skipIf(isMissing("root") || Bun.which("dpkg-deb") === null)(
  "the Debian package is installed, runs a job, and is purged without a trace",
  async () => {
    const file = join(release, `nl_${VERSION}_amd64.deb`);
    const port = String((await LocalCluster.allocate(lab, "from-deb", [binary])).portBase);
    mkdirSync(lab.path("machine"));

    const script = join(root, "scripts/debian/try-package.sh");
    const output = await run("unshare", "--mount", "sh", script, lab.path("machine"), file, port);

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
