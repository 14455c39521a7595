import { expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { type Draw, seeded } from "../../../tests/support/seeded.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import { atMost, ROLES, type Role } from "../../security/identity.ts";
import { credentialOf } from "../../security/presented-credential.ts";
import {
  AccessCluster,
  type Holder,
  REQUEST_PEM as requestPem,
} from "../testing/access-cluster.ts";

/** Random changes go through the real operations. After each, every team credential is presented. */

const PEOPLE = ["ann", "bea", "ci"];
const TEAMS = ["data", "web"];
const DAY_MILLIS = 24 * 3_600_000;
const STEPS = 120;

/** What a complete backup preserves. `live` has the ids of the team credentials that still work. */
const emptyModel = () => ({
  members: new Map<string, readonly string[]>(),
  roles: new Map<string, Role>(),
  disabled: new Set<string>(),
  revoked: new Set<string>(),
  /** Their personal certificates are not listed, so none works any more. */
  removed: new Set<string>(),
  live: new Set<string>(),
});

type Held = {
  readonly holder: Holder;
  readonly person: string;
  /** Empty for a personal certificate. */
  readonly team: string;
  readonly role: Role;
  readonly parents: readonly string[];
  readonly until: number;
};

const idOf = ({ holder }: Held): string => credentialOf(holder.credential);

class World {
  readonly cluster = new AccessCluster();
  readonly draw: Draw;
  model = emptyModel();
  held: Held[] = [];
  backup = { model: emptyModel(), state: this.cluster.save() };

  constructor(seed: number) {
    this.draw = seeded(seed);
    for (const person of PEOPLE) this.issue(person);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.draw(items.length)] as T;
  }

  issue(person: string): void {
    const role = this.pick(ROLES);
    const holder = this.cluster.personal(person, role, (10 + 20 * this.draw(4)) * DAY_MILLIS);
    this.held.push({
      holder,
      person,
      team: "",
      role,
      parents: [],
      until: holder.credential.expiresAt,
    });
  }

  /** Null if the credential gives no access. */
  roleOf(one: Held): Role | null {
    const { roles, disabled, revoked, live } = this.model;
    const isRevoked = [idOf(one), ...one.parents].some((id) => revoked.has(id));
    if (isRevoked || disabled.has(one.person) || one.until <= this.cluster.now) return null;
    if (one.team === "" && this.model.removed.has(one.person)) return null;
    if (one.team !== "" && !live.has(idOf(one))) return null;
    const role = atMost(roles.get(one.person) ?? one.role, "submitter");
    return one.holder.credential.kind === "token" ? atMost(role, one.role) : role;
  }

  end(isEnded: (one: Held) => boolean): void {
    for (const one of this.held.filter(isEnded)) this.model.live.delete(idOf(one));
  }

  setMembers(team: string, members: readonly string[]): void {
    this.model.members.set(team, members);
    this.end((one) => one.team === team && !members.includes(one.person));
  }

  async derive(how: "use" | "renew" | "token"): Promise<void> {
    const usable = this.held.filter(
      (one) =>
        one.holder.credential.kind === "certificate" &&
        (how === "use" || one.team !== "") &&
        (this.roleOf(one) !== null || this.draw(4) === 0),
    );
    if (usable.length === 0) return;
    const from = this.pick(usable);
    const team = how === "renew" ? from.team : this.pick(TEAMS);
    const user = `team:${team}`;
    const { cluster } = this;
    const issued = await {
      use: () => cluster.call(from.holder, AccessService.useTeam, { team, requestPem }),
      renew: () => cluster.call(from.holder, AccessService.renewCertificate, { requestPem }),
      token: () => cluster.call(from.holder, AccessService.createToken, { user }),
    }[how]();
    const role = this.roleOf(from);
    const isMember = this.model.members.get(team)?.includes(from.person) ?? false;
    expect(issued.ok).toBe(role !== null && isMember && from.team === (how === "use" ? "" : team));
    if (!issued.ok || role === null) return;
    const one = {
      ...from,
      team,
      holder: await cluster.present(user, issued.value),
      role: how === "token" ? role : atMost(role, from.role),
      parents: how === "renew" ? from.parents : [...from.parents, idOf(from)],
      until: how === "token" ? cluster.now + DAY_MILLIS / 2 : from.until,
    };
    this.held.push(one);
    this.model.live.add(idOf(one));
  }
}

