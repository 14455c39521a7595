import type { Job, Node } from "../../../client/client.ts";
import { useRequest } from "../use-request.ts";

type Explanation = {
  readonly nodes: readonly { readonly nodeId: string; readonly reason: string }[];
};

type WaitingProps = { readonly job: Job; readonly nodes: ReadonlyMap<string, Node> };

/** Why each node cannot run a pending job. Renders nothing if the reason is unrelated to nodes. */
export const WhyWaiting = ({ job, nodes }: WaitingProps) =>
  job.state === "pending" ? <Reasons job={job} nodes={nodes} /> : null;

function Reasons({ job: { id, reason }, nodes }: WaitingProps) {
  // A node's reason may change when its load or eligibility changes.
  const change = [...nodes.values()].map(
    ({ running, assigned, eligibility, liveness }) =>
      `${running} ${assigned} ${eligibility} ${liveness}`,
  );
  const path = `/v1/jobs/${encodeURIComponent(id)}/explain`;
  const { value } = useRequest<Explanation>(path, `${reason} ${change}`);
  if (value === null || value.nodes.length === 0) return null;
  return (
    <dl className="facts card">
      {value.nodes.map(({ nodeId, reason: words }) => (
        <div key={nodeId}>
          <dt>{nodeId}</dt>
          <dd>{words}</dd>
        </div>
      ))}
    </dl>
  );
}
