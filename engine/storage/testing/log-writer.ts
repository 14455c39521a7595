import { writeSync } from "node:fs";
import type { Index, PeerId, Term } from "../../model/ids.ts";
import type { Boot, PersistJob } from "../../raft/types.ts";
import { WorkerLogStore } from "../worker-log-store.ts";

/**
 * A process that writes endlessly, several jobs at a time, and prints what was acked: `booted <last
 * index>`, `acked <index> <term>`, `failed <kind>`. Given an index, it also truncates while
 * writing. Started by `process.test.ts`.
 */

const [directory = "", entryBytes = "100", truncateBefore = "0"] = process.argv.slice(2);
const IN_FLIGHT = 8;
/** Entries per term; each new term comes with a vote. */
const ENTRIES_PER_TERM = 50;

const store = new WorkerLogStore({ directory, expected: null });
const data = new Uint8Array(Number(entryBytes)).fill(0x61);
let nextIndex = 0;
let seq = 0;

store.boot((booted) => {
  if (!booted.ok) {
    print(`failed ${booted.error.kind}`);
    process.exit(1);
  }
  start(booted.value);
});

function start(boot: Boot): void {
  nextIndex = boot.lastIndex + 1;
  print(`booted ${boot.lastIndex} ${boot.damaged ? "damaged" : "whole"}`);
  if (truncateBefore !== "0") store.truncateBefore(Number(truncateBefore) as Index);
  for (let at = 0; at < IN_FLIGHT; at++) writeNext();
}

function writeNext(): void {
  const index = nextIndex as Index;
  nextIndex += 1;
  seq += 1;
  const term = Math.ceil(index / ENTRIES_PER_TERM) as Term;
  store.write(jobOf(index, term), (result) => {
    if (!result.ok) {
      print(`failed ${result.error.kind}`);
      process.exit(1);
    }
    print(`acked ${index} ${term}`);
    writeNext();
  });
}

function jobOf(index: Index, term: Term): PersistJob {
  return {
    seq,
    hardState: { term, votedFor: 1 as PeerId, commit: (index - 1) as Index },
    entries: [{ index, term, kind: "normal", data }],
    snapshot: null,
    fsync: true,
    isRepair: false,
  };
}

/** Unbuffered, so that whatever was printed was acked, whenever the process is killed. */
function print(line: string): void {
  writeSync(1, `${line}\n`);
}
