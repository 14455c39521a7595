import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Index, JobId, Term, UnixMillis } from "../model/ids.ts";
import type { Applied, ReplicaListener } from "../replica/replica.ts";
import type { CommandBody, Outcome } from "../state/command.ts";
import { startAudit } from "./node-audit.ts";

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "nl-audit-"));
});
afterAll(() => rm(directory, { recursive: true }));

const DONE: Outcome = { kind: "ok", index: 1 as Index, existed: false };
const ASSIGN: CommandBody = { kind: "assign-attempts", assignments: [] };
const REVIEW: CommandBody = { kind: "review-alerts", names: ["nightly"] };
const cancel = (id: string): CommandBody => ({ kind: "cancel-job", jobId: id as JobId });

const authorOf = ({ kind }: CommandBody) => (kind === "cancel-job" ? "user/alice" : "node/n1");

const entry = (index: number, body: CommandBody | null, outcome: Outcome = DONE): Applied => ({
  index: index as Index,
  term: 1 as Term,
  outcomes: [outcome],
  command: body && { level: 2, at: 0 as UnixMillis, principal: authorOf(body), body },
});

/** One run of a node, in which it applies these entries. */
async function live(...entries: readonly Applied[]): Promise<void> {
  let listener: ReplicaListener = {};
  const audit = startAudit({
    directory,
    replica: {
      listen: (one) => {
        listener = one;
        return () => {};
      },
    },
    clock: { now: () => 0 as UnixMillis, monotonicMillis: () => 0 },
    timers: { after: () => () => {}, soon: () => {} },
    logger: { log: () => {} },
  });
  listener.onApplied?.(entries);
  await audit.stop();
}

test("audits each entry once across restarts, and records snapshot gaps", async () => {
  const rejection: Outcome = {
    kind: "refused",
    rejection: { kind: "unknown-job", jobId: "b" as JobId },
  };

  await live(entry(2, null), entry(3, cancel("a")), entry(4, REVIEW), entry(5, ASSIGN));
  await live(
    entry(3, cancel("a")),
    entry(4, ASSIGN),
    entry(5, ASSIGN),
    entry(6, cancel("b"), rejection),
  );
  await live(entry(7, ASSIGN), entry(20, cancel("c")));

  const text = await readFile(join(directory, "audit", "applied.jsonl"), "utf8");
  const [, ...lines] = text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as object);
  expect(lines).toMatchObject([
    { index: 3, by: "user/alice", what: "cancel a", outcome: "ok" },
    { index: 6, what: "cancel b", outcome: "unknown-job" },
    { kind: "gap", from: 8, to: 19 },
    { index: 20, what: "cancel c" },
  ]);
});
