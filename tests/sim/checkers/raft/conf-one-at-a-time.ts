import type { ConfState, Status } from "../../../../engine/raft/types.ts";
import { type Checker, type Member, must } from "../../checker.ts";
import type { ChainedJob, LogImage } from "../../world/log-image.ts";
import type { CommittedLog } from "./committed-log.ts";

const NAME = "one change of membership at a time";

/**
 * A log never holds a second configuration change before the first is known to be committed, and a
 * new leader adds none before its inherited entries are committed. A joint configuration is never
 * entered from another. A node's active configuration matches the committed log. (thesis §4;
 * property 12)
 */
export function confOneAtATime(committed: CommittedLog): Checker {
  const agreed = new WeakMap<ConfState, ConfState>();
  return {
    name: NAME,
    onWrite: (member, job) => {
      const open = openConfs(member.disk.written, job);
      must(open <= 1, NAME, () => `${member.nodeId} has ${open} uncommitted changes in its log`);
      if (open > 0 && member.status?.role === "leader") mustKnowItsLog(member, member.status, job);
    },
    onStatus: ({ nodeId }, { conf, commit }) => {
      if (commit > committed.lastIndex || commit === 0) return;
      const truth = committed.confAt(commit);
      if (agreed.get(conf) === truth.conf) return;
      mustBeLegal(committed, truth.index);
      must(Bun.deepEquals(conf, truth.conf), NAME, () => {
        const [has, should] = [JSON.stringify(conf), JSON.stringify(truth.conf)];
        return `${nodeId} at ${commit} has ${has} active, the log says ${should}`;
      });
      agreed.set(conf, truth.conf);
    },
  };
}

/** The first entry of a leader's term stands behind all that it found. */
function mustKnowItsLog({ nodeId, disk }: Member, status: Status, job: ChainedJob): void {
  const { term } = status;
  // Entries committed in this turn are in the log already, but appear in the status only later.
  const commit = Math.max(status.commit, knownCommit(disk.written, job));
  const changes = job.entries.some(({ entry }) => entry.kind === "conf" && entry.term === term);
  if (!changes) return;
  const next = job.entries.find(({ entry }) => entry.index === commit + 1)?.entry.term;
  must((next ?? disk.written.termAt(commit + 1) ?? term) === term, NAME, () => {
    return `${nodeId} changes the membership in term ${term} before index ${commit + 1} is committed`;
  });
}

const knownCommit = (written: LogImage, job: ChainedJob): number =>
  job.hardState?.commit ?? written.hardState?.commit ?? 0;

function openConfs(written: LogImage, job: ChainedJob): number {
  const first = job.entries[0]?.entry.index;
  if (first === undefined || !job.entries.some(({ entry }) => entry.kind === "conf")) return 0;
  const commit = Math.max(
    knownCommit(written, job),
    job.install?.snapshot.index ?? written.snapshotIndex,
  );
  const fresh = job.entries.filter(({ entry }) => entry.kind === "conf" && entry.index > commit);
  const kept = job.install === null ? written.confsBetween(commit, first) : 0;
  return kept + fresh.length;
}

/** The rule, restated independently of the core. */
function mustBeLegal(committed: CommittedLog, index: number): void {
  const { conf: before } = committed.confAt(index - 1);
  const { conf: after } = committed.confAt(index);
  const [was, is] = [before.votersOutgoing.length > 0, after.votersOutgoing.length > 0];
  const because = (): string => `${JSON.stringify(before)} becomes ${JSON.stringify(after)}`;
  must(before === after || !(was && is), NAME, () => `joint from joint: ${because()}`);
  must(after.voters.length > 0, NAME, () => `nobody votes: ${because()}`);
  if (is && !was) must(Bun.deepEquals(after.votersOutgoing, before.voters), NAME, because);
  if (was && !is) must(Bun.deepEquals(after.voters, before.voters), NAME, because);
  if (!was && !is) must(differences(before.voters, after.voters) <= 1, NAME, because);
  must(!after.learners.some((id) => after.voters.includes(id)), NAME, because);
}

const differences = (left: readonly number[], right: readonly number[]): number =>
  left.filter((id) => !right.includes(id)).length + right.filter((id) => !left.includes(id)).length;
