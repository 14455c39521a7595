import { join } from "node:path";
import { $ } from "bun";

/** The contracts of reused containers, for an account or a guest that cannot read this repository. */

const TESTS = ["reused-containers", "reused-host", "sandbox-boundary", "task-driver"];

/** Writes them to `directory`, with the test image. */
export async function bundleReuseTests(directory: string): Promise<void> {
  for (const name of [...TESTS.map((one) => `${one}.test.ts`), "task-host-process.ts"]) {
    const entrypoints = [join(import.meta.dir, name)];
    const { outputs } = await Bun.build({ entrypoints, target: "bun", external: ["cpu-features"] });
    await Bun.write(join(directory, name), outputs[0] ?? "");
  }
  const container = (await $`docker create alpine:latest true`.text()).trim();
  await $`docker export -o ${directory}/image.tar ${container}; docker rm ${container}`.quiet();
  await $`chmod -R a+rX ${directory}`;
}

/** A shell script that runs the tests with these titles, in that directory. */
export const reuseTestScript = (titles: string): string => `
docker import --change 'ENV PATH=/bin' image.tar alpine:latest
NL_TEST_TIER=ci NL_TEST_MISSING=unshare,bubblewrap,landlock bun test --timeout=300000 -t '${titles}' 2>&1
echo "tests: exit $?"`;
