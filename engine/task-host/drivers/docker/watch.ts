import type Dockerode from "dockerode";
import { statusOf } from "./failure.ts";

/** From one start of the daemon to its end. */
export type DaemonLife = { hasEnded: boolean; readonly ended: Promise<void> };

/**
 * Notices that a daemon has gone, also when no call fails: where systemd holds the socket, callers
 * wait while it is started anew, and the next one answers them as if nothing had been.
 */
export class DaemonWatch {
  #life: DaemonLife | null = null;

  /** That of now. */
  life(docker: Dockerode): DaemonLife {
    if (this.#life === null || this.#life.hasEnded) {
      const life = { hasEnded: false, ended: untilGone(docker) };
      void life.ended.then(() => {
        life.hasEnded = true;
      });
      this.#life = life;
    }
    return this.#life;
  }
}

/** The stream of events lasts as long as the daemon; of this kind there are next to none. */
async function untilGone(docker: Dockerode): Promise<void> {
  try {
    const stream = await docker.getEvents({ filters: { type: ["daemon"] } });
    await new Promise<void>((resolve) => {
      for (const event of ["end", "close", "error"]) stream.once(event, () => resolve());
      stream.resume();
    });
  } catch (error) {
    // It is there, and does not tell: then only failed calls say that it has gone.
    if (statusOf(error) !== null) await new Promise<never>(() => undefined);
  }
}
