import { unreachable } from "../../../engine/lib/assert.ts";
import { ERROR_CODES } from "../../../engine/model/error-code.ts";
import { until } from "../../cluster/harness/until.ts";
import { type CronMachine, HOME } from "./cron-machine.ts";
import {
  type Copy,
  type Evidence,
  JOB_SCRIPT,
  readJobs,
  readOmitted,
  readRuns,
} from "./evidence.ts";
import type { Site } from "./sites.ts";
import { CANCELLED, SCRIPTS, type Script, type Situation } from "./situations.ts";

/** With the default reservations, only two jobs would run on each core. */
const RESOURCES = { cpu: 0.02, memory: "32Mi" };
const APPLY_MILLIS = 20_000;
/** The last runs have normally finished by then. */
const END_SECONDS = 270;
const BACKLOG_MILLIS = 150_000;

/** Cron and nl run the same scripts on one machine, through one disturbance. */
export class Comparison {
  readonly #situation: Situation;
  readonly #site: Site;
  /** The first due time, in Unix milliseconds. */
  readonly #zero = Math.ceil((Date.now() + APPLY_MILLIS) / 60_000) * 60_000;
  #copy: Copy | null = null;
  #wasCancelledTooLate = false;

  constructor(situation: Situation, site: Site) {
    this.#situation = situation;
    this.#site = site;
  }

