import type { Lab } from "../../cluster/harness/lab.ts";
import { Network } from "../../cluster/harness/network.ts";
import { until } from "../../cluster/harness/until.ts";
import { CronMachine, HOME, installPrograms } from "./cron-machine.ts";
import type { Situation } from "./situations.ts";

export type Site = {
  /** The host name of `box`, and the prefix of its schedules and keys. */
  readonly name: string;
  /** Runs the scripts. */
  readonly box: CronMachine;
  /** Has the server, and may be the same machine. */
  readonly desk: CronMachine;
  /** Is off, and has no disk yet. */
  readonly spare: CronMachine;
  /** The command line that starts nl on `box`. */
  readonly start: string;
  [Symbol.asyncDispose](): Promise<void>;
};

/** Cron has no limit, so the scripts must not wait for a slot. */
const SLOTS = 40;
const UP = "nl up --nodes 1 --at-boot";

/** Builds the machines of each situation. Every node starts at boot, from an `@reboot` line. */
export class Sites {
  readonly #lab: Lab;
  readonly #network: Network;
  /** Serves all situations that leave the server alone. */
  #sharedDesk: CronMachine | undefined;
  #count = 0;
  #lastBuild: Promise<unknown> = Promise.resolve();

  private constructor(lab: Lab, network: Network) {
    this.#lab = lab;
    this.#network = network;
  }

  static async create(lab: Lab): Promise<Sites> {
    await installPrograms(lab);
    return new Sites(lab, await Network.create(lab));
  }

  /** Builds one site at a time, so that the load does not delay those that are in use. */
  build(situation: Situation): Promise<Site> {
    const site = this.#lastBuild.then(() => this.#build(situation));
    this.#lastBuild = Promise.allSettled([site]);
    return site;
  }

  async #build({ disturbance, node }: Situation): Promise<Site> {
    this.#count += 1;
    const name = `box${this.#count}`;
    const [box, spare] = [await this.#add(name), await this.#add(`${name}-copy`, name)];
    await box.boot();
    const site = { name, box, spare, [Symbol.asyncDispose]: () => box.powerOff() };
    if (node === "only node") {
      await box.type(`NL_SLOTS=${SLOTS} ${UP}`);
      return { ...site, desk: box, start: "nl up" };
    }
    const startWorker = node === "personal worker" ? startPersonalWorker : startCommonWorker;
    if (disturbance !== "server outage") {
      this.#sharedDesk ??= await this.#startDesk("desk");
      const desk = this.#sharedDesk;
      return { ...site, desk, start: await startWorker({ name, box, desk }) };
    }
    const desk = await this.#startDesk(`${name}-desk`);
    const start = await startWorker({ name, box, desk });
    const powerOff = () => box.powerOff().then(() => desk.powerOff());
    return { ...site, desk, start, [Symbol.asyncDispose]: powerOff };
  }

  async #startDesk(name: string): Promise<CronMachine> {
    const desk = await this.#add(name);
    await desk.boot();
    await desk.type(`${UP} --listen ${desk.address}`);
    return desk;
  }

  async #add(name: string, hostName = name): Promise<CronMachine> {
    const machine = await this.#network.addMachine();
    return new CronMachine(this.#lab, { hostName, directory: this.#lab.path(name), machine });
  }
}

type Machines = Pick<Site, "name" | "box" | "desk">;

async function startPersonalWorker({ name, box, desk }: Machines): Promise<string> {
  const start = `nl worker up --yes --slots ${SLOTS}`;
  await box.type(`nl login '${await desk.type(`nl user invite bea-${name} -q`)}'; ${start}`);
  return start;
}

async function startCommonWorker({ name, box, desk }: Machines): Promise<string> {
  const [agent] = /nl agent --join.*/.exec(await desk.type("nl cluster join --worker")) ?? [];
  const flags = `--name ${name} --dir ${HOME}/node --slots ${SLOTS} --driver plain --allow plain`;
  const start = `setsid -f /usr/local/bin/${agent} ${flags} --account ann=ann >>agent.log 2>&1`;
  await box.type(`echo '@reboot ${start}' | crontab -; ${start}`);
  const ready = new RegExp(`^${name} +ready`, "m");
  await until("the worker is ready", async () => ready.test(await desk.type("nl node ls")));
  return start;
}
