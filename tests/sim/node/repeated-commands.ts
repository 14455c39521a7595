import type { Index } from "../../../engine/model/ids.ts";
import type { CommandBody, Outcome } from "../../../engine/state/command.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { SimNode } from "./sim-node.ts";

type Call = {
  readonly body: CommandBody;
  readonly done: (outcome: Outcome, index: Index) => void;
  isOpen: boolean;
};

const CALL_MILLIS_MAX = 1_200;
const CALL_LOSS = 0.03;

/** Commands from outside clients, sent to any possible leader over a lossy network. */
export class RepeatedCommands {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #principal: string;
  #unanswered = 0;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom, principal = "user/sim:admin") {
    this.#principal = principal;
    this.#cluster = cluster;
    this.#random = random;
  }

  get unanswered(): number {
    return this.#unanswered;
  }

  /** Repeats the same command until it is answered, and never after that. */
  until(body: CommandBody, done: (outcome: Outcome, index: Index) => void): void {
    this.#unanswered += 1;
    const call: Call = {
      body,
      isOpen: true,
      done: (outcome, index) => {
        if (!call.isOpen) return;
        call.isOpen = false;
        this.#unanswered -= 1;
        done(outcome, index);
      },
    };
    this.#attempt(call);
  }

  #attempt(call: Call): void {
    if (!call.isOpen) return;
    this.#cluster.time.after(CALL_MILLIS_MAX, () => this.#attempt(call));
    this.#propose(call);
  }

  #propose(call: Call): void {
    const random = this.#random;
    const peer = random.chance(0.7)
      ? (this.#cluster.leader() ?? random.pick(this.#cluster.peers))
      : random.pick(this.#cluster.peers);
    this.#travel(() => {
      this.#cluster.within(peer, (node) => {
        const proposal = { principal: this.#principal, body: call.body };
        node.replica.propose(proposal, (applied) => {
          const outcome = applied.ok ? applied.value.outcomes[0] : undefined;
          if (!applied.ok) this.#travel(() => this.#retry(call));
          else if (outcome !== undefined) {
            this.#travel(() => call.done(outcome, applied.value.index));
          }
        });
      });
    });
  }

  /** Refused, or overwritten, or unknown: the same command again, a little later. */
  #retry(call: Call): void {
    this.#cluster.time.after(this.#random.between(10, 150), () => {
      if (call.isOpen) this.#propose(call);
    });
  }

  #travel(arrive: () => void): void {
    if (this.#random.chance(CALL_LOSS)) return;
    this.#cluster.time.after(this.#random.between(0.2, 5), arrive);
  }
}
