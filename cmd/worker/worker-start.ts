import { hostname } from "node:os";
import type { Client } from "../../engine/client/client.ts";
import { unreachable } from "../../engine/lib/assert.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { hostNameOf } from "../../engine/model/node/node-labels.ts";
import { markPersonal, personalOwner } from "../../engine/node/known-servers.ts";
import {
  certificateDirectory,
  pathsIn,
} from "../../engine/security/certificates/certificate-files.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { promptYesNo } from "../cli/input/prompt-yes-no.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { selfProgram } from "../cli/process/self-command.ts";
import { asTyped } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import type { HostNode } from "../cluster/add/host-node.ts";
import { UNSUPERVISED, WITH_CRON } from "../cluster/add/node-service.ts";
import { awaitMembers } from "../cluster/await-members.ts";
import { joinAddresses } from "../cluster/join-addresses.ts";
import { stoppedSchedules } from "../cluster/report-losses.ts";
import { listServers } from "../cluster/rolling/open-node.ts";
import { connectWith } from "../connection/connect.ts";
import { Steps } from "../print/steps.ts";
import { cronDoubt } from "../up/at-boot/boot-state.ts";
import { warnOfTemporaryPaths } from "../up/at-boot/set-at-boot.ts";
import { findLocalWorker } from "./local-worker.ts";
import { planWorker, type WorkerPlan } from "./plan-worker.ts";
import { testWorker } from "./test-worker.ts";
import { workerCommand } from "./worker-directory.ts";

type Starting = CommandContext & {
  readonly client: Client;
  readonly host: HostNode;
  readonly timeoutMillis: number;
};

const TOKEN_MILLIS = 10 * 60_000;
const PROBE_MILLIS = 10_000;

/** The steps of `nl worker up`. After a failure, running them again continues where they stopped. */
export class WorkerStart {
  readonly #options: Starting;
  readonly #steps: Steps;

  constructor(options: Starting) {
    this.#options = options;
    this.#steps = new Steps(options.world);
  }

  async run(): Promise<void> {
    const { client, host } = this.#options;
    const local = findLocalWorker(host);
    await host.checkSettings();
    const { user, role } = orFail(await client.whoAmI());
    const { clusterId, clusterName } = orFail(await client.getStatus());
    const { members } = orFail(await client.listMembers());
    const owner = `user/${user}`;
    const onThisHost = orFail(await client.listNodes())
      .nodes.filter((node) => node.owner === owner && hostNameOf(node) === hostname())
      .map(({ id }) => id);
    const plan = planWorker({ local, clusterId, owner, members, onThisHost });
    const nodeId = await this.#ensureMember(plan, clusterName);
    // A promotion since the join has made the credential in this account an administrator's.
    if (role === "admin") markPersonal(host.directory, { principal: owner, needsAdmin: true });
    await this.#start(nodeId);
    if (role !== "admin") this.#rejectIfReserved(nodeId, role);
    const test = () => testWorker(nodeId, this.#options);
    await this.#steps.step("running a test job", test, (outcome) => outcome);
    await this.#warnIfDrained(nodeId);
    // The test job has the present role, but a schedule has the role with which it was applied.
    for (const text of await stoppedSchedules(client, user)) this.#steps.warn(text);
  }

  async #warnIfDrained(nodeId: string): Promise<void> {
    const { client, world } = this.#options;
    const { nodes } = orFail(await client.listNodes());
    if (nodes.find(({ id }) => id === nodeId)?.drain === undefined) return;
    const undrain = asTyped(`nl undrain ${nodeId}`, world.env);
    this.#steps.warn(`${nodeId} gets no jobs until you run: ${undrain}`);
  }

