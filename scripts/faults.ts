import { Lab } from "../tests/cluster/harness/lab.ts";
import { LAST_RELEASE, oldBuild } from "../tests/cluster/harness/old-build.ts";
import { installBinary } from "../tests/cluster/harness/program.ts";
import { FAULT_SECONDS, launch } from "../tests/faults/launch.ts";
import { parseCount, parseWords, reject } from "./command-line.ts";

/** Runs seeds of random faults against the real binary (tests/faults/README.md). */

const { values } = parseWords({
  options: {
    seed: { type: "string", default: `${Math.floor(Math.random() * 1_000_000)}` },
    count: { type: "string", default: "1" },
    step: { type: "string", default: "1" },
    seconds: { type: "string", default: `${FAULT_SECONDS}` },
    old: { type: "string" },
  },
});
const first = parseCount("seed", values.seed, 0);
const count = parseCount("count", values.count);
const step = parseCount("step", values.step);
const seconds = parseCount("seconds", values.seconds, FAULT_SECONDS);
if (process.getuid?.() !== 0) reject("network namespaces and mounts need root");

const lab = new Lab();
const program = lab.path("nl");
await installBinary(program);
const [oldProgram = ""] =
  values.old === undefined ? await oldBuild(lab, LAST_RELEASE) : [values.old];

let failed = 0;
for (let seed = first; seed < first + count * step; seed += step) {
  console.log(`seed ${seed}`);
  const started = performance.now();
  const run = { kind: "faults", seed, seconds, program, oldProgram } as const;
  const hasPassed = await launch(run, (text) => process.stdout.write(text));
  const took = Math.round((performance.now() - started) / 1_000);
  console.log(`${hasPassed ? "✓" : "✗"} seed ${seed} in ${took} s`);
  if (!hasPassed) failed += 1;
}
await lab.close();
console.log(`${count - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
