export type Alert = {
  /** The user whose receiver got it. */
  readonly to: string;
  /** A schedule or a node. */
  readonly about: string;
  readonly kind: string;
  readonly state: "firing" | "resolved";
  readonly detail: string;
  readonly since: string;
};

type Entry = Omit<Alert, "to" | "about"> & { readonly schedule?: string; readonly node?: string };

type Message = {
  readonly jobs?: readonly { readonly id: string }[];
  readonly alerts?: readonly Entry[];
  readonly nodes?: readonly Entry[];
};

/** The webhook of every user. It drops repeated messages, because delivery is at least once. */
export class Inbox {
  readonly #alerts = new Map<string, Alert>();
  readonly #jobs = new Set<string>();
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      this.#receive(new URL(request.url).pathname.slice(1), (await request.json()) as Message);
      return new Response();
    },
  });

  urlOf(user: string): string {
    return `${this.#server.url}${user}`;
  }

  /** In the order of their arrival. */
  get alerts(): readonly Alert[] {
    return [...this.#alerts.values()];
  }

  alertsOf(to: string, about: string, kind: string): readonly Alert[] {
    return this.alerts.filter((one) => one.to === to && one.about === about && one.kind === kind);
  }

  /** The alerts that have begun and not ended. */
  get firing(): readonly Alert[] {
    const series = Map.groupBy(this.alerts, ({ to, about, kind }) => `${to} ${about} ${kind}`);
    return [...series.values()].flatMap((all) => all.slice(-1).filter(isFiring));
  }

  hasJob(user: string, jobId: string): boolean {
    return this.#jobs.has(`${user} ${jobId}`);
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }

  #receive(to: string, { jobs = [], alerts = [], nodes = [] }: Message): void {
    for (const { id } of jobs) this.#jobs.add(`${to} ${id}`);
    for (const { schedule, node, kind, state, detail, since } of [...alerts, ...nodes]) {
      const alert = { to, about: schedule ?? node ?? "", kind, state, detail, since };
      this.#alerts.set(JSON.stringify(alert), alert);
    }
  }
}

export const isFiring = ({ state }: Alert): boolean => state === "firing";
