import type { Block } from "../scenario.ts";
import {
  data,
  elected,
  follows,
  hard,
  leads,
  noop,
  preCandidate,
  probed,
  replicating,
  stands,
  state,
  v2,
} from "./words.ts";

/** Scenarios in which etcd behaves differently from our core, with etcd's output. */
export const PEER_BEHAVIOUR: Readonly<Record<string, readonly Block[]>> = {
  "a follower's proposal leaves with its next step, so a later one may come first": [
    ...elected(3),
    { cmd: "propose 3 a" },
    { cmd: "deliver-msgs 1" },
    { cmd: "propose 1 b" },
    { cmd: "stabilize 1", entries: { "1": [data(1, 12, "b")] } },
    {
      cmd: "stabilize 1 3",
      hs: { "1": hard(1, 1, 13), "3": hard(1, 1, 13) },
      entries: { "1": [data(1, 13, "a")], "3": [data(1, 12, "b"), data(1, 13, "a")] },
      committed: {
        "1": [data(1, 12, "b"), data(1, 13, "a")],
        "3": [data(1, 12, "b"), data(1, 13, "a")],
      },
    },
  ],

  "a follower's proposal and its answers arrive in the order in which they arose": [
    ...elected(2),
    { cmd: "report-unreachable 1 2" },
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(2)" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2" },
    { cmd: "propose 2 b" },
    { cmd: "process-ready 2" },
    { cmd: "deliver-msgs 1" },
    { cmd: "stabilize 1", entries: { "1": [data(1, 13, "b")] } },
    // The answer let the leader probe, with all it had by then.
    { cmd: "stabilize 2", entries: { "2": [data(1, 12, "a")] } },
  ],

  "a member reported unreachable is probed once there is something to say": [
    ...elected(3),
    { cmd: "report-unreachable 1 3" },
    { cmd: "stabilize" },
    {
      cmd: "status 1",
      status: { "1": { "1": replicating(11), "2": replicating(11), "3": probed(11) } },
    },
    { cmd: "propose 1 a" },
    { cmd: "stabilize" },
    {
      cmd: "status 1",
      status: { "1": { "1": replicating(12), "2": replicating(12), "3": replicating(12) } },
    },
  ],

  "an unreachable member that answers is probed, and no other": [
    ...elected(3),
    { cmd: "report-unreachable 1 2" },
    { cmd: "report-unreachable 1 3" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "stabilize 1 3" },
    { cmd: "deliver-msgs 2" },
    { cmd: "process-ready 2" },
    { cmd: "deliver-msgs 1" },
    {
      cmd: "status 1",
      status: { "1": { "1": replicating(11), "2": probed(11), "3": replicating(11) } },
    },
  ],

  "an unreachable member that lacks entries is probed when a change is applied, too": [
    ...elected(3),
    { cmd: "propose-conf-change 1\nl4" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 3" },
    { cmd: "process-ready 2 3" },
    { cmd: "deliver-msgs 1" },
    { cmd: "propose 1 a" },
    { cmd: "report-unreachable 1 2" },
    { cmd: "process-ready 1", committed: { "1": [v2(1, 12, "l4")] } },
    { cmd: "propose 1 b" },
    { cmd: "process-ready 1", entries: { "1": [data(1, 14, "b")] } },
    { cmd: "deliver-msgs 2" },
    { cmd: "process-ready 2", entries: { "2": [data(1, 13, "a")] } },
  ],

  "nobody campaigns while a change is committed and not applied": [
    ...elected(3),
    { cmd: "propose-conf-change 1\nr4" },
    { cmd: "transfer-leadership from=1 to=2" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 12), "2": hard(1, 1, 12), "3": hard(1, 1, 12) },
      entries: { "1": [v2(1, 12, "r4")], "2": [v2(1, 12, "r4")], "3": [v2(1, 12, "r4")] },
      committed: { "1": [v2(1, 12, "r4")], "2": [v2(1, 12, "r4")], "3": [v2(1, 12, "r4")] },
    },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(1), 1) },
    },
  ],

  "a leader changes no membership before it has applied what it found": [
    ...elected(3),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2" },
    { cmd: "campaign 2" },
    { cmd: "process-ready 2" },
    { cmd: "deliver-msgs 3" },
    { cmd: "process-ready 3" },
    { cmd: "deliver-msgs 2" },
    { cmd: "propose-conf-change 2\nl4" },
    {
      cmd: "stabilize 2 3",
      soft: { "2": leads(2), "3": follows(2) },
      hs: { "2": hard(2, 2, 14), "3": hard(2, 2, 14) },
      entries: { "2": [noop(2, 13), noop(2, 14)], "3": [noop(2, 13), noop(2, 14)] },
      committed: {
        "2": [data(1, 12, "a"), noop(2, 13), noop(2, 14)],
        "3": [data(1, 12, "a"), noop(2, 13), noop(2, 14)],
      },
    },
  ],

  "the snapshot of strangers tells who leads, and nothing else": [
    ...elected(3),
    { cmd: "add-nodes 1" },
    { cmd: "send-snapshot 1 4" },
    { cmd: "stabilize", soft: { "4": follows(1) }, hs: { "4": hard(1, 0, 0) } },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(leads(1), 1),
        "2": state(follows(1), 1),
        "3": state(follows(1), 1),
        "4": state(follows(1), 1, false),
      },
    },
    { cmd: "raft-log 4", raftlog: { "4": [] } },
  ],

  "the only voter asks itself first, then stands, then leads": [
    { cmd: "add-nodes 1 voters=(1) index=10 prevote=true" },
    { cmd: "campaign 1" },
    { cmd: "raft-state", raftstate: { "1": state(preCandidate, 0) } },
    { cmd: "process-ready 1", soft: { "1": preCandidate } },
    { cmd: "process-ready 1", soft: { "1": stands }, hs: { "1": hard(1, 1, 10) } },
    { cmd: "process-ready 1", soft: { "1": leads(1) }, entries: { "1": [noop(1, 11)] } },
  ],

  "others' answers to a pre-vote wait for the own one": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10 prevote=true async-storage-writes=true" },
    { cmd: "campaign 1" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2" },
    { cmd: "process-ready 2" },
    { cmd: "process-append-thread 2" },
    { cmd: "deliver-msgs 1" },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(preCandidate, 0),
        "2": state(follows(0), 0),
        "3": state(follows(0), 0),
      },
    },
    { cmd: "process-append-thread 1" },
    { cmd: "deliver-msgs 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(stands, 1), "2": state(follows(0), 0), "3": state(follows(0), 0) },
    },
  ],

  "a candidate counts what it has received and not written": [
    ...elected(3),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2" },
    { cmd: "campaign 2" },
    {
      cmd: "stabilize 2 3",
      soft: { "2": leads(2), "3": follows(2) },
      hs: { "2": hard(2, 2, 13), "3": hard(2, 2, 13) },
      entries: { "2": [data(1, 12, "a"), noop(2, 13)], "3": [data(1, 12, "a"), noop(2, 13)] },
      committed: { "2": [data(1, 12, "a"), noop(2, 13)], "3": [data(1, 12, "a"), noop(2, 13)] },
    },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(leads(2), 2), "3": state(follows(2), 2) },
    },
  ],

  "what a follower owes for a write outlives its own candidacy": [
    ...elected(3, "checkquorum=true"),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 3" },
    { cmd: "campaign 3" },
    { cmd: "stabilize 3" },
    { cmd: "stabilize 1", hs: { "1": hard(1, 1, 12) }, committed: { "1": [data(1, 12, "a")] } },
  ],

  "a new member is written to once the leader has applied the change": [
    { cmd: "add-nodes 1 voters=(1) index=10" },
    { cmd: "campaign 1" },
    { cmd: "stabilize" },
    { cmd: "propose-conf-change 1\nv2" },
    { cmd: "add-nodes 1" },
    { cmd: "process-ready 1" },
    { cmd: "status 1", status: { "1": { "1": replicating(12) } } },
    { cmd: "process-ready 1" },
    { cmd: "status 1", status: { "1": { "1": replicating(12), "2": probed(0) } } },
    { cmd: "stabilize", soft: { "2": follows(1) }, hs: { "2": hard(1, 0, 12) } },
    { cmd: "raft-log 2", raftlog: { "2": [] } },
  ],

  "who was removed hears of what is committed until the leader has applied that": [
    ...elected(3, "async-storage-writes=true"),
    { cmd: "propose-conf-change 1\nr3" },
    { cmd: "propose 3 a" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 13), "2": hard(1, 1, 13), "3": hard(1, 1, 13) },
      entries: {
        "1": [v2(1, 12, "r3"), data(1, 13, "a")],
        "2": [v2(1, 12, "r3"), data(1, 13, "a")],
        "3": [v2(1, 12, "r3"), data(1, 13, "a")],
      },
      committed: {
        "1": [v2(1, 12, "r3"), data(1, 13, "a")],
        "2": [v2(1, 12, "r3"), data(1, 13, "a")],
        "3": [v2(1, 12, "r3"), data(1, 13, "a")],
      },
    },
    { cmd: "raft-log 3", raftlog: { "3": [noop(1, 11), v2(1, 12, "r3"), data(1, 13, "a")] } },
  ],

  "who was removed and did not hear of it costs the others no leader": [
    ...elected(3, "checkquorum=true"),
    { cmd: "propose-conf-change 1 v1=true\nr3" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "stabilize 1 2" },
    { cmd: "campaign 3" },
    { cmd: "stabilize", soft: { "3": stands }, hs: { "3": hard(2, 3, 11) } },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(stands, 2) },
    },
  ],

  "a timeout that was set ends with the role": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10" },
    { cmd: "set-randomized-election-timeout 1 timeout=3" },
    { cmd: "tick-election 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(stands, 1), "2": state(follows(0), 0), "3": state(follows(0), 0) },
    },
    { cmd: "tick-election 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(stands, 1), "2": state(follows(0), 0), "3": state(follows(0), 0) },
    },
  ],

  "a leader leads on, however long its disk takes": [
    ...elected(3, "async-storage-writes=true"),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "tick-election 1" },
    { cmd: "tick-election 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(1), 1) },
    },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 12), "2": hard(1, 1, 12), "3": hard(1, 1, 12) },
      entries: { "2": [data(1, 12, "a")], "3": [data(1, 12, "a")] },
      committed: { "1": [data(1, 12, "a")], "2": [data(1, 12, "a")], "3": [data(1, 12, "a")] },
    },
  ],

  "a transfer asks a target for what it has missed, and an impossible one changes nothing": [
    ...elected(3),
    { cmd: "propose 1 a" },
    { cmd: "stabilize 1 2" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "add-nodes 1" },
    { cmd: "transfer-leadership from=1 to=3" },
    { cmd: "transfer-leadership from=1 to=4" },
    { cmd: "propose 1 b", text: ["raft proposal dropped"] },
    {
      cmd: "stabilize",
      soft: { "1": follows(3), "2": follows(3), "3": leads(3) },
      hs: { "1": hard(2, 3, 13), "2": hard(2, 3, 13), "3": hard(2, 3, 13) },
      entries: { "1": [noop(2, 13)], "2": [noop(2, 13)], "3": [data(1, 12, "a"), noop(2, 13)] },
      committed: { "1": [noop(2, 13)], "2": [noop(2, 13)], "3": [data(1, 12, "a"), noop(2, 13)] },
    },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(follows(3), 2),
        "2": state(follows(3), 2),
        "3": state(leads(3), 2),
        "4": state(follows(0), 0, false),
      },
    },
  ],

  "a heartbeat that told less makes the leader repeat the commit index": [
    ...elected(3, "async-storage-writes=true"),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 3" },
    { cmd: "process-ready 3" },
    { cmd: "stabilize 1 2" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 1 3", hs: { "3": hard(1, 1, 12) }, committed: { "3": [data(1, 12, "a")] } },
  ],

  "unchecked, changes of membership follow each other before they are applied": [
    { cmd: "add-nodes 1 voters=(1) index=10 disable-conf-change-validation=true" },
    { cmd: "campaign 1" },
    { cmd: "stabilize" },
    { cmd: "propose-conf-change 1 transition=explicit\nl2 l3" },
    { cmd: "propose-conf-change 1" },
    { cmd: "process-ready 1", entries: { "1": [v2(1, 12, "l2 l3"), v2(1, 13, "")] } },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 13) },
      committed: { "1": [v2(1, 12, "l2 l3"), v2(1, 13, "")] },
    },
    { cmd: "raft-state", raftstate: { "1": state(leads(1), 1) } },
  ],

  "an old-style change of several operations is no proposal": [
    ...elected(3),
    { cmd: "propose-conf-change 1 v1=true\nl4 l5" },
    { cmd: "propose-conf-change 1 v1=true transition=implicit\nl4" },
    { cmd: "propose 1 a" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 12), "2": hard(1, 1, 12), "3": hard(1, 1, 12) },
      entries: { "1": [data(1, 12, "a")], "2": [data(1, 12, "a")], "3": [data(1, 12, "a")] },
      committed: { "1": [data(1, 12, "a")], "2": [data(1, 12, "a")], "3": [data(1, 12, "a")] },
    },
  ],

  "a transfer gives the leader a whole election timeout before its quorum is checked": [
    ...elected(3, "checkquorum=true"),
    { cmd: "tick-heartbeat 1" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "transfer-leadership from=1 to=2" },
    { cmd: "tick-election 1" },
    { cmd: "tick-heartbeat 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(1), 1) },
    },
  ],

  "a leader that is no member at all cannot end a joint phase": [
    ...elected(3),
    { cmd: "propose-conf-change 1\nl1" },
    { cmd: "stabilize" },
    { cmd: "propose-conf-change 1 transition=implicit\nr1" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 13), "2": hard(1, 1, 13), "3": hard(1, 1, 13) },
      entries: { "1": [v2(1, 13, "r1")], "2": [v2(1, 13, "r1")], "3": [v2(1, 13, "r1")] },
      committed: { "1": [v2(1, 13, "r1")], "2": [v2(1, 13, "r1")], "3": [v2(1, 13, "r1")] },
    },
  ],

  "the only voter, while it asks itself, still follows who leads": [
    ...elected(2, "prevote=true"),
    { cmd: "propose-conf-change 1\nr1" },
    { cmd: "stabilize" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "process-ready 1" },
    { cmd: "campaign 2" },
    { cmd: "deliver-msgs 2" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1, false), "2": state(follows(1), 1) },
    },
  ],

  "a leader counts its own entries one by one": [
    { cmd: "add-nodes 2 voters=(1) learners=(2) index=10" },
    { cmd: "campaign 1" },
    { cmd: "stabilize" },
    { cmd: "propose 1 a" },
    { cmd: "propose 1 b" },
    { cmd: "report-unreachable 1 2" },
    { cmd: "process-ready 1" },
    { cmd: "propose 1 c" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 14), "2": hard(1, 0, 14) },
      entries: {
        "1": [data(1, 14, "c")],
        "2": [data(1, 12, "a"), data(1, 13, "b"), data(1, 14, "c")],
      },
      committed: {
        "1": [data(1, 12, "a"), data(1, 13, "b"), data(1, 14, "c")],
        "2": [data(1, 12, "a"), data(1, 13, "b"), data(1, 14, "c")],
      },
    },
  ],
};
