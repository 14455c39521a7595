import { nlFailure } from "../cli/nl-failure.ts";
import { agentFile } from "../data-root/cluster-file.ts";
import { exitingProcess, waitForExit } from "../data-root/process-file.ts";
import type { Steps } from "../print/steps.ts";

const EXIT_LIMIT_MILLIS = 15_000;

/**
 * An agent that has just been signalled still runs, but its node will not stay up. It gets no
 * second signal, which would end its drain.
 */
export async function awaitExitingAgent(root: string, id: string, steps: Steps): Promise<void> {
  const pid = exitingProcess(agentFile(root, id));
  if (pid === null) return;
  const wait = async (): Promise<void> => {
    if (await waitForExit(pid, EXIT_LIMIT_MILLIS)) return;
    const sentence = `the agent of ${id} (pid ${pid}) is still stopping`;
    throw nlFailure("wrong_state", sentence, "repeat the command when it has exited");
  };
  await steps.step(`waiting for ${id} to stop`, wait, () => `${id} has stopped`);
}
