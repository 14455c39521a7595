import type { ListFlowsRequest, ListFlowsResponse } from "../../../proto/gen/nl/v1/flows.ts";
import { patternTest } from "../../lib/text/text-pattern.ts";
import { failWith } from "../../model/error-code.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { allFlows, type Flow, flowById, RUNNING_FLOW } from "../../state/flows/flow.ts";
import { filterInSlices, mapInSlices, runInSlices, type Sliced } from "../history/slices.ts";
import type { Handler } from "../operations/handler.ts";
import { readView } from "../pipeline/read.ts";
import { infoOf } from "./flows.ts";

const PAGE_FLOWS = 2_000;
/** Limit on the running flows that are added to the first page. A response is encoded in one turn. */
const OLDER_RUNNING_MAX = 5_000;
/** The outcome of a step costs as much as reading this many records. */
const STEP_COST = 4;
const CURSOR = /^(\d{1,15})\.(\w+)$/;

export const listFlows: Handler<"listFlows"> = async (context, caller, request) => {
  if (request.cursor && !CURSOR.test(request.cursor)) {
    return failWith(
      "invalid_argument",
      "cursor: not a cursor of this list",
      "pass the nextCursor of the previous page",
    );
  }
  const reading = await readView(context, caller, request.stale);
  return reading.ok ? runInSlices(context, caller, flowPage(reading.value.view, request)) : reading;
};

/** A caller that passes no cursor may never read a second page, and must not miss running flows. */
export function* flowPage(
  view: ClusterView,
  { name, cursor }: Omit<ListFlowsRequest, "stale">,
): Sliced<ListFlowsResponse> {
  const index = view.appliedIndex;
  const fits = name === "" ? () => true : patternTest(name);
  const isNamed = (flow: Flow): boolean => fits(flow.name);
  const [, at, id] = CURSOR.exec(cursor ?? "") ?? [];
  const start = id === undefined ? undefined : { id, submittedAt: Number(at) };
  const found = yield* filterInSlices(allFlows(view, start), isNamed, PAGE_FLOWS + 1);
  const page = found.slice(0, PAGE_FLOWS);
  const last = found.length > PAGE_FLOWS ? page.at(-1) : undefined;
  if (last !== undefined && cursor === undefined) {
    const listed = new Set(page.map((flow) => flow.id));
    const isMissing = (flow: Flow): boolean => isNamed(flow) && !listed.has(flow.id);
    const running = view.index(RUNNING_FLOW).newestFirst(last);
    page.push(...(yield* filterInSlices(running, isMissing, OLDER_RUNNING_MAX)));
  }
  const flows = yield* mapInSlices(
    page,
    ({ jobs }) => jobs.length * STEP_COST,
    (flow) => infoOf(view, flowById(view, flow.id) ?? flow),
  );
  return { flows, index, nextCursor: last && `${last.submittedAt}.${last.id}` };
}
