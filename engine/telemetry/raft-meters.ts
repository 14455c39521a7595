import { Counter, type Registry } from "prom-client";
import { NOBODY, type PeerId } from "../model/ids.ts";
import type { Command, Outcome } from "../state/command.ts";

export type AppliedEntry = {
  readonly command: Command | null;
  readonly outcomes: readonly Outcome[];
};

/** Metrics for this node's log and for leader changes. */
export class RaftMeters {
  readonly #applied: Counter<"command" | "result">;
  readonly #leaders: Counter;
  #leader: PeerId = NOBODY;

  constructor(register: Registry) {
    const registers = [register];
    this.#applied = new Counter({
      name: "nl_raft_applies_total",
      help: "Entries applied by this node",
      registers,
      labelNames: ["command", "result"],
    });
    this.#leaders = new Counter({
      name: "nl_raft_leader_changes_total",
      registers,
      help: "Leader changes seen by this node",
    });
  }

  onApplied({ command, outcomes }: AppliedEntry): void {
    if (command === null) return;
    const isRejected = outcomes.some(({ kind }) => kind === "refused");
    this.#applied.inc({ command: command.body.kind, result: isRejected ? "refused" : "ok" });
  }

  /** There is briefly no leader between two leaders, or before the same one is heard again. */
  onLeader(leader: PeerId): void {
    if (leader === NOBODY || leader === this.#leader) return;
    if (this.#leader !== NOBODY) this.#leaders.inc();
    this.#leader = leader;
  }
}