  async run(): Promise<Evidence> {
    const { box, desk } = this.#site;
    const { disturbance, node } = this.#situation;
    await this.#schedule();
    await this.#reach(this.#situation.from);
    const from = this.#now();
    const end = await this.#disturb();
    const disturbedAt = this.#now();
    const hasServer = disturbance !== "server outage" && node !== "only node";
    await this.#reach((this.#situation.from + this.#situation.to) / 2);
    const earlyCancellation = hasServer ? await this.#cancel() : null;
    await this.#reach(this.#situation.to);
    const to = this.#now();
    await end();
    await until("the server answers", () => desk.type("nl node ls"));
    const answeredAt = this.#now();
    const cancelledAt = earlyCancellation ?? (await this.#cancel());
    await this.#reach(END_SECONDS);
    await this.#awaitBacklog();
    return {
      situation: { ...this.#situation, from, to },
      disturbedAt,
      answeredAt,
      cancelledAt,
      wasCancelledTooLate: this.#wasCancelledTooLate,
      byCron: readRuns(box, "cron", this.#zero),
      byNl: readRuns(box, "nl", this.#zero),
      jobs: await readJobs(this.#site, this.#zero),
      omitted: await readOmitted(this.#site, this.#zero),
      copy: this.#copy,
    };
  }

  /** Cron does not pass its time to a command, so each time has a line of its own. */
  async #schedule(): Promise<void> {
    const { box, desk, name: host } = this.#site;
    const dateOf = (time: number): Date => new Date(this.#zero + time * 1000);
    const command = ({ name, seconds, exitCode }: Script, side: string, time: string): string =>
      `bash job.sh ${side}.rows ${name} ${time} ${seconds} ${exitCode}`;
    const lines = SCRIPTS.flatMap((script) =>
      script.times.map(dateOf).map((date) => {
        const time = date.toISOString();
        const exit = `echo ${script.name} ${time} $? >>cron.exits`;
        return `${date.getUTCMinutes()} * * * * ann ${command(script, "cron", time)}; ${exit}\n`;
      }),
    );
    const isCommon = this.#situation.node === "common worker";
    const schedules = SCRIPTS.map((script) => [
      `${host}-${script.name}`,
      {
        cron: `${script.times.map((time) => dateOf(time).getUTCMinutes()).join()} * * * *`,
        here: HOME,
        ...(isCommon && { machine: host }),
        run: command(script, "nl", "$NL_SCHEDULED_AT"),
        resources: RESOURCES,
        ...script.fields,
        ...(script.fields.concurrency && { concurrency: `${host}-${script.fields.concurrency}` }),
      },
    ]);
    box.write("home/job.sh", JOB_SCRIPT);
    box.write("cron.d/scripts", lines.join(""));
    const owner = isCommon ? desk : box;
    owner.write(`home/${host}.yaml`, JSON.stringify({ schedules: Object.fromEntries(schedules) }));
    await owner.type(`nl apply -f ${host}.yaml`);
    if (this.#now() >= 0) throw new Error("the schedules were applied after their first time");
  }

  /** Begins the disturbance, and returns what ends it. */
  async #disturb(): Promise<() => unknown> {
    const { box, desk, start } = this.#site;
    const { disturbance } = this.#situation;
    switch (disturbance) {
      case "freeze":
        box.disconnect();
        box.freeze();
        return () => [box.connect(), box.thaw()];
      case "network gap":
        box.disconnect();
        return () => box.connect();
      case "reboot":
        return cutPower(box);
      case "server outage":
        return cutPower(desk);
      case "killed agent":
        box.killAgent();
        return () => box.type(start);
      case "agent restart":
        if (this.#situation.node === "common worker") box.killAgent();
        return () => box.type(start);
      case "clone":
        return this.#startCopy();
      case "large jobs":
        return this.#submitLargeJobs();
      default:
        return unreachable(disturbance);
    }
  }

  async #startCopy(): Promise<() => Promise<void>> {
    const { box, desk, spare } = this.#site;
    // Like a snapshot, the copy shows the disk at one moment.
    box.freeze();
    await Bun.$`cp -a ${box.path()} ${spare.path()}`;
    box.thaw();
    await Bun.$`rm ${spare.path("home")}/*.rows`;
    await spare.boot();
    return async () => {
      const owner = this.#situation.node === "personal worker" ? box : desk;
      const { stdout: status } = await owner.attempt("nl status 2>&1");
      await spare.powerOff();
      const runsOf = (side: "cron" | "nl") => readRuns(spare, side, this.#zero);
      this.#copy = { byCron: runsOf("cron"), byNl: runsOf("nl"), status };
    };
  }

  /** Each needs 60% of the memory, so the second waits until the disturbance ends. */
  async #submitLargeJobs(): Promise<() => void> {
    const { box, name } = this.#site;
    const [{ memoryBytes }] = JSON.parse(await box.type("nl node ls -o json"));
    const submit = `nl submit --here --memory ${Math.round((memoryBytes * 0.6) / 2 ** 20)}Mi`;
    await box.type(`${submit} --name ${name}-large-1 -- sh -c 'until [ -e enough ]; do sleep 1; done'
      ${submit} --name ${name}-large-2 -- true`);
    return () => box.write("home/enough", "");
  }

  async #cancel(): Promise<number> {
    const { desk, name } = this.#site;
    const id = await desk.type(`nl ps --all -q --name ${name}-${CANCELLED.name}`);
    // The command waits for a job whose node is away.
    void desk.attempt(`nl cancel ${id}`).then(({ code }) => {
      this.#wasCancelledTooLate = code === ERROR_CODES.already_over.exit;
    });
    return this.#now();
  }

  /** What is still unfinished after the timeout becomes a violation. */
  async #awaitBacklog(): Promise<void> {
    const { box, desk, name } = this.#site;
    const isBusy = async (): Promise<boolean> =>
      (await box.type(`pgrep -af '[c]ron.rows' | grep -v ${CANCELLED.name} || true`)) !== "" ||
      (await desk.type(`nl ps -q --name '${name}-*'`)) !== "";
    const deadline = performance.now() + BACKLOG_MILLIS;
    while (performance.now() < deadline && (await isBusy())) await Bun.sleep(5_000);
  }

  #now(): number {
    return (Date.now() - this.#zero) / 1000;
  }

  #reach(seconds: number): Promise<void> {
    return Bun.sleep(Math.max(0, seconds - this.#now()) * 1000);
  }
}

async function cutPower(machine: CronMachine): Promise<() => Promise<void>> {
  machine.disconnect();
  await machine.powerOff();
  return () => {
    machine.connect();
    return machine.boot();
  };
}
