import { existsSync, readdirSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { minFreeWithin } from "../../../engine/model/disk/shortage.ts";
import { BOOT_LABEL } from "../../../engine/model/node/machine-id.ts";
import { MAIL_COMPANIONS } from "../../../engine/model/node/setting-rows.ts";
import { isWorkerOnly, KnownServers, personalOwner } from "../../../engine/node/known-servers.ts";
import { directoryOwner } from "../../../engine/node/open-node.ts";
import type { DriverStatus } from "../../../engine/platform/task-host.ts";
import { measureFreeBytes, measureQuotaBytes } from "../../../engine/storage/disk/free-space.ts";
import { readSuperseded } from "../../../engine/storage/small-files/recovery-files.ts";
import { machineLabels, systemLabels } from "../../../engine/task-host/lease/machine-labels.ts";
import { ownAddresses, requireServer } from "../../agent/join-defaults.ts";
import { joinOrMove } from "../../agent/join-or-move.ts";
import { machineName } from "../../agent/service-unit.ts";
import { findUser } from "../../agent/settings/account-flags.ts";
import { listenAddresses } from "../../agent/settings/listen-addresses.ts";
import { nodeSettings } from "../../agent/settings/node-settings.ts";
import { type SettingValues, withoutSettings } from "../../agent/settings/settings.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { selfProgram } from "../../cli/process/self-command.ts";
import type { World } from "../../cli/world.ts";
import { joinedDirectory, nearestExisting, withoutLinks } from "../../data-root/data-root.ts";
import { agentPid } from "../../data-root/node-process.ts";
import { ownDrivers } from "../../data-root/own-drivers.ts";
import type { Stopping } from "../../up/stop-cluster.ts";
import { planAdoption } from "./adoption.ts";
import { type AddingUser, type DefaultAccount, defaultAccount } from "./default-account.ts";
import { inheritSettings } from "./inherit-settings.ts";
import {
  type Installation,
  isOfThisMachine,
  readInstallation,
  saveInstallation,
} from "./installation.ts";
import type { FoundNode, NodeFlags, Replies, Requests } from "./messages.ts";
import { NodeService, UNSUPERVISED, WITH_CRON } from "./node-service.ts";
import { PreviousBinary } from "./previous-binary.ts";
import { rebootMachine } from "./reboot-machine.ts";
import { copyFailure } from "./reject-copy.ts";
import { keptSettings, replacedSettings } from "./replaced-settings.ts";

type HostOptions = { readonly world: World; readonly isPersonal?: boolean };

const MIB = 2 ** 20;

/** The node that `nl cluster add` or `nl worker up` creates or upgrades on this machine. */
export class HostNode {
  readonly directory: string;
  readonly #program: string;
  readonly #service: NodeService;
  readonly #world: World;
  readonly #identity: NodeFlags;
  #given: NodeFlags;
  readonly #hadProgram: boolean;
  readonly #previous: PreviousBinary;
  /** What `replace` has started, and `keep` saves. */
  #trial: Installation | null = null;
  /** The flags of a running node that `replace` adopts. */
  #adopted: NodeFlags | null = null;

  /** `program` is where the running binary is to be installed. */
  constructor(program: string, flags: NodeFlags, { world, isPersonal = false }: HostOptions) {
    const { dir = joinedDirectory(world.env), name = "", listen = "", ...given } = flags;
    this.directory = withoutLinks(resolve(String(dir)));
    this.#program = program;
    this.#service = new NodeService(program, this.directory, { isPersonal });
    this.#world = world;
    this.#identity = withoutEmpty({ name, listen });
    this.#given = given;
    this.#hadProgram = existsSync(program);
    this.#previous = new PreviousBinary(program, this.directory);
  }

  /** A personal worker runs the user's own nl, so that each account needs no copy of it. */
  static personal(flags: NodeFlags, world: World): HostNode {
    const env = withoutSettings(world.env);
    return new HostNode(selfProgram(), flags, { world: { ...world, env }, isPersonal: true });
  }

  /** Changes nothing. Throws if no node can be installed here. */
  async inspect(isServer: boolean): Promise<FoundNode | null> {
    this.#service.requireOwnUnit();
    const found = this.find();
    const node = found === null || found.isManaged ? found : this.#planAdoption(found);
    if (isServer && node === null) await nodeSettings(beforeCopy(this.#flags()), this.#world);
    else await this.checkSettings();
    return node;
  }

  /** Throws unless the node can start with its flags and the settings that it has copied. */
  async checkSettings(): Promise<void> {
    await nodeSettings({ ...this.#flags(), dir: this.directory }, this.#world);
  }

  /** The node in the directory. Throws if that belongs to another machine, or is a copy. */
  find(): FoundNode | null {
    const installed = readInstallation(this.directory);
    if (installed !== null && !isOfThisMachine(this.directory)) {
      throw nlFailure(
        "wrong_state",
        `${this.directory} belongs to a node on another machine`,
        "use a directory that the hosts do not share: --dir DIR",
      );
    }
    if (!existsSync(this.directory) || readdirSync(this.directory).length === 0) return null;
    const { clusterId, nodeId, storeId } = orFail(directoryOwner(this.directory));
    // A change or removal would affect the original. `nl worker` handles its copies itself.
    const isCommonWorker = isWorkerOnly(this.directory) && personalOwner(this.directory) === null;
    if (isCommonWorker && readSuperseded(this.directory) !== null) {
      throw copyFailure(this.directory, nodeId);
    }
    const isRunning = agentPid(dirname(this.directory), basename(this.directory)) !== null;
    const bootLabel = isRunning ? undefined : orNull(systemLabels)?.[BOOT_LABEL];
    const isManaged = installed !== null;
    return { clusterId, nodeId, storeId, isManaged, ...(bootLabel && { bootLabel }) };
  }

  replacedSettings(): readonly string[] {
    return replacedSettings(this.#savedFlags(), this.#flags());
  }

  /** What `join` would take over from a former node in the directory, as a sentence. */
  keptSettings(): string {
    return keptSettings(readInstallation(this.directory)?.flags ?? {}, this.#given);
  }

  isCurrent(servers?: Requests["start"]["servers"]): boolean {
    const installed = readInstallation(this.directory);
    return (
      installed !== null &&
      !this.#previous.exists &&
      this.#service.runs(process.execPath) &&
      Bun.deepEquals(this.#flags(), installed.flags) &&
      !this.#service.canImprove(installed) &&
      (servers === undefined || !this.#hasLost(servers))
    );
  }

  drivers(): Promise<readonly DriverStatus[]> {
    return ownDrivers(dirname(this.directory), basename(this.directory));
  }

  /** Adds the default of `--account` to the flags of a first installation. */
  async offerAccount(caller: AddingUser): Promise<DefaultAccount> {
    if ("account" in this.#given || readInstallation(this.directory) !== null) return {};
    const { config } = await nodeSettings(beforeCopy(this.#flags()), this.#world);
    const login = findUser(`${process.getuid?.()}`);
    const labels = machineLabels(nearestExisting(this.directory));
    const offered = defaultAccount(caller, { config, login, labels });
    if (offered.account) this.#given = { ...this.#given, account: [offered.account] };
    return offered;
  }

  /** A server joins as a learner, so that a failure cannot cost the cluster its quorum. */
  async join(
    { token, addresses, isServer, rpcAddresses = [] }: Requests["join"],
    onAddress: (rpcAddress: string) => void,
  ): Promise<string> {
    this.#adopted = null;
    const flags = {
      ...this.#flags(),
      roles: this.#given["roles"] ?? (isServer ? "server,worker" : "worker"),
    };
    const { config, givenSettings } = await nodeSettings(beforeCopy(flags), this.#world);
    const quotaBytes = givenSettings.has("min-free")
      ? Infinity
      : measureQuotaBytes(nearestExisting(this.directory));
    this.#requireFreeSpace(minFreeWithin(quotaBytes, config.minFreeBytes));
    const own = listenAddresses(this.#identity) ?? (await ownAddresses(addresses));
    await requireServer(rpcAddresses);
    await this.#moveAside();
    onAddress(own.rpcAddress);
    const joining = {
      join: token,
      addr: addresses.join(),
      listen: own.rpcAddress,
      learner: isServer,
      // A configuration file may set it.
      ...withoutEmpty({ bind: config.bindHost ?? "" }),
    };
    const args = beforeCopy({ ...flags, ...this.#identity, ...joining });
    await joinOrMove(this.directory, args, { ...this.#world, err: () => {} });
    saveInstallation(this.directory, { machine: machineName(), flags, how: "", warning: "" });
    return orFail(directoryOwner(this.directory)).nodeId;
  }

  inherit(request: Requests["inherit"]): Promise<Replies["inherited"]> {
    const flags = request.isFromUp ? this.#flags() : { ...this.#savedFlags(), ...this.#given };
    const check = () => this.checkSettings();
    return inheritSettings(request, { directory: this.directory, flags, check });
  }

  /** Starts the node with this binary. If an upgraded node does not start, the old one returns. */
  async start(request: Requests["start"]): Promise<Replies["started"]> {
    await this.checkSettings();
    const before = readInstallation(this.directory);
    if (before !== null && this.isCurrent(request.servers)) {
      return { how: before.how, warning: before.warning, isChanged: false };
    }
    try {
      const started = await this.replace(request);
      this.keep();
      return started;
    } catch (error) {
      await this.restore();
      throw error;
    }
  }

  /** Starts or restarts the node with the program as it is, and installs no binary. */
  async startProgram({ servers }: Requests["start"]): Promise<Installation> {
    const flags = this.#flags();
    if (this.#hasLost(servers)) new KnownServers(this.directory).learn(servers);
    const installation = { machine: machineName(), flags, ...(await this.#service.start(flags)) };
    saveInstallation(this.directory, installation);
    return installation;
  }

  /** The reverse of `startProgram`. */
  async stop(stopping: Stopping): Promise<void> {
    await this.#service.remove(stopping);
    if (readInstallation(this.directory)?.how === WITH_CRON) this.#service.requireNoRebootLine();
  }

  /** Restarts the node with this binary and the given flags, until `keep` or `restore`. */
  async replace({ servers }: Requests["start"]): Promise<Replies["started"]> {
    const flags = this.#flags();
    if (this.#hasLost(servers)) new KnownServers(this.directory).learn(servers);
    // From here on, a restoration starts the node as a service, with the settings that it had.
    if (readInstallation(this.directory) === null)
      saveInstallation(this.directory, {
        machine: machineName(),
        flags: this.#savedFlags(),
        how: UNSUPERVISED,
        warning: "",
      });
    this.#previous.save(this.#service.runningBinary);
    renameSync(process.execPath, this.#program);
    const started = await this.#service.start(flags);
    this.#trial = { machine: machineName(), flags, ...started };
    return { ...started, isChanged: true };
  }

  keep(): void {
    if (this.#trial === null) return;
    saveInstallation(this.directory, this.#trial);
    this.#previous.remove();
  }

  /** Does nothing unless a change is unfinished. */
  async restore(): Promise<void> {
    if (!this.#previous.exists) return;
    const before = readInstallation(this.directory);
    this.#trial = null;
    this.#previous.reinstall();
    if (before !== null && before.how !== "") await this.#service.start(before.flags);
    this.#previous.remove();
  }

  reboot(request: Requests["reboot"]): void {
    if (readInstallation(this.directory)?.how === UNSUPERVISED) {
      const hint = "install systemd or cron, then repeat nl cluster add";
      throw nlFailure("wrong_state", "nothing would start the node after a reboot", hint);
    }
    rebootMachine(request);
  }

  /** Deletes the node that `join` created. */
  async remove(): Promise<void> {
    await this.#service.remove();
    rmSync(this.directory, { recursive: true, force: true });
    if (!this.#hadProgram && !this.#service.mayShareHome) rmSync(this.#program, { force: true });
  }

  /** The reverse of `start`. The directory stays, because it may have the only copy of job data. */
  async uninstall(): Promise<Replies["uninstalled"]> {
    await this.#service.remove();
    this.#previous.remove();
    if (this.#service.mayShareProgram()) return { keptProgram: this.#program };
    rmSync(this.#program, { force: true });
    orNull(() => rmdirSync(dirname(this.#program)));
    return { keptProgram: "" };
  }

  /** A worker that knows one of the servers learns the others by itself. */
  #hasLost(servers: Requests["start"]["servers"]): boolean {
    if (!isWorkerOnly(this.directory)) return false;
    const addresses = servers.map(({ address }) => address);
    return !new KnownServers(this.directory).list.some(({ address }) =>
      addresses.includes(address),
    );
  }

  /** A flag replaces its saved value, and an empty value removes that. */
  #flags(): NodeFlags {
    return withoutEmpty({ ...this.#savedFlags(), ...this.#given });
  }

  #savedFlags(): NodeFlags {
    return readInstallation(this.directory)?.flags ?? this.#adopted ?? {};
  }

  #planAdoption(found: FoundNode): FoundNode {
    const plan = planAdoption(this.directory, { service: this.#service, given: this.#given });
    if (!plan.ok) return { ...found, adoption: plan.error };
    this.#adopted = plan.value;
    return { ...found, adoption: plan.value === null ? "stopped" : "running" };
  }

  /** A node below its limit would join, but never run a job. */
  #requireFreeSpace(minFreeBytes: number): void {
    const freeBytes = measureFreeBytes(nearestExisting(this.directory));
    if (freeBytes === null || freeBytes > minFreeBytes) return;
    const [free, needed] = [freeBytes, minFreeBytes].map((bytes) => Math.floor(bytes / MIB));
    throw nlFailure(
      "refused",
      `the disk of ${this.directory} has ${free} MiB free, but a node needs ${needed} MiB`,
      "free disk space, or use another disk: --dir DIR",
    );
  }

  /** The directory of a removed node is kept, because it may have the only copy of job data. */
  async #moveAside(): Promise<void> {
    const former = directoryOwner(this.directory);
    if (!former.ok) return;
    await this.#service.remove();
    const first = `${this.directory}.${former.value.nodeId}`;
    let aside = first;
    // A restored cluster can assign a name again.
    for (let number = 2; existsSync(aside); number++) aside = `${first}.${number}`;
    renameSync(this.directory, aside);
  }
}

const withoutEmpty = (flags: NodeFlags): NodeFlags =>
  Object.fromEntries(Object.entries(flags).filter(([, value]) => String(value) !== ""));

/** Until a server has copied the settings, its mail flags may lack those that they require. */
const beforeCopy = (flags: NodeFlags): SettingValues => ({ ...MAIL_COMPANIONS, ...flags });
