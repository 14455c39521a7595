import type { UnixMillis } from "../../../engine/model/ids.ts";
import { teamUser } from "../../../engine/model/users/team-name.ts";
import { USERS } from "./random-cluster-commands.ts";
import type { Generator } from "./random-job-commands.ts";
import { SECRET_NAMES } from "./random-spec.ts";

const TEAMS = ["data", "web"];
const HOUR = 3_600_000;

const setTeam: Generator = (random) => ({
  kind: "set-team",
  name: random.pick(TEAMS),
  members: USERS.filter(() => random.chance(0.7)),
});

const addTeamCredential: Generator = (random, { now }) => ({
  kind: "add-credential",
  credentialId: `certificate/team-${random.below(100)}`,
  user: teamUser(random.pick(TEAMS)),
  role: "submitter",
  note: "",
  expiresAt: (now + HOUR) as UnixMillis,
  member: { person: random.pick(USERS), parents: ["certificate/personal"] },
});

const setDefaultReceivers: Generator = (random) => ({
  kind: "set-default-receivers",
  receivers: ["mailto:data@example.com", `secret:${random.pick(SECRET_NAMES)}`]
    .filter(() => random.chance(0.6))
    .map((to) => ({ to, format: "", secret: "", output: random.pick([0, 20]) })),
  mayUseAll: random.chance(0.3),
});

/** Teams and default receivers, each with its weight. */
export const TEAM_GENERATORS: readonly (readonly [number, Generator])[] = [
  [2, setTeam],
  [1, (random) => ({ kind: "remove-team", name: random.pick(TEAMS) })],
  [2, addTeamCredential],
  [2, setDefaultReceivers],
];
