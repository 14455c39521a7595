import { isMember, isVoter } from "../../engine/raft/conf.ts";
import { progressStateText, roleText } from "./etcd-text.ts";
import type { Block, Mismatch } from "./scenario.ts";
import type { ScenarioNode } from "./scenario-node.ts";

export type Difference = Omit<Mismatch, "block" | "cmd">;
type NodeLookup = (id: string) => ScenarioNode;

const DROPPED = "raft proposal dropped";

/** Only what etcd printed is compared: with its log silenced it prints nothing. */
export function blockDifferences(
  block: Block,
  nodeOf: NodeLookup,
  isDropped: boolean,
): readonly Difference[] {
  const found = [
    ...observedBy(block, nodeOf),
    ...each(block.raftlog, "log of", (id) => nodeOf(id).log),
    ...each(block.raftstate, "state of", (id) => raftState(nodeOf(id))),
    ...progressSeenBy(block, nodeOf),
  ];
  if (block.text !== undefined) {
    const expected = block.text.some((line) => line.trim() === DROPPED);
    found.push({ what: "proposal dropped", expected, actual: isDropped });
  }
  return found.filter(({ expected, actual }) => !Bun.deepEquals(expected, actual));
}

const observedBy = (block: Block, nodeOf: NodeLookup): readonly Difference[] =>
  (["soft", "hs", "entries", "committed"] as const).flatMap((what) =>
    each<unknown>(block[what], `${what} of`, (id) => nodeOf(id).observed[what]),
  );

function progressSeenBy({ status = {} }: Block, nodeOf: NodeLookup): readonly Difference[] {
  return Object.entries(status).map(([id, members]) => {
    const displayed = Object.entries(members).map(([member, { state, match }]) => [
      member,
      { state, match },
    ]);
    const what = `progress seen by ${id}`;
    return { what, expected: Object.fromEntries(displayed), actual: progress(nodeOf(id)) };
  });
}

function each<Value>(
  expectations: Readonly<Record<string, Value>> = {},
  what: string,
  actual: (id: string) => unknown,
): readonly Difference[] {
  return Object.entries(expectations).map(([id, expected]) => ({
    what: `${what} ${id}`,
    expected,
    actual: actual(id),
  }));
}

function raftState({ core }: ScenarioNode): unknown {
  const { role, leader, term } = core.status;
  return { role: roleText(role), voter: isVoter(core.conf, core.id), term, lead: leader };
}

/** etcd lists the members of the applied configuration, the leader only if it is one. */
function progress({ core }: ScenarioNode): Readonly<Record<string, unknown>> {
  const listed = core.progress.filter(({ id }) => isMember(core.conf, id));
  return Object.fromEntries(
    listed.map(({ id, state, match }) => [id, { state: progressStateText(state), match }]),
  );
}
