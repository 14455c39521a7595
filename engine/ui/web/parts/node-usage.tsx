import { useContext } from "react";
import type { Node } from "../../../client/client.ts";
import { bytesText, coresText, Usage } from "../usage.ts";

/** Bars for the used and reserved CPU and memory of a node. */
export function NodeUsage({ node }: { readonly node: Node }) {
  const live = useContext(Usage)?.nodes.find(({ nodeId }) => nodeId === node.id);
  return (
    <>
      <Meter
        title="CPU"
        used={live?.cpuUsedMillis ?? null}
        reserved={live?.cpuReservedMillis ?? null}
        capacity={node.cpuMillis}
        format={coresText}
      />
      <Meter
        title="Memory"
        used={live?.memoryUsedBytes ?? null}
        reserved={live?.memoryReservedBytes ?? null}
        capacity={node.memoryBytes}
        format={bytesText}
      />
    </>
  );
}

type MeterProps = {
  readonly title: string;
  readonly used: number | null;
  readonly reserved: number | null;
  readonly capacity: number;
  readonly format: (amount: number | null) => string;
};

function Meter({ title, used, reserved, capacity, format }: MeterProps) {
  const widthOf = (amount: number | null): string =>
    `${Math.min(100, ((amount ?? 0) / Math.max(1, capacity)) * 100)}%`;
  return (
    <div className="meter">
      <b>{title}</b>{" "}
      <span className="muted">
        {used === null ? "usage unknown" : `${format(used)} used`} · {format(reserved)} reserved of{" "}
        {format(capacity)}
      </span>
      <div aria-hidden="true">
        <i className="reserved" style={{ width: widthOf(reserved) }} />
        <i className="used" style={{ width: widthOf(used) }} />
      </div>
    </div>
  );
}
