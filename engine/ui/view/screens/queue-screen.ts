import type { QueuedJob } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { fit, fitRight, formatAge, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { nameCell } from "../job-columns.ts";
import { selectableLines } from "../job-list.ts";
import { type Line, plainLine, span } from "../line.ts";
import { NO_MATCH } from "../lists/row-filters.ts";
import { listedQueue, selectedJob } from "../selection.ts";

const [POSITION, ID, PRIORITY, AGE] = [3, 13, 4, 5];

/** Pending jobs in start order, with the scheduler's reason for each. */
export function queueScreen({ ui, model, size, now }: Scene, rows: number): readonly Line[] {
  const { queue } = ui;
  if (queue === null) return [plainLine("   …", "muted")];
  if (queue.total === 0) return [plainLine("   The queue is empty", "muted")];
  const listed = listedQueue(ui, model);
  if (listed.length === 0) return [NO_MATCH];
  const name = Math.min(40, Math.floor(size.columns / 4));
  const header =
    `   ${fitRight("#", POSITION)} ${fit("ID", ID)}${fit("NAME", name)} ` +
    `${fitRight("PRIO", PRIORITY)}${fitRight("AGE", AGE)}  REASON`;
  const lineOf = (queued: QueuedJob): Line => {
    const { id, position, priority, submittedAt, waitingFor } = queued;
    const job = model.jobs.get(id);
    return [
      span(`${fitRight(position === 0 ? "-" : String(position), POSITION)} ${fit(id, ID)}`),
      ...(job ? nameCell(job, name) : [span(`${fit(cleanLine(queued.name), name)} `)]),
      span(fitRight(String(priority), PRIORITY)),
      span(`${fitRight(formatAge(now - submittedAt), AGE)}  `, "muted"),
      span(cleanLine(waitingFor)),
    ];
  };
  const chosen = selectedJob(ui, model);
  const window = { at: listed.findIndex(({ id }) => id === chosen), maxRows: rows - 2 };
  const count = `   ${formatCount(listed.length)} of ${formatCount(queue.total)} pending jobs`;
  return [
    plainLine(header, "muted"),
    ...selectableLines(listed, { ...window, idOf: ({ id }) => id }, lineOf),
    plainLine(`${count}, in start order`, "muted"),
  ];
}
