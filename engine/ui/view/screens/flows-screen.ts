import type { FlowInfo } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/clean-text.ts";
import { flowCounts } from "../flow-steps.ts";
import { fit, fitRight, formatAge } from "../format.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { stateTone } from "../job-rows.ts";
import { type Line, plainLine, span } from "../line.ts";
import { listedFlows, selectedFlow } from "../selection.ts";

const [ID, STATE, AGE, ORIGIN] = [13, 12, 4, 24];
const ORIGIN_FROM = 120;

/** The list of flows: running ones first, then the newest. */
export function flowsScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, size, now } = scene;
  if (ui.flows === null) return [plainLine("   …", "muted")];
  const chosen = selectedFlow(ui);
  if (chosen === undefined) return [plainLine("   No flows yet. See: nl help flows", "muted")];
  const name = Math.min(40, Math.floor(size.columns / 5));
  const origin = size.columns < ORIGIN_FROM ? 0 : ORIGIN;
  const header =
    `   ${fit("ID", ID)}${fit("NAME", name)} ${fit("STATE", STATE)}${fitRight("AGE", AGE)}` +
    `  ${fit("STARTED BY", origin)}STEPS`;
  const lineOf = (flow: FlowInfo): Line => {
    const { glyph, tone } = stateTone(flow);
    const by = flow.schedule === "" ? flow.principal : `schedule ${flow.schedule}`;
    return [
      span(`${fit(flow.id, ID)}${fit(cleanLine(flow.name), name)} `),
      span(fit(`${glyph} ${flow.state}`, STATE), tone),
      span(`${fitRight(formatAge(now - flow.submittedAt), AGE)}  `, "muted"),
      span(fit(`${cleanLine(by)} `, origin)),
      span(flow.failedStep === "" ? "" : `at ${cleanLine(flow.failedStep)}: `, "error"),
      span(flowCounts(flow), "muted"),
    ];
  };
  const flows = listedFlows(ui);
  const window = { at: flows.indexOf(chosen), maxRows: rows - 1 };
  return [plainLine(header, "muted"), ...selectableLines(flows, window, lineOf)];
}