/** Each action has a weight. */
const ACTIONS: Readonly<Record<string, readonly [number, (world: World) => unknown]>> = {
  issue: [3, (world) => world.issue(world.pick(PEOPLE))],
  use: [12, (world) => world.derive("use")],
  renew: [3, (world) => world.derive("renew")],
  token: [6, (world) => world.derive("token")],
  wait: [1, ({ cluster }) => cluster.advance(10 * DAY_MILLIS)],
  setTeam: [
    6,
    async (world) => {
      const [name, members] = [world.pick(TEAMS), PEOPLE.filter(() => world.draw(4) > 0)];
      await world.cluster.administer(AccessService.setTeam, { name, members });
      world.setMembers(name, members);
    },
  ],
  removeTeam: [
    1,
    async (world) => {
      const name = world.pick(TEAMS);
      await world.cluster.administer(AccessService.removeTeam, { name });
      world.setMembers(name, []);
    },
  ],
  setUser: [
    4,
    async (world) => {
      const [name, role, disabled] = [world.pick(PEOPLE), world.pick(ROLES), world.draw(4) === 0];
      await world.cluster.administer(AccessService.setUser, { name, role, disabled });
      world.model.roles.set(name, role);
      world.model.disabled[disabled ? "add" : "delete"](name);
      world.end(({ person }) => disabled && person === name);
    },
  ],
  removeUser: [
    1,
    async (world) => {
      const name = world.pick(PEOPLE);
      const { cluster } = world;
      const admin = cluster.personal("root", "admin", DAY_MILLIS);
      if ((await cluster.call(admin, AccessService.removeUser, { name })).ok)
        world.model.removed.add(name);
      world.model.roles.delete(name);
      world.model.disabled.delete(name);
      for (const [team, members] of world.model.members) {
        world.setMembers(
          team,
          members.filter((member) => member !== name),
        );
      }
    },
  ],
  revoke: [
    3,
    async (world) => {
      const id = idOf(world.pick(world.held));
      await world.cluster.administer(AccessService.revokeCredential, { id });
      world.model.revoked.add(id);
    },
  ],
  save: [
    2,
    (world) => {
      world.backup = { model: structuredClone(world.model), state: world.cluster.save() };
    },
  ],
  restore: [
    1,
    (world) => {
      const isComplete = world.draw(3) > 0;
      world.cluster.restore(world.backup.state, isComplete);
      world.model = isComplete ? structuredClone(world.backup.model) : emptyModel();
    },
  ],
};

test("random grants, renewals, revocations, removals and restores agree with a model", async () => {
  const weighted = Object.entries(ACTIONS).flatMap(([name, [weight, act]]) =>
    Array.from({ length: weight }, () => ({ name, act })),
  );
  const seen = new Set<string>();
  const seeds = runsTier("release") ? 120 : runsTier("ci") ? 12 : 4;
  for (let seed = 1; seed <= seeds; seed++) {
    const world = new World(seed);
    for (let step = 0; step < STEPS; step++) {
      const { name, act } = world.pick(weighted);

      await act(world);

      for (const one of world.held.filter(({ team }) => team !== "")) {
        const role = world.roleOf(one);
        const expected = role && `${one.person} as user/team:${one.team}:${role}`;
        expect(world.cluster.identify(one.holder), `seed ${seed}, step ${step}: ${name}`).toBe(
          expected,
        );
        seen.add(`${one.holder.credential.kind} ${role}`);
      }
    }
  }
  // Certificates and tokens, each as a submitter, as a viewer and without access.
  expect(seen.size).toBe(6);
});
