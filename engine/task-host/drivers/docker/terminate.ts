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

type Termination = {
  readonly shell: string;
  readonly signal: string;
  /** Only the first call counts. */
  readonly onSignal: (wasRunning: boolean) => void;
};

const SENT = "nl-signalled";
/** The command has finished by itself since init was suspended. */
const IDLE = "nl-idle";
const PRINTED_LENGTH_MAX = 4096;

/** The signals that suspend and resume process 1. A stopped relay would block the job's output. */
const SUSPENSION = { relay: ["63", "64"], other: ["SIGSTOP", "SIGCONT"] } as const;

/**
 * Signals every process but init and itself, and waits for them. Init and exec sessions have no
 * parent in the container. One scan can miss a process whose parent forks and exits during it.
 */
const TERMINATE_ALL = `is_busy() {
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    case \${line##*) } in Z* | ?" 0 "*) ;; *) return 0 ;; esac
  done
  return 1
}
is_busy || is_busy || echo ${IDLE}
kill -"$1" -1 || exit
echo ${SENT}
kill -CONT -1
while is_busy || is_busy; do sleep 0.2 || sleep 1; done`;

/**
 * Sends the stop signal to the main process or, if that is a shell, to every process. A shell passes
 * no signal on, and its exit would end the container, so init is suspended meanwhile (ADR-0090).
 * Returns false if the command had exited before the signal.
 */
export async function terminateContainer(
  container: Dockerode.Container,
  { command: [program = ""], stopSignal, hasRelay }: Stopping,
): Promise<boolean> {
  if (!SHELL.test(program)) return signalInit(container, stopSignal);
  const [suspend, resume] = SUSPENSION[hasRelay ? "relay" : "other"];
  if (!(await signalInit(container, suspend))) return false;
  const { promise: wasRunning, resolve: onSignal } = Promise.withResolvers<boolean>();
  void terminateAll(container, { shell: program, signal: stopSignal, onSignal }).then(() =>
    signalInit(container, resume),
  );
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
  { shell, signal, onSignal }: Termination,
): Promise<void> {
  let printed = "";
  const opened = await openInContainer(container, {
    command: [shell, "-c", TERMINATE_ALL, shell, signal],
    terminal: null,
    stdin: Readable.from([]),
    onOutput(_stream, bytes) {
      if (printed.includes(SENT)) return;
      printed = `${printed}${Buffer.from(bytes)}`.slice(-PRINTED_LENGTH_MAX);
      if (printed.includes(IDLE)) onSignal(false);
      else if (printed.includes(SENT)) onSignal(true);
    },
  });
  if (opened.ok) await opened.value.exited;
  // A container at its limit of processes cannot start another shell.
  if (!printed.includes(SENT)) onSignal(await signalInit(container, signal));
}
