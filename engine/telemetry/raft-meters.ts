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
      help: "Entries that this node applied",
      registers,
      labelNames: ["command", "result"],
    });
    this.#leaders = new Counter({
      name: "nl_raft_leader_changes_total",
      registers,
      help: "Times that another node led than before, as this one saw it",
    });
  }

  onApplied({ command, outcomes }: AppliedEntry): void {
    if (command === null) return;
    const isRefused = outcomes.some(({ kind }) => kind === "refused");
    this.#applied.inc({ command: command.body.kind, result: isRefused ? "refused" : "ok" });
  }

  /** There is briefly no leader between two leaders, or before the same one is heard again. */
  onLeader(leader: PeerId): void {
    if (leader === NOBODY || leader === this.#leader) return;
    if (this.#leader !== NOBODY) this.#leaders.inc();
    this.#leader = leader;
  }
}
