import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { treeOf } from "../../../usage/tree-usage.ts";
import { innermostPid, readProcess, sendSignal } from "../../process/process-table.ts";
import { isInContainer, openInContainer } from "../exec.ts";
import { isAlreadySo } from "../failure.ts";
import { signalInit } from "../terminate.ts";
import { type DockerClient, startSeconds, startTicksOf } from "./docker-client.ts";

/** What the daemon runs for a client: a container, or a command in one. */
export type ClientWork = {
  readonly id: string;
  readonly signal: (signal: "TERM" | "KILL") => Promise<unknown>;
  readonly isRunning: () => Promise<boolean>;
};

/** A shorter word is more likely an argument than the start of an ID. */
const SHORT_ID_LENGTH = 4;
const SERVICE_LABEL = "com.docker.compose.service";

/**
 * The daemon does not record who started something. So a candidate is whatever has the client's
 * container or image, has its command, and did not start before it. Only a single one is certain.
 */
export async function candidatesOf(
  docker: Dockerode,
  client: DockerClient,
): Promise<readonly ClientWork[]> {
  // The client of `run` passes TERM on. Its container must still count once that has ended it.
  const listed = await docker.listContainers({ all: client.verb === "run" });
  if (client.verb === "run") return runsOf(docker, listed, client);
  const named = listed.filter((one) => client.words.some((word) => isNameOf(one, word)));
  return (await Promise.all(named.map(({ Id }) => execsOf(docker, Id, client)))).flat();
}

const isNameOf = ({ Id, Names, Labels }: Dockerode.ContainerInfo, word: string): boolean =>
  Names.includes(`/${word}`) ||
  Labels[SERVICE_LABEL] === word ||
  (word.length >= SHORT_ID_LENGTH && Id.startsWith(word));

async function runsOf(
  docker: Dockerode,
  listed: readonly Dockerode.ContainerInfo[],
  client: DockerClient,
): Promise<readonly ClientWork[]> {
  const since = Math.floor(startSeconds(client));
  // The list has the entrypoint before the command, and quotes the arguments with spaces.
  const unquoted = (text: string): string => text.replaceAll("'", "");
  const found = listed
    .filter(({ Created }) => Created >= since)
    .map(async ({ Id, Image, Command, Labels }) => {
      const container = docker.getContainer(Id);
      // Unlike the list, this has the image's name also after the tag has moved.
      const config = (await container.inspect().catch(() => null))?.Config;
      const isOneOff = Labels["com.docker.compose.oneoff"] === "True";
      const source = isOneOff ? Labels[SERVICE_LABEL] : (config?.Image ?? Image);
      const hasCommand = (word: string, at: number): boolean =>
        word === source &&
        ` ${unquoted(Command)}`.endsWith(unquoted(["", ...client.words.slice(at + 1)].join(" ")));
      // No client waits for a container of `docker run -d`.
      const isDetached = config !== undefined && !config.AttachStdout && !config.AttachStderr;
      return !isDetached && client.words.some(hasCommand) ? [containerWork(container)] : [];
    });
  return (await Promise.all(found)).flat();
}

const containerWork = (container: Dockerode.Container): ClientWork => ({
  id: container.id,
  // The client has passed TERM on, and a second one may force a program to quit.
  signal: async (signal) => signal === "KILL" && signalInit(container, signal),
  isRunning: () =>
    container.inspect().then(
      ({ State }) => State.Running,
      (error: unknown) => !isAlreadySo(error),
    ),
});

async function execsOf(docker: Dockerode, id: string, client: DockerClient) {
  const container = docker.getContainer(id);
  const { ExecIDs } = await container.inspect();
  // An exec that has just ended cannot be inspected.
  const execs = await Promise.all(
    (ExecIDs ?? []).map((exec) =>
      docker
        .getExec(exec)
        .inspect()
        .catch(() => null),
    ),
  );
  return execs.flatMap((exec) => {
    if (!exec?.Running || !isInContainer(id, exec.Pid)) return [];
    const command = [exec.ProcessConfig.entrypoint, ...exec.ProcessConfig.arguments];
    const isOwn =
      Bun.deepEquals(client.words.slice(-command.length), command) &&
      (startTicksOf(exec.Pid) ?? -1) >= client.startTicks;
    return isOwn ? [execWork(container, exec)] : [];
  });
}

/** Docker has no call that signals an exec. */
function execWork(container: Dockerode.Container, exec: Dockerode.ExecInspectInfo): ClientWork {
  let pids: readonly number[] = [exec.Pid];
  // A child that has lost its parent stays in the list.
  const living = (): readonly number[] => {
    pids = [...new Set(pids.flatMap(treeOf))].filter(
      (pid) => readProcess(pid)?.isZombie === false && isInContainer(container.id, pid),
    );
    return pids;
  };
  return {
    id: exec.ID,
    isRunning: async () => living().length > 0,
    async signal(signal) {
      // A node without root can signal them only from inside.
      const denied = living().filter((pid) => !sendSignal(pid, `SIG${signal}`));
      const inner = denied.flatMap((pid) => innermostPid(pid) ?? []);
      if (inner.length === 0) return;
      const command = ["sh", "-c", `kill -${signal} ${inner.join(" ")}`];
      const program = { command, terminal: null, stdin: Readable.from([]), onOutput() {} };
      const opened = await openInContainer(container, program, { User: exec.ProcessConfig.user });
      if (opened.ok) await opened.value.exited;
    },
  };
}
