import type Dockerode from "dockerode";
import { httpStatus } from "./failure.ts";

/** The lifetime of one daemon process. */
export type DaemonLife = { hasEnded: boolean; readonly ended: Promise<void> };

/**
 * Detects a daemon restart even if no call fails. With systemd socket activation, calls block
 * during the restart and the new daemon answers them as if nothing had happened.
 */
export class DaemonWatch {
  #life: DaemonLife | null = null;

  /** The current lifetime. */
  life(docker: Dockerode): DaemonLife {
    if (this.#life === null || this.#life.hasEnded) {
      const life = { hasEnded: false, ended: untilUnreachable(docker) };
      void life.ended.then(() => {
        life.hasEnded = true;
      });
      this.#life = life;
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
