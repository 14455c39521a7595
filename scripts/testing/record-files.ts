import { afterAll } from "bun:test";
import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import { cpuSecondsOf, REAPER_VARIABLE } from "./cpu-time.ts";

/** Preloaded under `reaper.ts`: appends each test file's times to NL_TEST_TIMES, as a line of JSON. */

export type FileTimes = {
  readonly path: string;
  readonly cpuSeconds: number;
  readonly elapsedSeconds: number;
};

let started: FileTimes | null = null;

// Bun has no hook between files, but it loads each only after the previous one has finished.
Bun.plugin({
  name: "times of files",
  setup: (build) =>
    void build.onResolve({ filter: /\.test\.tsx?$/ }, ({ path }) => {
      const name = relative(process.cwd(), path);
      if (name === started?.path) return;
      finish();
      started = now(name);
    }),
});
afterAll(finish);

function finish(): void {
  if (started === null) return;
  const { path, cpuSeconds, elapsedSeconds } = now(started.path);
  const times: FileTimes = {
    path,
    cpuSeconds: cpuSeconds - started.cpuSeconds,
    elapsedSeconds: elapsedSeconds - started.elapsedSeconds,
  };
  appendFileSync(process.env["NL_TEST_TIMES"] ?? "", `${JSON.stringify(times)}\n`);
  started = null;
}

function now(path: string): FileTimes {
  const { own, children } = cpuSecondsOf(process.pid);
  const detached = cpuSecondsOf(Number(process.env[REAPER_VARIABLE])).children;
  return { path, cpuSeconds: own + children + detached, elapsedSeconds: performance.now() / 1000 };
}
