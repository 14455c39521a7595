import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin, CompileBuildOptions } from "bun";
import { bundlePage } from "../engine/ui/web/bundle.ts";
import { nativeWidth } from "../tui/native-width.ts";
import { parseWords, reject } from "./command-line.ts";

/**
 * Builds a self-contained binary at dist/nl, or at the given path. `--all` builds dist/release: a
 * binary for each platform, the install script and the checksums. Never `strip` a binary: its code
 * is appended to the executable.
 */

const root = join(import.meta.dir, "..");

/** Named as in `scripts/install.sh`. The macOS binaries are clients only. */
const PLATFORMS = [
  "linux-x64",
  "linux-x64-musl",
  "linux-arm64",
  "linux-arm64-musl",
  "darwin-x64",
  "darwin-arm64",
] as const;

/** Stubs Ink's import of the React developer tools, which are not part of a release. */
const withoutDevtools: BunPlugin = {
  name: "without-devtools",
  setup(build) {
    build.onResolve({ filter: /^react-devtools-core$/ }, () => ({
      path: "devtools",
      namespace: "absent",
    }));
    build.onLoad({ filter: /.*/, namespace: "absent" }, () => ({
      contents: "export default { initialize() {}, connectToDevTools() {} };",
      loader: "js",
    }));
  },
};

/**
 * Removes startup work of grpc-js that nl rarely or never needs, and that delays every command:
 * - It adds milliseconds in local time. The first use of local time loads the time zone data, which
 *   takes longer than nl's own startup; UTC gives the same result.
 * - It loads the proxy and compression modules before they are needed.
 */
const lightGrpc: BunPlugin = {
  name: "light-grpc",
  setup(build) {
    build.onLoad({ filter: /@grpc\/grpc-js\/build\/src\/[\w-]+\.js$/ }, async ({ path }) => {
      const source = await Bun.file(path).text();
      const contents = source
        .replaceAll(".setMilliseconds(", ".setUTCMilliseconds(")
        .replace(/^const (http|zlib) = require\("\1"\);$/m, "")
        .replace(/(?<= )(http|zlib)\.(?=\w+\()/g, 'require("$1").');
      return { contents, loader: "js" };
    });
  },
};

/** Bundled before the binary: nested builds share threads and can deadlock. */
const made = [...(await bundlePage())].map(([path, { type, body }]) => {
  return [path, type, Buffer.from(body).toString("base64")];
});

/** Embeds the bundled dashboard, because the binary has no sources to build it from. */
const pageIsMade: BunPlugin = {
  name: "page-is-made",
  setup(build) {
    build.onLoad({ filter: /engine\/ui\/web\/bundle\.ts$/ }, () => {
      const contents =
        `const made = ${JSON.stringify(made)};\n` +
        "export const bundlePage = async () => new Map(made.map(([path, type, body]) => " +
        '[path, { type, body: new Uint8Array(Buffer.from(body, "base64")) }]));';
      return { contents, loader: "js" };
    });
  },
};

const { values, positionals } = parseWords({
  options: { all: { type: "boolean" } },
  allowPositionals: true,
});
if (values.all !== true) await build(positionals[0] ?? join(root, "dist", "nl"), {});
else if (positionals.length > 0) reject("--all takes no file argument: it writes to dist/release");
else await buildAll(join(root, "dist", "release"));

async function buildAll(directory: string): Promise<void> {
  rmSync(directory, { recursive: true, force: true });
  const files = PLATFORMS.map((platform) => `nl-${platform}`);
  for (const platform of PLATFORMS) {
    const target = `bun-${platform}` as const;
    await build(join(directory, `nl-${platform}`), {
      target,
      executablePath: runtimeFor(platform),
    });
  }
  copyFileSync(join(root, "scripts", "install.sh"), join(directory, "install.sh"));
  const sums = files.map(async (file) => `${await sha256(join(directory, file))}  ${file}\n`);
  await Bun.write(join(directory, "SHA256SUMS"), (await Promise.all(sums)).join(""));
}

/** The Bun runtime for this platform's binary, downloaded once and verified. */
function runtimeFor(platform: (typeof PLATFORMS)[number]): string {
  const name = platform.replace("arm64", "aarch64");
  const file = join(root, ".bun", Bun.version, `bun-${name}`);
  if (existsSync(file)) return file;
  const fetch = [join(import.meta.dir, "fetch-bun"), name, file];
  const { exitCode } = Bun.spawnSync(fetch, { stdout: "inherit", stderr: "inherit" });
  if (exitCode !== 0) process.exit(exitCode);
  return file;
}

async function sha256(file: string): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  for await (const part of Bun.file(file).stream()) hasher.update(part);
  return hasher.digest("hex");
}

type Runtime = Pick<CompileBuildOptions, "target" | "executablePath">;

/** An empty `runtime` builds for this machine, with the running Bun. */
async function build(outfile: string, runtime: Runtime): Promise<void> {
  mkdirSync(join(outfile, ".."), { recursive: true });
  const result = await Bun.build({
    // The worker is an entry point of its own: it is loaded by name, in a thread.
    entrypoints: [join(root, "cmd/nl.ts"), join(root, "engine/storage/log-worker.ts")],
    root,
    target: "bun",
    format: "esm",
    // Not identifiers: Bun 1.4.5 then names its CommonJS helper like the parameter of the arrow that
    // calls it, and `await import("dockerode")` fails with "m is not a function".
    minify: { whitespace: true, syntax: true, identifiers: false },
    bytecode: true,
    splitting: true,
    define: { "process.env.NODE_ENV": '"production"' },
    compile: { outfile, autoloadDotenv: false, autoloadBunfig: false, ...runtime },
    plugins: [withoutDevtools, nativeWidth, lightGrpc, pageIsMade],
  });
  for (const log of result.logs) console.error(log);
  if (!result.success) process.exit(1);
  console.log(`${outfile} (${(Bun.file(outfile).size / 1024 / 1024).toFixed(0)} MiB)`);
}
