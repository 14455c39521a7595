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
  readonly #restoring = new WeakSet<DaemonLife>();
  #life: DaemonLife | null = null;

  /** The current lifetime. */
  life(docker: Dockerode): DaemonLife {
    if (this.#life === null || this.#life.aborted) {
      const ending = new AbortController();
      const life = ending.signal;
      const readSetting = async (): Promise<void> => {
        const isOn = await hasLiveRestore(docker).catch(() => false);
        if (isOn && !life.aborted) this.#restoring.add(life);
        else this.#restoring.delete(life);
      };
      void untilUnreachable(docker, () => void readSetting()).then(() => ending.abort());
      this.#life = life;
    }
    return this.#life;
  }

  /** Whether that daemon is known to have had `live-restore`, so that it stopped no container. */
  leftContainersRunning(life: DaemonLife): boolean {
    return this.#restoring.has(life);
  }
}

export async function hasLiveRestore(docker: Dockerode): Promise<boolean> {
  const info: { readonly LiveRestoreEnabled?: boolean } = await docker.info();
  return info.LiveRestoreEnabled === true;
}

/** The event stream lasts as long as the daemon. Its only events are reloads of the settings. */
async function untilUnreachable(docker: Dockerode, onSettings: () => void): Promise<void> {
  try {
    const stream = await docker.getEvents({ filters: { type: ["daemon"] } });
    await new Promise<void>((resolve) => {
      for (const event of ["end", "close", "error"]) stream.once(event, () => resolve());
      stream.on("data", onSettings);
      onSettings();
    });
  } catch (error) {
    // The daemon is up but sends no events, so only failed calls can reveal a restart.
    if (httpStatus(error) !== null) await new Promise<never>(() => undefined);
  }
}
