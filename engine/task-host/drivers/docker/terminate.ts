import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { SHELL } from "../../../model/jobs/script-file.ts";
import { openInContainer } from "./exec.ts";
import { isAlreadySo } from "./failure.ts";

type Stopping = {
  readonly command: readonly string[];
  readonly stopSignal: string;
  /** Whether process 1 is nl's init, which passes the output on. */
  readonly hasRelay: boolean;
};

const SENT = "nl-signalled";

/** The signals that suspend and resume process 1. A stopped relay would block the job's output. */
const SUSPENSION = { relay: ["63", "64"], other: ["SIGSTOP", "SIGCONT"] } as const;

/**
 * Signals every process but init and itself, and waits for them. Init and exec sessions have no
 * parent in the container. One scan can miss a process whose parent forks and exits during it.
 */
const TERMINATE_ALL = `kill -"$1" -1 || exit
echo ${SENT}
kill -CONT -1
is_busy() {
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    case \${line##*) } in Z* | ?" 0 "*) ;; *) return 0 ;; esac
  done
  return 1
}
while is_busy || is_busy; do sleep 0.2 || sleep 1; done`;

/**
 * Sends the stop signal to the main process or, if that is a shell, to every process. A shell passes
 * no signal on, and its exit would end the container, so init is suspended meanwhile (ADR-0090).
 * Returns false if the container had exited.
 */
export async function terminateContainer(
  container: Dockerode.Container,
  { command: [program = ""], stopSignal, hasRelay }: Stopping,
): Promise<boolean> {
  if (!SHELL.test(program)) return signalInit(container, stopSignal);
  const [suspend, resume] = SUSPENSION[hasRelay ? "relay" : "other"];
  const wasRunning = await signalInit(container, suspend);
  if (wasRunning)
    void terminateAll(container, program, stopSignal).then(() => signalInit(container, resume));
  return wasRunning;
}

export async function signalInit(container: Dockerode.Container, signal: string): Promise<boolean> {
  try {
    await container.kill({ signal });
    return true;
  } catch (error) {
    // Stopped or gone means that it had exited. Without a daemon, the pending wait decides.
    return !isAlreadySo(error);
  }
}

async function terminateAll(
  container: Dockerode.Container,
  shell: string,
  signal: string,
): Promise<void> {
  let wasSent = false;
  const opened = await openInContainer(container, {
    command: [shell, "-c", TERMINATE_ALL, shell, signal],
    terminal: null,
    stdin: Readable.from([]),
    onOutput(_stream, bytes) {
      wasSent ||= Buffer.from(bytes).includes(SENT);
    },
  });
  if (opened.ok) await opened.value.exited;
  // A container at its limit of processes cannot start another shell.
  if (!wasSent) await signalInit(container, signal);
}
