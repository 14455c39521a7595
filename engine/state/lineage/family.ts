import type { JobId } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { flowById } from "../flows/flow.ts";
import { firstFlowId } from "./flow-chain.ts";
import { Lineage, type Member } from "./lineage.ts";
import { type Run, runOf } from "./run.ts";

export type Found = { readonly run: Run; readonly earlier: JobId };

/**
 * All runs that rerun links connect. A full rerun of a flow is a run of its own, so each step gets
 * a new lineage in it, which replaces nothing in the earlier flow. Valid until a job is deleted.
 * Only `find-lineage.ts` changes it.
 */
export class Family {
  /** Oldest first. */
  readonly lineages: Lineage[] = [];
  /** An element that has been rerun is listed too, as the run of its array. */
  readonly members = new Map<JobId, Member>();
  readonly #view: ClusterView;
  /** The link of each flow that decided the lineages. It changes if the record comes or goes. */
  readonly #flowLinks = new Map<string, string | undefined>();
  readonly #expected: { readonly id: JobId; readonly earlier: JobId }[] = [];
  #changeCount: number;

  /** `found` is in submission order. */
  constructor(view: ClusterView, found: readonly Found[]) {
    this.#view = view;
    this.#changeCount = view.changeCount;
    for (const one of found) this.#add(one);
  }

  /** Notes a new run for `catchUp`. */
  expect(id: JobId, earlier: JobId): void {
    this.#expected.push({ id, earlier });
  }

  /**
   * Makes it equal to a family that is collected now, which apply relies on. Returns false if it
   * cannot, and must then be discarded.
   */
  catchUp(): boolean {
    const view = this.#view;
    if (this.#changeCount === view.changeCount) return true;
    for (const [id, link] of this.#flowLinks) if (flowLink(view, id) !== link) return false;
    if (!this.lineages.every((lineage) => lineage.catchUp())) return false;
    for (const { id, earlier } of this.#expected.splice(0)) {
      this.#add({ run: runOf(view, id), earlier });
    }
    this.#changeCount = view.changeCount;
    return true;
  }

  #add({ run, earlier: id }: Found): void {
    const view = this.#view;
    const earlier = this.members.get(id) ?? null;
    if (earlier !== null && run.job?.links?.array) {
      this.members.set(run.id, earlier);
      return;
    }
    const links = this.#flowLinks;
    for (let flow = run.flow; flow !== "" && !links.has(flow); flow = links.get(flow) ?? "") {
      links.set(flow, flowLink(view, flow));
    }
    const firstFlow = run.flow && firstFlowId(view, run.flow);
    const isSameRun = earlier !== null && continues(view, { run, firstFlow }, earlier.lineage);
    const lineage = isSameRun ? earlier.lineage : new Lineage(view, firstFlow);
    if (!isSameRun) this.lineages.push(lineage);
    this.members.set(run.id, lineage.add(run, earlier));
  }
}

const flowLink = (view: ClusterView, id: string): string | undefined =>
  flowById(view, id)?.progress?.rerunOf;

function continues(
  view: ClusterView,
  { run, firstFlow }: { readonly run: Run; readonly firstFlow: string },
  lineage: Lineage,
): boolean {
  if (firstFlow === "" || firstFlow === lineage.firstFlow) return true;
  // The records of the flows may no longer show it, but some elements need the others.
  return run.isPartial && flowLink(view, run.flow) !== "";
}
