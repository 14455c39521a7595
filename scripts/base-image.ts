import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/**
 * Builds a replacement for the Debian base of nl's image, for machines that cannot pull. It is
 * `FROM scratch` with this machine's busybox and shell. The default name is `nl-base`.
 */
const [IMAGE = "nl-base"] = process.argv.slice(2);
const PROGRAMS = ["sh", "env", "cat"];

const context = mkdtempSync(join(tmpdir(), "nl-base-"));
try {
  const root = join(context, "root");
  for (const directory of ["etc", "tmp"]) mkdirSync(join(root, directory), { recursive: true });
  for (const directory of ["bin", "sbin", "lib", "lib64"]) {
    mkdirSync(join(root, "usr", directory), { recursive: true });
    symlinkSync(`usr/${directory}`, join(root, directory));
  }
  const programs = PROGRAMS.map((name) => Bun.which(name)).filter((path) => path !== null);
  const libraries = new Set([process.execPath, ...programs].flatMap(librariesOf));
  for (const path of [...programs, ...libraries]) copyInto(root, path);
  copyInto(root, "/bin/busybox");
  for (const applet of run(["/bin/busybox", "--list"]).trim().split("\n")) {
    const path = join(root, "usr/bin", applet);
    if (!existsSync(path)) symlinkSync("busybox", path);
  }
  writeFileSync(
    join(root, "etc/passwd"),
    "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
  );
  writeFileSync(join(context, "Dockerfile"), "FROM scratch\nCOPY root /\nRUN chmod 1777 /tmp\n");
  run(["docker", "build", "--quiet", "--tag", IMAGE, context]);
  console.log(`built ${IMAGE}`);
} finally {
  rmSync(context, { recursive: true, force: true });
}

/** The shared libraries of a program, including the dynamic loader. */
function librariesOf(program: string): readonly string[] {
  return [...run(["ldd", program]).matchAll(/(?:=> )?(\/\S+) \(0x/g)].map(([, path = ""]) => path);
}

function copyInto(root: string, path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  copyFileSync(path, join(root, path));
}

function run(argv: readonly string[]): string {
  // The legacy builder needs no CLI plugin.
  const env = { ...process.env, DOCKER_BUILDKIT: "0" };
  const { stdout, stderr, exitCode } = Bun.spawnSync([...argv], { env });
  if (exitCode !== 0) throw new Error(`${argv.join(" ")} failed: ${stderr}`);
  return stdout.toString();
}
