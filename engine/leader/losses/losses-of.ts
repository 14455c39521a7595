import type { NodeId, PeerId } from "../../model/ids.ts";
import type { Impairments, Losses, MachineLoss } from "../../model/node/losses.ts";
import { BOOT_LABEL } from "../../model/node/machine-id.ts";
import {
  hasMoreThan,
  hasPublished,
  notifiesLoopback,
  publishedKeepMillis,
  settingDifferences,
} from "../../model/node/server-settings.ts";
import type { Service } from "../../model/node/shared-settings.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import type { RetentionInput } from "../../state/jobs/retention.ts";
import type { LeaderScheduleCalls } from "../schedule-calls.ts";
import { type Machine, Machines } from "./machines.ts";
import { keptFilesWithOneCopy, type NamesByMachine, templatesWithOneCopy } from "./only-copies.ts";

type Members = Impairments & {
  readonly voters: readonly PeerId[];
  /** The previous voters, during a joint change. */
  readonly votersOutgoing: readonly PeerId[];
};

type Findings = {
  readonly members: Members;
  readonly machines: Machines;
  readonly servers: readonly NodeRecord[];
  /** The machines that have servers. */
  readonly serving: readonly Machine[];
  readonly schedules: NamesByMachine;
  readonly templates: NamesByMachine;
  readonly keptFiles: NamesByMachine;
};

/**
 * What stops now, and what else stops if each machine is lost (ADR-0124).
 *
 * Invariants: a node that is down counts as lost already. A temporary worker can run a schedule now,
 * but never survives a loss. A schedule is either in `stopped` or listed for machines, never both.
 * Schedules and copies are listed as if the quorum remained. One machine gets no prediction.
 *
 * Example: desk, a and b have one voter each, and the schedule `backup` has `here` on desk. Losing
 * desk stops `backup`, and losing a or b stops nothing. Once desk is down, `backup` moves to
 * `stopped`, and losing a or b loses the quorum.
 */
export function lossesOf(
  input: RetentionInput,
  members: Members,
  { scheduleLosses }: LeaderScheduleCalls,
): Losses {
  const { view } = input;
  const machines = new Machines(view, members);
  const { stopped, byMachine: schedules } = scheduleLosses(view, machines);
  const present = { stopped, ...adoptedRetention([...view.commonNodes.values()].filter(isServer)) };
  if (machines.all.length <= 1) {
    return { machines: [], ...present, differences: [], unpublished: [], loopback: [] };
  }
  const serving = machines.all.filter(({ nodes }) => nodes.some(isServer));
  const servers = serving.flatMap(({ nodes }) => nodes.filter(isServer));
  const templates = templatesWithOneCopy(view, machines);
  const keptFiles = keptFilesWithOneCopy(input, machines);
  const findings = { members, machines, servers, serving, schedules, templates, keptFiles };
  return {
    machines: machines.all.map((machine) => lossOf(machine, findings)),
    ...present,
    differences: settingDifferences(servers),
    unpublished: idsOf(servers.filter((server) => !hasPublished(server))),
    loopback: idsOf(servers.filter(notifiesLoopback)),
  };
}

function adoptedRetention(servers: readonly NodeRecord[]): Pick<Losses, "adoptedKeepMillis"> {
  const adoptedKeepMillis = Math.max(0, ...servers.map((one) => one.adoptedKeepMillis ?? 0));
  const ownMillis = Math.max(0, ...servers.map(({ labels }) => publishedKeepMillis(labels) ?? 0));
  return adoptedKeepMillis > ownMillis ? { adoptedKeepMillis } : {};
}

function lossOf(machine: Machine, findings: Findings): MachineLoss {
  const { members, machines, servers, serving } = findings;
  const own = machine.nodes.filter(isServer);
  const survivors = servers.filter((one) => machines.isUp(one.id) && !own.includes(one));
  const keepsMajority = (voters: readonly PeerId[]): boolean => {
    const votes = ({ id, peerId }: NodeRecord): boolean =>
      voters.includes(peerId) && machines.isUp(id);
    const left = survivors.filter(votes);
    // A machine without a vote is not to blame for the problems of the voters.
    const count = own.some(votes) ? mostVotes(left, findings) : left.length;
    return voters.length === 0 || 2 * count > voters.length;
  };
  // Any of the survivors may lead next, or be the one that a client calls.
  const mayStop = (service: Service): boolean =>
    own.some((server) => survivors.some((other) => hasMoreThan(server, other, service)));
  const namesIn = (names: NamesByMachine): string[] => [...(names.get(machine) ?? [])].sort();
  return {
    name: machine.name,
    nodes: idsOf(machine.nodes),
    servers: idsOf(own),
    voters: idsOf(own.filter(({ peerId }) => members.voters.includes(peerId))),
    down: !machine.nodes.some(({ id }) => machines.isUp(id)),
    quorumLost: !keepsMajority(members.voters) || !keepsMajority(members.votersOutgoing),
    schedules: namesIn(findings.schedules),
    templates: namesIn(findings.templates),
    keptFiles: namesIn(findings.keptFiles),
    notifications: mayStop("notifications") || own.some(notifiesLoopback),
    signOn: mayStop("sign-on"),
    backups: mayStop("backups"),
    sharesHostWith: serving.filter((other) => sharesHost(machine, other)).map(({ name }) => name),
  };
}

/** The most votes that one of these voters can rely on. A full disk confirms no write. */
function mostVotes(voters: readonly NodeRecord[], { members, machines }: Findings): number {
  const able = voters.map(({ id }) => id).filter((id) => machines.hasSpace(id));
  const reaches = (from: NodeId, to: NodeId): boolean =>
    !members.unreachable?.get(from)?.includes(to);
  const votesFor = (id: NodeId): number =>
    able.filter((other) => reaches(id, other) && reaches(other, id)).length;
  return Math.max(0, ...able.map(votesFor));
}

/** Containers count as machines, but those of one host have the same boot id. */
const sharesHost = (one: Machine, other: Machine): boolean =>
  one !== other && bootsOf(one).some((boot) => bootsOf(other).includes(boot));

const bootsOf = ({ nodes }: Machine): readonly string[] =>
  nodes.flatMap(({ labels }) => labels[BOOT_LABEL] ?? []);

const isServer = ({ roles }: NodeRecord): boolean => roles.includes("server");

const idsOf = (nodes: readonly NodeRecord[]): string[] => nodes.map(({ id }) => id);
