import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin, CompileBuildOptions } from "bun";
import { sourceCommit } from "../cmd/cli/source-commit.ts";
import { LIMITS } from "../engine/model/limits.ts";
import { bundlePage } from "../engine/ui/web/bundle.ts";
import { nativeWidth } from "../tui/native-width.ts";
import { parseWords, reject } from "./command-line.ts";
import { fetchRuntime } from "./release/fetch-runtime.ts";

/**
 * Builds a self-contained binary at dist/nl, or at the given path. `--target` and `--runtime` build
 * for another platform, and `--linux` for a container on this machine, which may be a Mac.
 * `--limits JSON` replaces values of `LIMITS`, for a test cluster that runs only this binary.
 * Never `strip` a binary: its code is appended to the executable.
 */

const root = join(import.meta.dir, "..");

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

const fixedCommit: BunPlugin = {
  name: "fixed-commit",
  setup(build) {
    build.onLoad({ filter: /cmd\/cli\/source-commit\.ts$/ }, () => ({
      contents: `export const sourceCommit = () => ${JSON.stringify(sourceCommit())};`,
      loader: "js",
    }));
  },
};

/** Not a setting of the agent, because replicas with different limits would diverge. */
const otherLimits: BunPlugin = {
  name: "other-limits",
  setup(build) {
    if (values.limits === undefined) return;
    const limits: object = JSON.parse(values.limits);
    const unknown = Object.keys(limits).find((name) => !Object.hasOwn(LIMITS, name));
    if (unknown !== undefined) reject(`--limits: engine/model/limits.ts has no ${unknown}`);
    build.onLoad({ filter: /engine\/model\/limits\.ts$/ }, async ({ path }) => ({
      contents: `${await Bun.file(path).text()}Object.assign(LIMITS, ${values.limits});`,
      loader: "ts",
    }));
  },
};

const { values, positionals } = parseWords({
  options: {
    target: { type: "string" },
    runtime: { type: "string" },
    linux: { type: "boolean" },
    limits: { type: "string" },
  },
  allowPositionals: true,
});
if (values.linux) {
  values.target = `bun-linux-${process.arch}`;
  values.runtime = await fetchRuntime(`linux-${process.arch}`);
}
await build(positionals[0] ?? join(root, "dist", "nl"), {
  ...(values.target && { target: values.target as Bun.Build.CompileTarget }),
  ...(values.runtime && { executablePath: values.runtime }),
});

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
    // Otherwise a command loads about 150 chunks, most of them one small module.
    minChunkSize: 16 * 1024,
    define: {
      "process.env.NODE_ENV": '"production"',
      // Otherwise the paths of the build machine remain in dependencies, and builds differ.
      __dirname: '"/$bunfs/root"',
      __filename: '"/$bunfs/root/nl"',
    },
    compile: {
      outfile,
      autoloadDotenv: false,
      autoloadBunfig: false,
      // From `record-bytecode-order.ts`.
      bytecodeOrder: join(root, "scripts/bytecode.order"),
      ...runtime,
    },
    plugins: [withoutDevtools, nativeWidth, lightGrpc, pageIsMade, fixedCommit, otherLimits],
  });
  for (const log of result.logs) console.error(log);
  if (!result.success) process.exit(1);
  console.log(`${outfile} (${(Bun.file(outfile).size / 1024 / 1024).toFixed(0)} MiB)`);
}
