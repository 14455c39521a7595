import type { Index, PeerId } from "../../engine/model/ids.ts";
import { EMPTY_CONF } from "../../engine/raft/conf.ts";
import type { ConfChange } from "../../engine/raft/types.ts";
import { flag, numberOption, numbers, parseCommand, type ScenarioCommand } from "./command.ts";
import { blockDifferences, type Difference } from "./compare.ts";
import { parseConfChange } from "./etcd-text.ts";
import { letter, type Mail, Mailbox, type Meant, type Proposal } from "./mail.ts";
import type { Block, Mismatch } from "./scenario.ts";
import { type Done, ScenarioNode } from "./scenario-node.ts";

/** Ticks of etcd's scenario environment. */
const ELECTION_TICKS = 3;
const NO_LIMIT = Number.MAX_SAFE_INTEGER;
const ROUNDS_MAX = 10_000;

/** Runs one of etcd's interaction scenarios against this core and compares, command by command. */
export function runScenario(blocks: readonly Block[]): Mismatch[] {
  const scenario = new Scenario();
  return blocks.flatMap((block, position) => {
    scenario.perform(block.cmd);
    const found = scenario.compare(block);
    return found.map((mismatch) => ({ block: position, cmd: block.cmd, ...mismatch }));
  });
}

/** The nodes of one scenario and the mail between them. */
export class Scenario {
  readonly #nodes = new Map<number, ScenarioNode>();
  readonly #mail = new Mailbox();
  #isDropped = false;
  readonly #actions: Readonly<Record<string, (command: ScenarioCommand) => void>> = {
    "add-nodes": (command) => this.#addNodes(command),
    campaign: ({ args: [id] }) => this.#node(id).core.campaign(),
    compact: ({ args: [id, index] }) => this.#node(id).compact(Number(index) as Index),
    "deliver-msgs": (command) => this.#deliver(command),
    "forget-leader": ({ args: [id] }) => this.#node(id).core.forgetLeader(),
    "process-append-thread": (command) =>
      this.#each(command, (node) => this.#finish(node, node.processAppendThread())),
    "process-apply-thread": (command) =>
      this.#each(command, (node) => this.#finish(node, node.processApplyThread())),
    "process-ready": (command) => this.#each(command, (node) => this.#send(node.processReady())),
    propose: ({ args: [id, ...words] }) =>
      this.#propose(this.#node(id), dataProposal(words.join(" "))),
    "propose-conf-change": (command) => this.#proposeConf(command),
    "report-unreachable": ({ args: [id, peer] }) =>
      this.#node(id).core.reportUnreachable(Number(peer) as PeerId),
    "send-snapshot": ({ args: [from, to] }) => this.#sendSnapshot(Number(from), Number(to)),
    "set-randomized-election-timeout": (command) =>
      this.#node(command.args[0]).core.setElectionTimeout(required(command, "timeout")),
    stabilize: (command) => this.#stabilize(command),
    "tick-election": (command) => this.#tick(command, ELECTION_TICKS),
    "tick-heartbeat": (command) => this.#tick(command, 1),
    "transfer-leadership": (command) =>
      this.#propose(this.#node(required(command, "from")), {
        kind: "transfer",
        to: required(command, "to") as PeerId,
      }),
    // Read when the block is compared.
    "raft-log": ({ args: [id] }) => void this.#node(id),
    "raft-state": () => undefined,
    status: ({ args: [id] }) => void this.#node(id),
    // Affects only what etcd prints.
    "log-level": () => undefined,
    _breakpoint: () => undefined,
  };

  perform(cmd: string): void {
    const command = parseCommand(cmd);
    const action = this.#actions[command.name];
    if (action === undefined) throw new Error(`unknown command: ${command.name}`);
    this.#isDropped = false;
    for (const node of this.#nodes.values()) node.forgetObserved();
    action(command);
  }

  /** Compares the effects of the last command with what `block` expects. */
  compare(block: Block): readonly Difference[] {
    return blockDifferences(block, (id) => this.#node(id), this.#isDropped);
  }

  #node(id: string | number | undefined): ScenarioNode {
    const node = this.#nodes.get(Number(id));
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  /** Only these commands take several nodes: of any other, etcd reads the first. */
  #each({ args }: ScenarioCommand, action: (node: ScenarioNode) => void): void {
    for (const id of args) action(this.#node(id));
  }

  #addNodes(command: ScenarioCommand): void {
    const { args, options } = command;
    const index = numberOption(command, "index", 0) as Index;
    const voters = numbers(options.get("voters")) as readonly PeerId[];
    const learners = numbers(options.get("learners")) as readonly PeerId[];
    const isBootstrapped = index > 0 || voters.length > 0 || learners.length > 0;
    for (let i = 0; i < Number(args[0]); i++) {
      const id = this.#nodes.size + 1;
      const node = new ScenarioNode({
        config: this.#config(id, command),
        conf: isBootstrapped ? { ...EMPTY_CONF, voters, learners } : null,
        index,
        async: flag(command, "async-storage-writes"),
        readsByLease: options.get("read-only")?.[0] === "lease-based",
        validatesConf: !flag(command, "disable-conf-change-validation"),
        maxCommittedBytes: numberOption(command, "max-committed-size-per-ready", NO_LIMIT),
      });
      this.#nodes.set(id, node);
    }
  }

  #config(
    id: number,
    command: ScenarioCommand,
  ): ConstructorParameters<typeof ScenarioNode>[0]["config"] {
    return {
      id: id as PeerId,
      electionTicks: ELECTION_TICKS,
      heartbeatTicks: 1,
      preVote: flag(command, "prevote"),
      checkQuorum: flag(command, "checkquorum"),
      stepDownOnRemoval: flag(command, "step-down-on-removal"),
      maxInflightMsgs: numberOption(command, "inflight", NO_LIMIT),
      maxInflightBytes: NO_LIMIT,
      maxMsgBytes: NO_LIMIT,
      maxUncommittedBytes: NO_LIMIT,
      maxApplyEntries: NO_LIMIT,
      maxApplyLag: NO_LIMIT,
      learnerPromoteLag: NO_LIMIT,
    };
  }

  #tick({ args: [id] }: ScenarioCommand, times: number): void {
    for (let i = 0; i < times; i++) this.#node(id).core.tick();
  }

  #proposeConf(command: ScenarioCommand): void {
    const transition = command.options.get("transition")?.[0] ?? "auto";
    const change = parseConfChange(command.body, {
      isV1: flag(command, "v1"),
      transition: transition as ConfChange["transition"],
    });
    if (change !== null) this.#propose(this.#node(command.args[0]), { kind: "conf", change });
  }

  /** An etcd follower forwards proposals to its leader. */
  #propose(node: ScenarioNode, proposal: Proposal): void {
    const { role, leader, term } = node.core.status;
    if (role === "follower" && leader > 0) {
      node.forward({ kind: "proposal", to: leader, term, proposal });
      return;
    }
    const result = node.core.propose(proposal);
    if (result?.ok === false) this.#isDropped = true;
  }

  #sendSnapshot(from: number, to: number): void {
    const session = this.#mail.session(from, to);
    this.#mail.post(letter(this.#node(from).core.snapshotFor(to as PeerId, session)));
  }

  #send(mail: readonly Mail[]): void {
    for (const each of mail) this.#mail.post(each);
  }

  /** Replies to peers are sent; notifications to the node itself are delivered like messages. */
  #finish(node: ScenarioNode, done: Done | null): void {
    if (done === null) return;
    this.#send(done.replies.map(letter));
    for (const notification of done.notifications) {
      this.#mail.post({ kind: "notification", to: node.core.id, ...notification });
    }
  }

  #deliver({ args, options }: ScenarioCommand): void {
    const type = options.get("type")?.[0] ?? null;
    for (const id of numbers(args)) this.#deliverTo({ id, type, drop: false });
    for (const id of numbers(options.get("drop"))) this.#deliverTo({ id, type, drop: true });
  }

  /** True when there was something to deliver. */
  #deliverTo(meant: Meant): boolean {
    const mail = this.#mail.collect(meant);
    if (!meant.drop) for (const each of mail) this.#hand(each);
    return mail.length > 0;
  }

  #hand(mail: Mail): void {
    const node = this.#node(mail.to);
    if (mail.kind === "message") node.core.step(mail.message);
    else if (mail.kind === "notification") mail.notify();
    else if (mail.proposal.kind !== "transfer" || mail.term >= node.core.status.term) {
      this.#propose(node, mail.proposal);
    }
  }

  #stabilize({ args }: ScenarioCommand): void {
    const ids = args.length > 0 ? numbers(args) : [...this.#nodes.keys()];
    for (let round = 0; round < ROUNDS_MAX; round++) {
      if (!this.#stabilizeOnce(ids)) return;
    }
    throw new Error("the scenario does not stabilise");
  }

  /** True when anything moved. */
  #stabilizeOnce(ids: readonly number[]): boolean {
    const nodes = ids.map((id) => this.#node(id));
    let moved = false;
    for (const node of nodes) {
      if (!node.hasReady()) continue;
      this.#send(node.processReady());
      moved = true;
    }
    for (const id of ids) moved = this.#deliverTo({ id, type: null, drop: false }) || moved;
    for (const node of nodes) {
      while (node.hasAppendWork) {
        this.#finish(node, node.processAppendThread());
        moved = true;
      }
    }
    for (const node of nodes) {
      while (node.hasApplyWork) {
        this.#finish(node, node.processApplyThread());
        moved = true;
      }
    }
    return moved;
  }
}

const dataProposal = (text: string): Proposal => ({
  kind: "data",
  data: new TextEncoder().encode(text),
});

function required(command: ScenarioCommand, name: string): number {
  const value = command.options.get(name)?.[0];
  if (value === undefined) throw new Error(`${command.name}: ${name} is missing`);
  return Number(value);
}
