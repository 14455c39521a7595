import { err, ok, type Result } from "../../lib/result.ts";
import type { ExecCall, ExecUpdate } from "../../platform/task-access.ts";
import type { TaskHostError } from "../../platform/task-host.ts";
import type { ExecLaunch, RunningExec } from "../drivers/task-driver.ts";
import { ExecSession } from "./exec-session.ts";

/** Limit per machine. Each session may buffer several megabytes of output. */
const PROGRAMS_MAX = 64;

type Open = (program: ExecLaunch) => Promise<Result<RunningExec, string>>;

/** The exec sessions of this host. Nothing about them is persisted. */
export class ExecSessions {
  readonly #programs = new Map<string, ExecSession>();

  /** `open` starts a command in the task's sandbox. It is null if the task is not running. */
  async exchange(call: ExecCall, open: Open | null): Promise<Result<ExecUpdate, TaskHostError>> {
    const key = `${call.attemptId} ${call.programId}`;
    const known = this.#programs.get(key);
    if (known !== undefined) return ok(await known.exchange(call));
    if (call.command.length === 0) return rejected("the exec session has ended: start a new one");
    if (open === null) return rejected("its process is not running");
    if (this.#programs.size >= PROGRAMS_MAX) this.#forgetEnded();
    if (this.#programs.size >= PROGRAMS_MAX) {
      return rejected(`this node already has ${PROGRAMS_MAX} exec sessions`);
    }
    const program = new ExecSession(call, { onForgotten: () => this.#programs.delete(key) });
    this.#programs.set(key, program);
    const running = await open(program.launch(call.command)).catch((error) => err(String(error)));
    if (!running.ok) {
      program.close();
      this.#programs.delete(key);
      return rejected(running.error);
    }
    program.run(running.value);
    return ok(await program.exchange(call));
  }

  /** A finished session is kept for a while, because its last call may be retried. */
  #forgetEnded(): void {
    for (const [key, program] of this.#programs) {
      if (!program.hasEnded) continue;
      program.close();
      this.#programs.delete(key);
    }
  }
}

const rejected = (detail: string) => err<TaskHostError>({ kind: "refused", detail });
