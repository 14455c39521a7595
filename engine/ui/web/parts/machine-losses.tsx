import type { Losses } from "../../../model/node/losses.ts";
import { lossEffects, machinesAtRisk, survivalText } from "../../view/loss-text.ts";
import { LOSSES_MILLIS, lossesKey } from "../../view/losses-key.ts";
import type { Model } from "../../view/model.ts";
import { nodeNames } from "../../view/node-order.ts";
import { every, useRequest } from "../use-request.ts";
import { TableHead } from "./table-head.tsx";
import { useFirstRows } from "./use-first-rows.tsx";

const MACHINES_LISTED = 10;

/** Null while it is unknown. An earlier answer would promise what may no longer hold. */
export function useLosses(model: Model, now: number): Losses | null {
  const { value, problem } = useRequest<Losses>(
    model.status?.leaderId ? "/v1/losses" : null,
    `${every(LOSSES_MILLIS, now)} ${lossesKey(model)}`,
  );
  return problem === null ? value : null;
}

/** What stops if each machine is lost. Renders nothing for one machine or one server. */
export function MachineLosses({ losses }: { readonly losses: Losses }) {
  const { rows, toggle } = useFirstRows(machinesAtRisk(losses), MACHINES_LISTED, "machines");
  if (rows.length === 0) return null;
  return (
    <section aria-labelledby="machines">
      <h2 id="machines">Machines</h2>
      <div className="wide card">
        <table>
          <TableHead titles={["Machine", "If it is lost"]} />
          <tbody>
            {rows.map((machine) => (
              <tr key={machine.name}>
                <th scope="row">
                  {machine.name} <small className="muted">{nodeNames(machine.nodes)}</small>
                </th>
                <td>
                  {lossEffects(machine).map((effect) => (
                    <div key={effect}>{effect}</div>
                  ))}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {toggle}
      <p className="muted">The cluster survives {survivalText(losses)}.</p>
    </section>
  );
}
