import type { Block } from "../scenario.ts";
import {
  awaitingSnapshot,
  data,
  elected,
  follows,
  hard,
  leads,
  noop,
  preCandidate,
  replicating,
  stands,
  state,
  v2,
} from "./words.ts";

/** Scenarios in which etcd does the same as our core, but at another moment. */
export const MOMENTS: Readonly<Record<string, readonly Block[]>> = {
  "until a change is applied, the old quorum commits what follows it": [
    ...elected(3),
    { cmd: "propose-conf-change 1\nv4" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 drop=(3)" },
    { cmd: "process-ready 2" },
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 drop=(3)" },
    { cmd: "process-ready 2" },
    { cmd: "deliver-msgs 1" },
    {
      cmd: "process-ready 1",
      hs: { "1": hard(1, 1, 13) },
      committed: { "1": [v2(1, 12, "v4"), data(1, 13, "a")] },
    },
  ],

  "a change counts for what the leader writes together with it": [
    ...elected(1),
    { cmd: "propose-conf-change 1 transition=explicit\nv2 v3" },
    { cmd: "process-ready 1" },
    { cmd: "propose 1 a" },
    {
      cmd: "stabilize",
      hs: { "1": hard(1, 1, 12) },
      entries: { "1": [data(1, 13, "a")] },
      committed: { "1": [v2(1, 12, "v2 v3")] },
    },
    { cmd: "raft-state", raftstate: { "1": state(leads(1), 1) } },
  ],

  "with storage threads, a removed leader steps down where the change is applied": [
    ...elected(3, "async-storage-writes=true step-down-on-removal=true"),
    { cmd: "add-nodes 1 async-storage-writes=true" },
    { cmd: "propose-conf-change 1\nr1 v4" },
    {
      cmd: "stabilize",
      entries: {
        "1": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
        "2": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
        "3": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
      },
      hs: { "1": hard(1, 1, 13), "2": hard(1, 1, 13), "3": hard(1, 1, 13), "4": hard(1, 0, 12) },
      committed: {
        "1": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
        "2": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
        "3": [v2(1, 12, "r1 v4"), v2(1, 13, "")],
      },
      soft: { "4": follows(1), "1": follows(0) },
    },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(follows(0), 1, false),
        "2": state(follows(1), 1),
        "3": state(follows(1), 1),
        "4": state(follows(1), 1),
      },
    },
  ],

  "a joint phase that a transfer held up ends with the next entry that is applied": [
    ...elected(3),
    { cmd: "propose-conf-change 1 transition=implicit\nl3" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 3" },
    { cmd: "process-ready 2 3" },
    { cmd: "deliver-msgs 1" },
    { cmd: "transfer-leadership from=1 to=2" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(2,3)" },
    { cmd: "tick-election 1" },
    { cmd: "stabilize" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(1), 1) },
    },
    { cmd: "tick-heartbeat 1" },
    { cmd: "propose 1 a" },
    {
      cmd: "stabilize",
      entries: {
        "1": [data(1, 13, "a"), v2(1, 14, "")],
        "2": [data(1, 13, "a"), v2(1, 14, "")],
        "3": [data(1, 13, "a"), v2(1, 14, "")],
      },
      hs: { "1": hard(1, 1, 14), "2": hard(1, 1, 14), "3": hard(1, 1, 14) },
      committed: {
        "1": [data(1, 13, "a"), v2(1, 14, "")],
        "2": [data(1, 13, "a"), v2(1, 14, "")],
        "3": [data(1, 13, "a"), v2(1, 14, "")],
      },
    },
  ],

  "others' votes suffice, before the own one is on disk": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10 async-storage-writes=true" },
    { cmd: "campaign 1" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 2 3", hs: { "2": hard(1, 1, 10), "3": hard(1, 1, 10) } },
    { cmd: "deliver-msgs 1" },
    { cmd: "process-ready 1", soft: { "1": leads(1) }, entries: { "1": [noop(1, 11)] } },
  ],

  "others' pre-votes suffice, before the own one is written": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10 prevote=true async-storage-writes=true" },
    { cmd: "campaign 1" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 2 3" },
    { cmd: "deliver-msgs 1" },
    { cmd: "process-ready 1", soft: { "1": stands }, hs: { "1": hard(1, 1, 10) } },
  ],

  "who asks for votes already does not take over when told to": [
    ...elected(3, "prevote=true checkquorum=true"),
    { cmd: "campaign 3" },
    { cmd: "transfer-leadership from=1 to=3" },
    { cmd: "stabilize", soft: { "3": preCandidate } },
  ],

  "a transfer writes at once to a target that was unreachable": [
    ...elected(3),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "stabilize 1 2" },
    { cmd: "report-unreachable 1 3" },
    { cmd: "transfer-leadership from=1 to=3" },
    {
      cmd: "stabilize 1 2 3",
      hs: { "3": hard(2, 3, 13), "1": hard(2, 3, 13), "2": hard(2, 3, 13) },
      entries: { "3": [data(1, 12, "a"), noop(2, 13)], "1": [noop(2, 13)], "2": [noop(2, 13)] },
      committed: { "3": [data(1, 12, "a"), noop(2, 13)], "1": [noop(2, 13)], "2": [noop(2, 13)] },
      soft: { "3": leads(3), "1": follows(3), "2": follows(3) },
    },
  ],

  "a wish to transfer ends with its term": [
    ...elected(3),
    { cmd: "transfer-leadership from=2 to=1" },
    { cmd: "process-ready 2" },
    { cmd: "campaign 3" },
    { cmd: "process-ready 3" },
    { cmd: "deliver-msgs 1 type=MsgVote" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 3" },
    { cmd: "deliver-msgs 1 type=MsgApp" },
    { cmd: "stabilize" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(follows(3), 2), "2": state(follows(3), 2), "3": state(leads(3), 2) },
    },
  ],

  "a timeout can be set while it runs": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10" },
    { cmd: "set-randomized-election-timeout 1 timeout=4" },
    { cmd: "tick-election 1" },
    { cmd: "set-randomized-election-timeout 1 timeout=5" },
    { cmd: "tick-heartbeat 1" },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(follows(0), 0),
        "2": state(follows(0), 0),
        "3": state(follows(0), 0),
      },
    },
    { cmd: "tick-heartbeat 1" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(stands, 1), "2": state(follows(0), 0), "3": state(follows(0), 0) },
    },
  ],

  "the log is compacted, whoever still waits for a snapshot": [
    { cmd: "add-nodes 4 voters=(1,2,3) learners=(4) index=10" },
    { cmd: "campaign 1" },
    { cmd: "stabilize" },
    { cmd: "propose 1 a" },
    { cmd: "stabilize 1 2 4" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "compact 1 12" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 3" },
    { cmd: "stabilize 1" },
    { cmd: "stabilize 3" },
    { cmd: "stabilize 1" },
    { cmd: "deliver-msgs drop=(3)" },
    {
      cmd: "status 1",
      status: {
        "1": {
          "1": replicating(12),
          "2": replicating(12),
          "3": awaitingSnapshot(11),
          "4": replicating(12),
        },
      },
    },
    { cmd: "propose 1 b" },
    { cmd: "stabilize 1 2" },
    { cmd: "deliver-msgs drop=(4)" },
    { cmd: "compact 1 13" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "stabilize" },
    { cmd: "raft-log 4", raftlog: { "4": [] } },
    {
      cmd: "status 1",
      status: {
        "1": {
          "1": replicating(13),
          "2": replicating(13),
          "3": awaitingSnapshot(11),
          "4": replicating(13),
        },
      },
    },
  ],

  "who does not vote never stands, however long it hears nobody": [
    { cmd: "add-nodes 3 voters=(1,2) learners=(3) index=10" },
    { cmd: "campaign 1" },
    { cmd: "stabilize" },
    { cmd: "tick-election 3" },
    { cmd: "tick-election 3" },
    { cmd: "tick-election 3" },
    { cmd: "tick-election 3" },
    { cmd: "tick-election 3" },
    { cmd: "tick-election 3" },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(leads(1), 1),
        "2": state(follows(1), 1),
        "3": state(follows(1), 1, false),
      },
    },
  ],

  "a timeout can be shorter than any that is drawn": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10" },
    { cmd: "set-randomized-election-timeout 2 timeout=1" },
    { cmd: "tick-heartbeat 2" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(follows(0), 0), "2": state(stands, 1), "3": state(follows(0), 0) },
    },
  ],

  "a timeout passes unused while a change is committed and not applied": [
    ...elected(3),
    { cmd: "propose-conf-change 1\nl4" },
    { cmd: "stabilize 1 2" },
    { cmd: "deliver-msgs 3" },
    { cmd: "set-randomized-election-timeout 3 timeout=3" },
    { cmd: "tick-election 3" },
    { cmd: "raft-state", raftstate: { "3": state(follows(1), 1) } },
    { cmd: "process-ready 3", committed: { "3": [v2(1, 12, "l4")] } },
    { cmd: "tick-heartbeat 3" },
    { cmd: "raft-state", raftstate: { "3": state(follows(1), 1) } },
    { cmd: "tick-heartbeat 3" },
    { cmd: "tick-heartbeat 3" },
    { cmd: "raft-state", raftstate: { "3": state(stands, 2) } },
  ],

  "a follower's wish that its leader may lead on is not lost, and ends a transfer": [
    ...elected(2),
    { cmd: "propose 1 a" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(2)" },
    { cmd: "transfer-leadership from=1 to=2" },
    { cmd: "transfer-leadership from=2 to=1" },
    { cmd: "process-ready 2" },
    { cmd: "deliver-msgs drop=(1)" },
    { cmd: "propose 1 b", text: ["raft proposal dropped"] },
    { cmd: "stabilize 1" },
    { cmd: "propose 1 b", text: [] },
  ],

  "a command for one node takes the first it names": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10" },
    { cmd: "campaign 1 2" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(stands, 1), "2": state(follows(0), 0), "3": state(follows(0), 0) },
    },
  ],

  "what is proposed is taken as it is written": [
    ...elected(1),
    { cmd: "propose 1 (a,b)" },
    {
      cmd: "stabilize",
      entries: { "1": [data(1, 12, "(a,b)")] },
      hs: { "1": hard(1, 1, 12) },
      committed: { "1": [data(1, 12, "(a,b)")] },
    },
  ],

  "a member that took a snapshot hears nothing more when there is no more to say": [
    ...elected(3),
    { cmd: "propose 1 a" },
    { cmd: "stabilize 1 2" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "compact 1 12" },
    { cmd: "report-unreachable 1 3" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "process-ready 1" },
    { cmd: "stabilize 3" },
    { cmd: "stabilize 1" },
    { cmd: "stabilize 3" },
    { cmd: "forget-leader 3" },
    { cmd: "stabilize 1" },
    { cmd: "stabilize 3" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(0), 1) },
    },
    {
      cmd: "status 1",
      status: { "1": { "1": replicating(12), "2": replicating(12), "3": replicating(12) } },
    },
  ],

  "a leader without a vote writes to newcomers once there is something to say": [
    ...elected(3),
    { cmd: "propose-conf-change 1 v1=true\nl1" },
    { cmd: "stabilize" },
    { cmd: "add-nodes 1" },
    { cmd: "propose-conf-change 1\nl4" },
    { cmd: "stabilize" },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(leads(1), 1, false),
        "2": state(follows(1), 1),
        "3": state(follows(1), 1),
        "4": state(follows(0), 0, false),
      },
    },
    { cmd: "propose 1 a" },
    {
      cmd: "stabilize",
      entries: {
        "1": [data(1, 14, "a")],
        "2": [data(1, 14, "a")],
        "3": [data(1, 14, "a")],
        "4": [data(1, 14, "a")],
      },
      soft: { "4": follows(1) },
      hs: { "4": hard(1, 0, 14), "1": hard(1, 1, 14), "2": hard(1, 1, 14), "3": hard(1, 1, 14) },
      committed: {
        "1": [data(1, 14, "a")],
        "2": [data(1, 14, "a")],
        "3": [data(1, 14, "a")],
        "4": [data(1, 14, "a")],
      },
    },
    {
      cmd: "status 1",
      status: {
        "1": {
          "1": replicating(14),
          "2": replicating(14),
          "3": replicating(14),
          "4": replicating(14),
        },
      },
    },
  ],

  "each acknowledgement counts by itself": [
    ...elected(4),
    { cmd: "propose 1 a" },
    { cmd: "propose 1 b" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 2 3 drop=(4)" },
    { cmd: "process-ready 2 3" },
    { cmd: "report-unreachable 1 4" },
    { cmd: "deliver-msgs 1" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs 4" },
    {
      cmd: "process-ready 4",
      hs: { "4": hard(1, 1, 12) },
      entries: { "4": [data(1, 12, "a"), data(1, 13, "b")] },
      committed: { "4": [data(1, 12, "a")] },
    },
  ],

  "the target of a transfer that was unreachable is told again": [
    ...elected(3),
    { cmd: "transfer-leadership from=1 to=3" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(3)" },
    { cmd: "report-unreachable 1 3" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "stabilize" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(follows(3), 2), "2": state(follows(3), 2), "3": state(leads(3), 2) },
    },
  ],

  "a leader without a vote ends a joint phase, and newcomers hear of it": [
    ...elected(3),
    { cmd: "propose-conf-change 1 v1=true\nl1" },
    { cmd: "stabilize" },
    { cmd: "add-nodes 1" },
    { cmd: "propose-conf-change 1 transition=implicit\nl4 l3" },
    { cmd: "stabilize" },
    {
      cmd: "raft-state",
      raftstate: {
        "1": state(leads(1), 1, false),
        "2": state(follows(1), 1),
        "3": state(follows(1), 1, false),
        "4": state(follows(1), 1, false),
      },
    },
    {
      cmd: "status 1",
      status: {
        "1": {
          "1": replicating(14),
          "2": replicating(14),
          "3": replicating(14),
          "4": replicating(14),
        },
      },
    },
  ],

  "asking for pre-votes does not start the timer anew": [
    { cmd: "add-nodes 3 voters=(1,2,3) index=10 prevote=true" },
    { cmd: "set-randomized-election-timeout 1 timeout=4" },
    { cmd: "tick-election 1" },
    { cmd: "campaign 1" },
    { cmd: "process-ready 1" },
    { cmd: "deliver-msgs drop=(2,3)" },
    { cmd: "tick-heartbeat 1" },
    { cmd: "stabilize 1 2" },
    {
      cmd: "raft-state",
      raftstate: { "1": state(leads(1), 1), "2": state(follows(1), 1), "3": state(follows(0), 0) },
    },
  ],
};
