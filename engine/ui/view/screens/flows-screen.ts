import type { FlowInfo } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { flowCounts, flowState } from "../flow-steps.ts";
import { fit, fitRight, formatAge } from "../format.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { type Line, plainLine, span } from "../line.ts";
import { NO_MATCH } from "../lists/row-filters.ts";
import { runDate, runDuration } from "../runs/run-text.ts";
import { listedFlows, selectedFlow } from "../selection.ts";

const [ID, STATE, TOOK, AGE, ORIGIN] = [13, 12, 6, 5, 24];
/** Screen widths from which these columns are shown. */
const [DATE_FROM, ORIGIN_FROM] = [76, 140];

/** The list of flows: running ones first, then the newest. */
export function flowsScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, size, now } = scene;
  if (ui.flows === null) return [plainLine("   …", "muted")];
  const chosen = selectedFlow(ui);
  if (chosen === undefined && (ui.draft || ui.filterText)) return [NO_MATCH];
  if (chosen === undefined) return [plainLine("   No flows yet. See: nl help flows", "muted")];
  const name = Math.min(40, Math.floor(size.columns / 7));
  const origin = size.columns < ORIGIN_FROM ? 0 : ORIGIN;
  const flows = listedFlows(ui);
  const times = flows.flatMap(({ scheduledAt }) => scheduledAt ?? []);
  const hasSeconds = times.some((at) => at % 60_000 >= 1_000);
  const date = times.length === 0 || size.columns < DATE_FROM ? 0 : hasSeconds ? 20 : 17;
  const header =
    `   ${fit("ID", ID)}${fit("NAME", name)} ${fit("SCHEDULED", date)}${fit("STATE", STATE)}` +
    `${fitRight("TOOK", TOOK)}${fitRight("AGE", AGE)}  ${fit("STARTED BY", origin)}STEPS`;
  const lineOf = (flow: FlowInfo): Line => {
    const { glyph, tone, word } = flowState(flow);
    const by = flow.schedule === "" ? flow.principal : `schedule ${flow.schedule}`;
    return [
      span(`${fit(flow.id, ID)}${fit(cleanLine(flow.name), name)} `),
      span(fit(runDate(flow.scheduledAt, flow.timezone), date)),
      span(fit(`${glyph} ${word}`, STATE), tone),
      span(fitRight(runDuration(flow, now), TOOK), "muted"),
      span(`${fitRight(formatAge(now - flow.submittedAt), AGE)}  `, "muted"),
      span(fit(`${cleanLine(by)} `, origin)),
      span(flow.newerRun === undefined ? "" : `by ${flow.newerRun}; `, "muted"),
      span(flow.failedStep === "" ? "" : `${cleanLine(flow.failedStep)}: `, tone),
      span(flowCounts(flow), "muted"),
    ];
  };
  const window = { at: flows.indexOf(chosen), maxRows: rows - 1 };
  return [
    plainLine(header, "muted"),
    ...selectableLines(flows, { ...window, idOf: ({ id }) => id }, lineOf),
  ];
}