  /** The account may still hold a credential with the admin role, so a restart keeps that rule. */
  #rejectIfReserved(nodeId: string, role: string): void {
    const { host, world } = this.#options;
    if (!personalOwner(host.directory)?.needsAdmin) return;
    throw nlFailure(
      "wrong_state",
      `${nodeId} is running, but its jobs require the admin role, and you have the role ${role}`,
      `run ${workerCommand("down", host.directory, world.env)} --remove, then repeat this command`,
    );
  }

  async #ensureMember(plan: WorkerPlan, clusterName: string): Promise<string> {
    const { host, world } = this.#options;
    switch (plan.kind) {
      case "join":
        await this.#requireConsent(clusterName);
        return this.#join();
      case "restart":
        if (!(await this.#isCertificateRejected())) return plan.nodeId;
        await this.#requireConsent(clusterName);
        await this.#remove(plan.nodeId);
        return this.#join();
      case "leaving":
        throw nlFailure(
          "wrong_state",
          `${plan.nodeId} is leaving the cluster`,
          `wait for that with nl cluster leave ${plan.nodeId}, then repeat this command`,
        );
      case "serves-other":
        throw nlFailure(
          "wrong_state",
          `${plan.nodeId} is running in ${host.directory} for another cluster or user`,
          `to keep it, use another --dir; to replace it, first run: ${workerCommand("down", host.directory, world.env)}`,
        );
      case "duplicate":
        throw nlFailure(
          "wrong_state",
          `you already have the worker ${plan.nodeId} on ${hostname()}, but not in ${host.directory}`,
          `specify its directory with --dir, or remove it: nl cluster leave ${plan.nodeId}`,
        );
      case "copy":
        throw nlFailure(
          "wrong_state",
          `${host.directory} is a copy, and your worker ${plan.nodeId} also has the host name ${hostname()}`,
          `change this machine's host name, or remove that worker with nl cluster leave ${plan.nodeId}; then repeat this command`,
        );
      default:
        return unreachable(plan);
    }
  }

  async #requireConsent(clusterName: string): Promise<void> {
    const { args, world } = this.#options;
    const risk = cleanLine(
      `administrators of "${clusterName}" will be able to run commands as ${ownUser().name} on ${hostname()}`,
    );
    if (args.yes) return world.err(`The ${risk}.\n`);
    if (!world.inIsTerminal) {
      throw new UsageError(`this needs your consent: the ${risk}`, "to give it, add --yes");
    }
    const answer = promptYesNo(`The ${risk}. Continue?`, world);
    const agrees = await createWaitLimit(world.interrupted).within(answer);
    if (agrees === null) throw new Interrupted("nothing was changed");
    if (!agrees) throw nlFailure("refused", "nothing was changed", "see: nl help personal-workers");
  }

  /** A worker that was off during a CA rotation is still a member, but can no longer connect. */
  async #isCertificateRejected(): Promise<boolean> {
    const { client, host } = this.#options;
    const addresses = (await listServers(client)).map(({ address }) => address);
    const certificates = certificateDirectory(host.directory);
    const { certificate: cert, key } = pathsIn(certificates, "node");
    const ca = pathsIn(certificates, "ca").certificate;
    const asWorker = await connectWith(addresses, { ca, cert, key }, { timeout: PROBE_MILLIS });
    const status = await asWorker.getStatus().finally(() => asWorker.close());
    return !status.ok && status.error.code === "unauthenticated";
  }

  async #remove(nodeId: string): Promise<void> {
    const { client, world, timeoutMillis } = this.#options;
    orFail(await client.removeMember({ nodeId, deadlineMillis: 1 }));
    const limit = createWaitLimit(AbortSignal.timeout(timeoutMillis));
    await awaitMembers({ client, world, limit }, ({ members }) =>
      members.some((one) => one.nodeId === nodeId) ? `removing ${nodeId}` : null,
    );
    this.#steps.line(`  ✓ removed ${nodeId}, whose certificate is no longer valid`);
  }

  async #join(): Promise<string> {
    const { client, host } = this.#options;
    const request = { lifetimeMillis: TOKEN_MILLIS, uses: 1, personal: true };
    const made = orFail(await client.createJoinToken({ ...request, role: "worker" }));
    try {
      const rpcAddresses = (await listServers(client)).map(({ address }) => address);
      const addresses = joinAddresses(made.addresses);
      const joining = { token: made.token, addresses, rpcAddresses, isServer: false };
      const nodeId = await host.join(joining, () => {});
      this.#steps.line(`  ✓ joined as ${nodeId}, only for your jobs with --here`);
      return nodeId;
    } catch (cause) {
      // A user may have only a few unused tokens.
      await client.revokeJoinToken(made.tokenId);
      throw cause;
    }
  }

  async #start(nodeId: string): Promise<void> {
    const { client, host, world } = this.#options;
    const steps = this.#steps;
    const servers = await listServers(client);
    for (const change of host.replacedSettings()) steps.warn(`this ${change}`);
    const start = () => host.startProgram({ servers });
    const { how, warning } = await steps.step("starting", start, () => `started ${nodeId}`);
    if (how === UNSUPERVISED) {
      const up = asTyped(workerCommand("up", host.directory, world.env), world.env);
      steps.warn(`cannot start at boot with systemd or cron; after a reboot, run: ${up}`);
      return;
    }
    const doubt = how === WITH_CRON ? cronDoubt() : "";
    if (doubt === "") steps.line(`  ✓ starts at boot (${how})`);
    else steps.warn(`added an @reboot line to your crontab${doubt}`);
    if (warning !== "") steps.warn(warning);
    warnOfTemporaryPaths([selfProgram(), host.directory], steps);
  }
}
