import { formatAge } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import { notableEvents } from "../../view/peer-rows.ts";

const EVENTS_LISTED = 10;

/** The latest leader changes, node statuses, drains and pauses, newest first. */
export function ClusterEvents({ model, now }: { readonly model: Model; readonly now: number }) {
  const events = notableEvents(model).toReversed().slice(0, EVENTS_LISTED);
  if (events.length === 0) return null;
  return (
    <section aria-labelledby="events">
      <h2 id="events">Cluster events</h2>
      <div className="wide card">
        <table>
          <tbody>
            {events.map(({ at, text }) => (
              <tr key={`${at} ${text}`}>
                <td className="muted" title={new Date(at).toLocaleString()}>
                  {formatAge(now - at)} ago
                </td>
                <td>{text}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
