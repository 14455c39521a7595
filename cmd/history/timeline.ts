import { localZone } from "../../engine/lib/time/local-time.ts";
import { timelineRecord } from "../../engine/records/timeline-record.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { chartWidth, timelineLines } from "../../engine/ui/view/history/timeline-lines.ts";
import { type Args, givenFlag, integerFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { periodFlags, timeArg } from "../cli/input/time-flags.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withClient } from "../connection/with-client.ts";
import { selectedNodeId } from "../jobs/select/node-filter.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { printLines } from "../print/print-lines.ts";

const LIMIT_DEFAULT = 40;
const LIMIT_MAX = 1_000;
const FILTERS = ["name", "node", "limit"] as const;

const FLAGS = {
  since: timeArg("Start the chart at this time"),
  until: timeArg("End the chart at this time"),
  by: valueFlag("KEY", "Arrange by node or by step (default: node, or step for a flow)"),
  name: valueFlag("NAME", "Filter by name; * matches any text"),
  node: valueFlag("NODE", "Filter by node"),
  limit: integerFlag(`Show the N jobs that took longest (default ${LIMIT_DEFAULT})`, {
    min: 1,
    max: LIMIT_MAX,
  }),
};

type TimelineArgs = Args<typeof FLAGS>;

export const timeline = command({
  name: "timeline",
  summary: "Show a Gantt chart of the last day's jobs, or of a flow with its critical path",
  operation: "History.GetTimeline",
  examples: ["nl timeline", "nl timeline --since 22:00 --until 06:00", "nl timeline nightly"],
  args: FLAGS,
  positionals: { name: "FLOW", min: 0, max: 1 },
  run: (args, world) => {
    const [flow = ""] = args.positionals;
    const filter = givenFlag(args, FILTERS);
    if (flow !== "" && filter !== undefined) {
      throw new UsageError(
        `a flow cannot be combined with --${filter}`,
        "its chart has every step",
      );
    }
    const by = arrangementOf(args, flow === "" ? "node" : "step");
    const isChart = isForPeople(outputFormat(args));
    const request = {
      ...periodFlags(args, world),
      flow,
      name: args.name ?? "",
      nodeId: args.node ?? "",
      limit: args.limit ?? LIMIT_DEFAULT,
      foldArrays: isChart,
      buckets: isChart ? chartWidth(world.columns) : 0,
    };
    return withClient({ args, world }, async (client) => {
      const nodeId = await selectedNodeId(client, { nodeId: request.nodeId });
      const answer = orFail(await client.getTimeline({ ...request, nodeId }));
      if (!isChart) {
        const ids = answer.rows.map(({ jobId }) => jobId);
        printData(versioned(timelineRecord(answer)), ids, { args, world });
        if (ids.length < answer.total) {
          world.err(`showing ${ids.length} of ${answer.total}; more with --limit\n`);
        }
      } else if (answer.total === 0) {
        world.err("no stored job ran or waited in that period; try an earlier --since\n");
      } else {
        const timezone = localZone();
        printLines(timelineLines(answer, { by, columns: world.columns, timezone }), world);
      }
    });
  },
});

function arrangementOf(args: TimelineArgs, fallback: "node" | "step"): "node" | "step" {
  const by = args.by ?? fallback;
  if (by === "node" || by === "step") return by;
  throw new UsageError(`--by takes node or step, not "${by}"`);
}
