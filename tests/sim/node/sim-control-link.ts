import { err, type Result } from "../../../engine/lib/result.ts";
import { type NlError, nlError } from "../../../engine/model/error-code.ts";
import { NOBODY, type PeerId } from "../../../engine/model/ids.ts";
import type { Done } from "../../../engine/platform/completion.ts";
import type { ControlLink } from "../../../engine/platform/control-link.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimProcess } from "../world/sim-process.ts";
import type { Machine } from "./machine.ts";
import type { SimNode } from "./sim-node.ts";

export type LeaderCall = <T>(
  done: Done<T, NlError>,
  serve: (leader: SimNode, answer: Done<T, NlError>) => void,
) => void;

const CALL_MILLIS_MAX = 1_200;

/** Calls from a node's executor to its presumed leader, over the faulty network. */
export function simControlLink(
  cluster: SimCluster<SimNode>,
  self: PeerId,
  { process, machine }: { readonly process: SimProcess; readonly machine: Machine },
): ControlLink {
  const call = leaderCalls(cluster, { peerId: self, process });
  return {
    heartbeat: (beat, done) => {
      call(done, ({ duties }, answer) => duties.heartbeat(beat, answer));
      process.beatLeft();
    },
    report: (reports, done) => {
      if (machine.delayedReports === null) {
        call(done, ({ duties }, answer) => duties.report(reports, answer));
        return;
      }
      machine.delayedReports.push(reports);
      onceWithin(process, done);
    },
    register: (node, done) => call(done, ({ duties }, answer) => duties.register(node, answer)),
  };
}

/** Calls the node that `guide` considers the leader. Request and response may be lost. */
export function leaderCalls(
  cluster: SimCluster<SimNode>,
  { peerId: self, process }: { readonly peerId: PeerId; readonly process: SimProcess },
  guide = (): PeerId => self,
): LeaderCall {
  return (done, serve) => {
    const answer = onceWithin(process, done);
    const server = cluster.driver(guide());
    const leader = server?.isStarted ? server.replica.status().leader : NOBODY;
    if (leader === NOBODY) {
      process.soon(() => answer(err(nlError("no_leader", "nobody leads", "try again"))));
      return;
    }
    cluster.network.packet(self, leader, () => {
      cluster.within(leader, (node) => {
        // A server listens only after its replica has started.
        if (!node.isStarted) return;
        serve(node, (result) => {
          cluster.network.packet(leader, self, () => process.run(() => answer(result)));
        });
      });
    });
  };
}

/** The first answer counts; none in time is `indefinite`. */
function onceWithin<T>(process: SimProcess, done: Done<T, NlError>): Done<T, NlError> {
  let isAnswered = false;
  const answer = (result: Result<T, NlError>): void => {
    if (isAnswered) return;
    isAnswered = true;
    cancel();
    done(result);
  };
  const cancel = process.after(CALL_MILLIS_MAX, () => {
    answer(err(nlError("indefinite", "the leader did not answer in time", "try again")));
  });
  return answer;
}
