import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * What a test file needs, derived from everything that it imports.
 * - `cluster`: it can start whole nodes.
 * - `timed`: it can use real timers, sockets or processes, so a long pause may fail it.
 * - `pure`: it only computes and uses files, so its result does not depend on its speed.
 */
export type TestKind = "cluster" | "timed" | "pure";

type Module = { readonly isTimed: boolean; readonly imports: readonly Bun.Import[] };

const STARTS_NODES = [
  "engine/node/server.ts",
  "engine/node/worker.ts",
  "tests/cluster/harness/lab.ts",
];
const TIMED_PACKAGE = /^(node:(child_process|https?|http2|timers|tls|worker_threads)|@grpc\/)/;
const TIMED_CODE = [
  /(?<![.#\w])fetch\(|\b(setTimeout|setInterval|createServer|createConnection|AbortSignal\.timeout)\(/,
  /\bBun\.(sleep|spawn|serve|listen|connect|nanoseconds|\$)|\bnew Worker\(/,
  /\b(performance\.now|Date\.now|process\.hrtime)\b/,
];
/** A test or hook with a timeout of its own, which the runner cannot raise. */
const OWN_TIMEOUT =
  /^ *\},\s+(?!CPU_BOUND_MILLIS)\w+,?\s*\);$|setDefaultTimeout\((?!CPU_BOUND_MILLIS)/m;

/** Returns the function that classifies a file, given its path below `root`. */
export function createClassifier(root: string): (path: string) => TestKind {
  const modules = new Map<string, Module>();
  const load = (path: string): Module => {
    const module = modules.get(path) ?? readModule(root, path);
    modules.set(path, module);
    return module;
  };
  const reachable = (start: string, follows: (one: Bun.Import) => boolean): readonly string[] => {
    const paths = new Set([start]);
    for (const path of paths) {
      for (const one of load(path).imports) if (follows(one)) paths.add(one.path);
    }
    return [...paths];
  };
  return (path) => {
    // The CLI loads the node only for `nl agent`, which a test runs as a process, from a lab.
    const loaded = reachable(path, ({ kind }) => kind !== "dynamic-import");
    if (loaded.some((one) => STARTS_NODES.includes(one))) return "cluster";
    return reachable(path, () => true).some((one) => load(one).isTimed) ? "timed" : "pure";
  };
}

function readModule(root: string, path: string): Module {
  // Generated messages import gRPC only to declare clients, which need its credentials to connect.
  if (path.startsWith("proto/gen/")) return { isTimed: false, imports: [] };
  const source = readFileSync(join(root, path), "utf8");
  const loader = path.endsWith(".tsx") ? "tsx" : "ts";
  const imports = new Bun.Transpiler({ loader }).scanImports(source);
  return {
    isTimed:
      imports.some((one) => TIMED_PACKAGE.test(one.path)) ||
      TIMED_CODE.some((pattern) => pattern.test(source)) ||
      (path.includes(".test.") && OWN_TIMEOUT.test(source)),
    imports: imports
      .filter((one) => /^\..*\.tsx?$/.test(one.path))
      .map((one) => ({ ...one, path: join(dirname(path), one.path) })),
  };
}
