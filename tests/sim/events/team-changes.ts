import type { UnixMillis } from "../../../engine/model/ids.ts";
import { teamUser } from "../../../engine/model/users/team-name.ts";
import { CREDENTIAL } from "../../../engine/state/access/credential.ts";
import { TEAM } from "../../../engine/state/access/team.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { DEFAULT_RECEIVERS } from "../../../engine/state/notifications/default-receivers.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "data";
const OWNER = `user/${teamUser(NAME)}`;
const PERSONS = ["ada", "bob"];
const NEVER = Date.UTC(2200, 0) as UnixMillis;

/** Changes and removes a team, while its members obtain credentials and set its default receivers. */
export class TeamChanges implements ScheduleWorkload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #admin: RepeatedCommands;
  readonly #member: RepeatedCommands;
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#admin = new RepeatedCommands(cluster, random);
    this.#member = new RepeatedCommands(cluster, random, OWNER);
  }

  start(): void {
    this.#repeat(this.#admin, changeTeam);
    this.#repeat(this.#member, addCredential);
    this.#repeat(this.#member, setReceivers);
  }

  stop(): void {
    this.#isStopped = true;
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const team = view.records(TEAM).get(NAME);
    for (const { id, member, revoked } of view.records(CREDENTIAL).values()) {
      if (member === undefined || revoked) continue;
      const isMember = team?.members.includes(member.person) === true;
      must(isMember, "only members act as a team", () => `${member.person} still has ${id}`);
    }
    // A batch of entries may also have set the receivers again after the removal.
    const last = facts
      .flatMap((fact) => (fact.kind === "record-changed" ? [fact.recordKind] : []))
      .findLast((kind) => kind === TEAM.name || kind === DEFAULT_RECEIVERS.name);
    if (team !== undefined || last !== TEAM.name) return;
    const isKept = view.records(DEFAULT_RECEIVERS).has(OWNER);
    must(!isKept, "a team is removed with its receivers", () => `${OWNER} still has them`);
  }

  unmetCondition(): string {
    const unanswered = this.#admin.unanswered + this.#member.unanswered;
    return unanswered === 0 ? "" : "a command of a team is unanswered";
  }

  #repeat(client: RepeatedCommands, next: (random: SimRandom) => CommandBody): void {
    this.#cluster.time.after(this.#random.between(50, 1_500), () => {
      if (!this.#isStopped) client.until(next(this.#random), () => this.#repeat(client, next));
    });
  }
}

const changeTeam = (random: SimRandom): CommandBody =>
  random.chance(0.25)
    ? { kind: "remove-team", name: NAME }
    : { kind: "set-team", name: NAME, members: PERSONS.filter(() => random.chance(0.7)) };

const addCredential = (random: SimRandom): CommandBody => ({
  kind: "add-credential",
  credentialId: `certificate/${random.below(100)}`,
  user: teamUser(NAME),
  role: "submitter",
  note: "",
  expiresAt: NEVER,
  member: { person: random.pick(PERSONS), parents: ["certificate/personal"] },
});

const setReceivers = (random: SimRandom): CommandBody => ({
  kind: "set-default-receivers",
  receivers: random.chance(0.8) ? [{ to: "command", format: "", secret: "", output: 20 }] : [],
  mayUseAll: false,
});
