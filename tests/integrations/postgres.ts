import { machine } from "node:os";
import { dirname, join } from "node:path";
import type { Lab } from "../cluster/harness/lab.ts";
import { until } from "../cluster/harness/until.ts";
import { ENVIRONMENTS, toolPath } from "../support/requirements.ts";
import { runProgram } from "./run-program.ts";

/** PostgreSQL does not run as root. In a user namespace, it has another id and can still read the tools. */
const NOT_AS_ROOT = process.getuid?.() === 0 ? ["unshare", "--map-user=65534"] : [];

/** A private PostgreSQL that listens only on a Unix socket. */
export async function startPostgres(lab: Lab) {
  const libraries = ["usr/lib", "lib"].map((one) =>
    join(ENVIRONMENTS.unpacked, one, `${machine()}-linux-gnu`),
  );
  /** With these variables, `psql` finds the server. */
  const env = {
    PATH: `${dirname(toolPath("postgres"))}:${lab.env["PATH"]}`,
    LD_LIBRARY_PATH: libraries.join(":"),
    PGHOST: lab.directory,
    PGUSER: "loader",
    PGDATABASE: "postgres",
  };
  const options = { cwd: lab.directory, env: { ...lab.env, ...env } };
  const data = ["-D", lab.path("postgres")];
  const initdb = ["initdb", ...data, "--username", env.PGUSER, "--auth", "trust", "--no-sync"];
  await runProgram([...NOT_AS_ROOT, ...initdb], options);
  const flags = ["-k", lab.directory, "--listen_addresses=", "--jit=off"];
  const server = Bun.spawn([...NOT_AS_ROOT, "postgres", ...data, ...flags], {
    ...options,
    stderr: Bun.file(lab.path("postgres.log")),
  });
  const query = async (sql: string): Promise<string> =>
    (await runProgram(["psql", "-XAtc", sql], options)).stdout.trim();
  await until("PostgreSQL accepts connections", () => query("SELECT 1"));
  /** A killed server would leave its shared memory behind. */
  const stop = async (): Promise<void> => {
    server.kill("SIGINT");
    await server.exited;
  };
  const reload = (): void => server.kill("SIGHUP");
  return { env, query, reload, [Symbol.asyncDispose]: stop };
}
