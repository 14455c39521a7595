import type { Member } from "../../engine/client/client.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { numeric, outputFormat, type Printing, printRows } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";
import { reportVoters } from "./report-voters.ts";

export const clusterMembers = command({
  name: "members",
  summary: "List cluster members with their Raft role and replication lag",
  operation: "Cluster.ListMembers",
  examples: ["nl cluster members", "nl cluster members -o wide"],
  run: usingClient(async (client, { args, world }) => {
    const listed = orFail(await client.listMembers());
    const rows = listed.members.toSorted(
      (a, b) => Number(Boolean(a.owner)) - Number(Boolean(b.owner)),
    );
    printRows(rows, PRINTING, { args, world });
    const format = outputFormat(args);
    if (format !== "table" && format !== "wide") return;
    for (const { nodeId, peerId, removedAt } of listed.former) {
      world.err(`  ${nodeId} (peer ${peerId}) left at ${shortTime(removedAt)}\n`);
    }
    for (const { nodeId } of listed.members.filter(({ known, active }) => known && !active)) {
      world.err(`! ${nodeId} is not responding\n`);
    }
    if (listed.joint)
      world.err(
        "! membership change in progress: both the old and the new voters must reach a quorum\n",
      );
    await reportVoters(client, listed.members, { world });
  }),
});

/** The member's current role, and its target role if that differs. */
function describeRole(member: Member): string {
  const { seat: raftRole, liveness, standby } = member;
  const role = member.owner ? "personal" : member.role;
  if (raftRole === "leaving") return `${role}, leaving`;
  if (standby) return liveness === "lost" ? "standby, lost" : "standby";
  if (raftRole === "voter" && (role === "learner" || role === "joining")) return `${role}, to vote`;
  return liveness === "lost" ? `${role}, lost` : role;
}

const known = (member: Member, value: number): string => (member.known ? String(value) : "-");

const PRINTING: Printing<Member> = {
  columns: [
    { title: "NODE", value: ({ nodeId }) => nodeId },
    { title: "PEER", value: ({ peerId }) => (peerId === 0 ? "-" : String(peerId)) },
    { title: "ROLE", value: describeRole },
    numeric("MATCH", (member) => known(member, member.matchIndex)),
    numeric("LAG", (member) => known(member, member.lag)),
    { title: "ADDRESS", value: ({ rpcAddress }) => rpcAddress },
    { title: "WEB", value: ({ httpAddress }) => httpAddress, isWide: true },
    { title: "STORE", value: ({ storeId }) => storeId, isWide: true },
  ],
  name: ({ nodeId }) => nodeId,
};
