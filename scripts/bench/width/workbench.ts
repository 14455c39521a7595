import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { childrenCpuMillis } from "../lab/cpu-meter.ts";
import { processCpuMillis } from "../lab/cpu-time.ts";
import type { Lab } from "../lab/lab.ts";
import type { Build } from "../lab/timed-row.ts";
import { treeCpuMillis, type UpCluster, up } from "../lab/up-cluster.ts";
import { leadFromFirstNode } from "../release.ts";

/** `client` is the path of the build's TypeScript client. */
export type WideBuild = Build & { readonly client: string };

/** CPU milliseconds. `nodes` includes the tasks. */
export type Cost = { readonly client: number; readonly nodes: number };

const SCRIPT_MILLIS_MAX = 120_000;
const IDLE_POLL_MILLIS = 50;
const IDLE_POLLS_MAX = 60;
/** Of all processes in one poll: a sixth of a core. */
const IDLE_CPU_MILLIS = 8;

const STORE = `import { Database } from "bun:sqlite";
const db = new Database("records.sqlite");
db.run("CREATE TABLE IF NOT EXISTS records (id INTEGER PRIMARY KEY, value TEXT)");
const insert = db.prepare("INSERT OR REPLACE INTO records VALUES (?, hex(randomblob(100)))");
const put = db.transaction(() => { for (let id = 0; id < process.env.N; id++) insert.run(id); });
if (process.argv[2] === "put") put();
else console.log(JSON.stringify(db.query("SELECT * FROM records").all()));`;

const FUNCTIONS = `set -e
nl() { "$NL" "$@"; }
rest() { path=$1; shift; curl -sSf -H "Authorization: Bearer $NL_TOKEN" "$@" "$NL_URL/v1/$path"; }
ts() { "$BUN" -e "import { connect } from '$CLIENT'; const nl = connect(); $1"; }
empty() { "$BUN" ../empty.js; }
sandbox() { unshare --map-root-user --mount --pid --ipc --uts --net --fork --mount-proc "$@"; }
put() { "$BUN" ../store.js put; }
get() { "$BUN" ../store.js get; }
lines() { test "$(wc -l <"$1")" = "$N"; }`;

/** One build's cluster, and the directory in which the scripts of `features.ts` run against it. */
export class Workbench {
  readonly #cluster: UpCluster;
  readonly #directory: string;
  readonly #env: Record<string, string>;

  private constructor(cluster: UpCluster, home: string, build: WideBuild) {
    this.#cluster = cluster;
    this.#directory = join(home, "work");
    this.#env = {
      PATH: process.env["PATH"] ?? "",
      HOME: home,
      NL_DATA_DIR: cluster.root,
      NL: build.binary,
      BUN: process.execPath,
      CLIENT: build.client,
    };
  }

  static async start(lab: Lab, build: WideBuild): Promise<Workbench> {
    const cluster = await up(lab, { ...build, driver: "process" });
    await leadFromFirstNode(cluster);
    const home = join(lab.directory, `${build.name}-home`);
    mkdirSync(home);
    writeFileSync(join(home, "empty.js"), "");
    writeFileSync(join(home, "store.js"), STORE);
    const bench = new Workbench(cluster, home, build);
    bench.reset(1);
    const printed = async (...words: string[]): Promise<string> => {
      await bench.shell(`nl ${words.join(" ")} >out`);
      return readFileSync(join(bench.#directory, "out"), "utf8").trim();
    };
    // The leader, which also has the rows' data. Another node would relay the calls of one build only.
    const first = await printed("status", "--addr", cluster.addresses[0] ?? "", "-o", "json");
    bench.#env["NL_URL"] = JSON.parse(first).webAddress;
    bench.#env["NL_TOKEN"] = await printed("token", "create");
    return bench;
  }

  /** Empties the directory, and sets `$N`. */
  reset(size: number): void {
    rmSync(this.#directory, { recursive: true, force: true });
    mkdirSync(this.#directory);
    this.#env["N"] = `${size}`;
  }

  /** Returns the CPU milliseconds of the script's own processes. */
  async shell(script: string): Promise<number> {
    const child = Bun.spawn(["sh", "-c", `${FUNCTIONS}\n${script}`], {
      cwd: this.#directory,
      env: this.#env,
      stdio: ["ignore", "ignore", "pipe"],
      timeout: SCRIPT_MILLIS_MAX,
    });
    const [exitCode, errors] = await Promise.all([child.exited, child.stderr.text()]);
    if (exitCode !== 0) throw new Error(`${script}\nfailed with ${this.#env["NL"]}:\n${errors}`);
    return Number(child.resourceUsage()?.cpuTime.total) / 1000;
  }

  /** Includes what the nodes do after the script has ended, such as copying its output. */
  async measure(script: string): Promise<Cost> {
    const before = await this.#idleMillis();
    const client = await this.shell(script);
    return { client, nodes: (await this.#idleMillis()) - before };
  }

  /** The CPU time of the cluster so far, once it has stopped rising. */
  async #idleMillis(): Promise<number> {
    let used = treeCpuMillis(this.#cluster);
    for (let poll = 0; poll < IDLE_POLLS_MAX; poll++) {
      await Bun.sleep(IDLE_POLL_MILLIS);
      const before = used;
      used = treeCpuMillis(this.#cluster);
      if (used - before <= IDLE_CPU_MILLIS) break;
    }
    return used;
  }
}

/** The cost of creating a cluster. */
export async function measureUp(lab: Lab, build: Build): Promise<Cost> {
  const before = childrenCpuMillis(process.pid);
  const cluster = await up(lab, { ...build, name: `up-${Date.now()}`, driver: "process" });
  const client = childrenCpuMillis(process.pid) - before;
  // A host's cgroup lacks the time in which it started, and no task has run yet.
  const nodes = cluster.nodes
    .flatMap(({ agent, host }) => [agent, host])
    .reduce((sum, pid) => sum + processCpuMillis(pid) + childrenCpuMillis(pid), 0);
  await cluster.down();
  return { client, nodes };
}
