import { afterAll, beforeAll, expect, test } from "bun:test";
import { isLeaf } from "../../cmd/cli/command.ts";
import { SLURM_COMMANDS } from "../../cmd/cli/program-name.ts";
import { Turns } from "../../cmd/cluster/add/turns.ts";
import { startIssuer } from "../contracts/loopback-issuer.ts";
import { processDriver } from "../support/requirements.ts";
import { listCommands } from "../surface/command-tree.ts";
import { manageCredentials, manageUsers } from "./every-command/access-steps.ts";
import {
  addHost,
  inspectCluster,
  joinServer,
  operateNodes,
  restartNodes,
  stopAndRestore,
  usePersonalWorker,
} from "./every-command/cluster-steps.ts";
import { adoptCrontab } from "./every-command/crontab-steps.ts";
import { manageSchedules, manageTemplates, runFlows } from "./every-command/flow-steps.ts";
import {
  controlJobs,
  runJobs,
  useDeadLetters,
  useNomadLiteCommands,
  useSlurmCommands,
} from "./every-command/job-steps.ts";
import { Runner } from "./every-command/runner.ts";
import {
  manageSettings,
  sendNotifications,
  useLocalTools,
} from "./every-command/settings-steps.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { installBinary } from "./harness/program.ts";

/**
 * Every command does its work once, on the binary and a cluster of three nodes. The other files
 * test each command in depth, so a step here stays as cheap as it can be.
 */

const CONCURRENT_TESTS = 3;

const lab = new Lab();
const built = process.env["NL_TEST_PROGRAM"];
const binary = built ?? lab.path("bin/nl");
const cluster = await LocalCluster.allocate(lab, "dev", [binary]);
const issuer = await startIssuer();
const runner = new Runner({ lab, cluster, binary });
const turns = new Turns(CONCURRENT_TESTS);

beforeAll(async () => {
  if (built === undefined) await installBinary(binary);
  const env = {
    NL_NOTIFY_HOST: "127.0.0.1",
    NL_OIDC_ISSUER: issuer.url,
    NL_OIDC_AUDIENCE: "nl",
    NL_OIDC_REQUIRE: "aud=nl",
  };
  const words = `up --nodes 3 --driver ${processDriver()} --port-base ${cluster.portBase}`;
  await runner.nl(words, "n3", { env });
});

afterAll(async () => {
  cluster.closeClients();
  await Promise.all([lab.close(), issuer.stop()]);
});

const concurrently = (title: string, steps: (runner: Runner) => Promise<void>): void =>
  test.concurrent(title, () => turns.take(() => steps(runner)));

concurrently("jobs run, and their output, files and history are read", runJobs);
concurrently("running and pending jobs are controlled", controlJobs);
concurrently("users get certificates, roles, teams and contexts", manageUsers);
concurrently("schedules are created, run and removed", manageSchedules);
concurrently("a crontab is adopted, edited and released", adoptCrontab);
concurrently("flows are approved, rejected and cancelled", runFlows);
concurrently("Slurm's commands work through their links", useSlurmCommands);
concurrently("failed jobs are retried and dropped", useDeadLetters);
concurrently("nomad-lite's commands manage a job", useNomadLiteCommands);
concurrently("templates are stored, rendered and removed", manageTemplates);
concurrently("tokens and single sign-on admit users", (r) => manageCredentials(r, issuer));
concurrently("secrets, resources, defaults and quotas are set and removed", manageSettings);
concurrently("notifications reach a webhook", sendNotifications);
concurrently("the cluster and its logs are inspected", inspectCluster);
concurrently("local tools work without a cluster", useLocalTools);

test("a node is drained, the cluster is paused, and leadership moves", () => operateNodes(runner));
concurrently("a host is added and removed", addHost);
concurrently("a personal worker is started and removed", usePersonalWorker);
concurrently("a server joins, is promoted and leaves", joinServer);
test("a node is killed and restarted", () => restartNodes(runner));
test("the cluster is saved, stopped, restored and recovered", () => stopAndRestore(runner));

test("every command has had its expected result in a step above", async () => {
  const commands = (await listCommands())
    .filter(({ definition }) => isLeaf(definition))
    .map(({ path }) => path)
    .concat(SLURM_COMMANDS.map((name) => `nl slurm ${name}`));

  expect([...runner.verified].sort()).toEqual(commands.sort());
});
