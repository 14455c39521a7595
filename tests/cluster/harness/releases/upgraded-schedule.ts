import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import type { LocalCluster } from "../local-cluster.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const FILE = "counter.json";
const RUN = ["schedule", "run", "counter", "--wait"];

/** Returns the value that it received plus one, and has nothing to do after 2. */
const BEFORE = {
  cron: "0 2 1 1 *",
  timezone: "Europe/Paris",
  driver: "plain",
  resources: { cpu: 0.1 },
  run: 'test "$NL_PREVIOUS_RESULT" != 2 || exit 99; echo $((NL_PREVIOUS_RESULT + 1))',
  result: { from: "stdout" },
};

const JOB_FIELDS = { carry: true, empty_on_exit: 99 };
const OPTIONS = { team: "loaders", alert: { failing: 2, done_by: "07:00" } };
const AFTER = { ...BEFORE, ...JOB_FIELDS, ...OPTIONS };

/** A schedule of an earlier release that gains the fields of feature level 10, and is then shared. */
export class UpgradedSchedule {
  readonly #cluster: OldCluster;

  private constructor(cluster: OldCluster) {
    this.#cluster = cluster;
  }

  static async create(cluster: OldCluster): Promise<UpgradedSchedule> {
    const work = new UpgradedSchedule(cluster);
    await output(cluster.old, work.#applying(BEFORE));
    await output(cluster.old, RUN);
    return work;
  }

  async expectUnchanged(): Promise<void> {
    expect((await readSchedule(this.#cluster.now)).history).toHaveLength(1);
  }

  async expectToContinue(): Promise<void> {
    const { now, lab } = this.#cluster;
    await output(now, this.#applying(AFTER));
    await output(now, RUN);

    const link = (await output(now, ["user", "invite", "bea", "--team", OPTIONS.team])).trim();
    const colleague = { XDG_CONFIG_HOME: lab.path("bea") };
    await output(now, ["login", link], colleague);
    await output(now, RUN, colleague);
    await output(now, RUN, colleague);

    const { definition, carried, history } = await readSchedule(now);
    expect(definition).toMatchObject({
      ...OPTIONS,
      cron: BEFORE.cron,
      jobs: { counter: JOB_FIELDS },
    });
    expect(carried.value).toBe("2");
    expect(history).toHaveLength(4);
    expect(history.filter(({ empty }: { empty?: boolean }) => empty)).toHaveLength(1);
  }

  #applying(counter: object): readonly string[] {
    writeFileSync(this.#cluster.lab.path(FILE), JSON.stringify({ schedules: { counter } }));
    return ["apply", "--yes", "-f", FILE];
  }
}

const readSchedule = async (program: LocalCluster) =>
  JSON.parse(await output(program, ["schedule", "get", "counter", "-o", "json"]));
