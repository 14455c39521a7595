import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { CARRY_LEVEL } from "../../../../engine/model/feature-level.ts";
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
    await expectToImport(cluster);
    return work;
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { featureLevel = CARRY_LEVEL } = (await this.#cluster.status(serverId)) ?? {};
    if (featureLevel >= CARRY_LEVEL) return;
    const { stderr } = await this.#cluster.now.nl(this.#applying(AFTER));
    expect(stderr).toContain(`feature level ${CARRY_LEVEL}`);
  }

  async expectToContinue(): Promise<void> {
    const { old, now, lab } = this.#cluster;
    await output(now, this.#applying(AFTER));
    await output(now, RUN);

    // The release's client edits what it can read of the schedule.
    const read = await output(old, ["schedule", "get", "counter", "-o", "yaml"]);
    writeFileSync(lab.path("counter.yaml"), read.replaceAll(BEFORE.cron, "0 3 1 1 *"));
    await output(old, ["apply", "--yes", "-f", "counter.yaml"]);
    const link = (await output(now, ["user", "invite", "bea", "--team", OPTIONS.team])).trim();
    const colleague = { XDG_CONFIG_HOME: lab.path("bea") };
    await output(now, ["login", link], colleague);
    await output(now, RUN, colleague);
    await output(now, RUN, colleague);

    const { definition, carried, history } = await readSchedule(now);
    expect(definition).toMatchObject({
      ...OPTIONS,
      cron: "0 3 1 1 *",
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

/** An empty MAILTO needs no feature that the release lacks. */
async function expectToImport({ now, lab }: OldCluster): Promise<void> {
  writeFileSync(lab.path("crontab"), 'MAILTO=""\n0 2 1 1 * true\n');
  writeFileSync(lab.path("imported.yaml"), await output(now, ["schedule", "import", "crontab"]));
  await output(now, ["apply", "--dry-run", "-f", "imported.yaml"]);
}

const readSchedule = async (program: LocalCluster) =>
  JSON.parse(await output(program, ["schedule", "get", "counter", "-o", "json"]));
