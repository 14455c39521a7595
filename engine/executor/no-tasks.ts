import type { TaskHost } from "../platform/task-host.ts";

const NONE = { kind: "unavailable", detail: "this node does not accept jobs" } as const;

/** A task host for a server-only node, which registers and sends heartbeats but runs nothing. */
export const noTasks = (soon: (callback: () => void) => void): TaskHost => ({
  start: () => {},
  startTask: (_request, done) => soon(() => done({ ok: false, error: NONE })),
  startInTurn: (_request, _turn, done) => soon(done),
  stopTask: (_stop, done) => soon(() => done({ ok: true, value: undefined })),
  decline: (_declined, done) => soon(() => done({ ok: false, error: NONE })),
  removeTask: (_attemptId, done) => soon(() => done({ ok: true, value: undefined })),
  renewLease: (_lease, onApplied) => onApplied?.(),
  stop: () => {},
});
