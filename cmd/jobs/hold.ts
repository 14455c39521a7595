import { changeCommand } from "./select/change-jobs.ts";

const WAITING = ["pending"];

export const hold = changeCommand({
  name: "hold",
  summary: "Hold pending jobs until they are released",
  operation: "Jobs.HoldJob",
  examples: ["nl hold 01j9xk5a", "nl hold --name 'train-*'"],
  states: WAITING,
  takes: ({ reason }) => reason !== "held",
  movedOn: "wrong_state",
  call: (client, id) => client.holdJob(id),
  record: ({ jobId: id, state, reason }) => ({ id, state, reason }),
  word: () => "held",
});

export const release = changeCommand({
  name: "release",
  summary: "Release jobs that are on hold; each keeps its position in the queue",
  operation: "Jobs.ReleaseJob",
  examples: ["nl release 01j9xk5a", "nl release --name 'train-*'"],
  states: WAITING,
  takes: ({ reason }) => reason === "held",
  movedOn: "wrong_state",
  call: (client, id) => client.releaseJob(id),
  record: ({ jobId: id, state, reason }) => ({ id, state, reason }),
  word: ({ jobId, reason, awaitsApproval }) => {
    if (awaitsApproval) return `still waits for approval: nl approve ${jobId}`;
    return reason === "blocked" ? "waits for others" : "released";
  },
});
