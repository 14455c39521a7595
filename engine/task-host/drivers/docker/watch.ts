import type Dockerode from "dockerode";
import { httpStatus } from "./failure.ts";

/**
 * The lifetime of one daemon process, aborted at its end. A promise would keep something of every
 * container that has waited for it.
 */
export type DaemonLife = AbortSignal;

/**
 * Detects a daemon restart even if no call fails. With systemd socket activation, calls block
 * during the restart and the new daemon answers them as if nothing had happened.
 */
export class DaemonWatch {
  #life: DaemonLife | null = null;

  /** The current lifetime. */
  life(docker: Dockerode): DaemonLife {
    if (this.#life === null || this.#life.aborted) {
      const life = new AbortController();
      void untilUnreachable(docker).then(() => life.abort());
      this.#life = life.signal;
    }
    return this.#life;
  }
}

/** The event stream lasts as long as the daemon. Events of this type are very rare. */
async function untilUnreachable(docker: Dockerode): Promise<void> {
  try {
    const stream = await docker.getEvents({ filters: { type: ["daemon"] } });
    await new Promise<void>((resolve) => {
      for (const event of ["end", "close", "error"]) stream.once(event, () => resolve());
      stream.resume();
    });
  } catch (error) {
    // The daemon is up but sends no events, so only failed calls can reveal a restart.
    if (httpStatus(error) !== null) await new Promise<never>(() => undefined);
  }
}
