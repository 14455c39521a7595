import { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import { DiagnosisService } from "../../../proto/gen/nl/v1/diagnosis.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { ReadLocalUsage } from "../../model/usage/local-usage.ts";
import type { GivenSettings } from "../../model/wire/backup-manifest.ts";
import type { ServedRpc } from "../../model/wire/rpc.ts";
import type { NodeDiagnosis } from "../../platform/node-diagnosis.ts";
import type { ReloadSettings } from "../../platform/reload-settings.ts";
import type { HeldCertificates } from "../../security/certificates/held-certificates.ts";
import { readWorkerBlobs, type WorkerBlobs } from "../blobs/worker-blobs.ts";
import { answerExec } from "../jobs/exec.ts";
import { signalHere } from "../jobs/signal-job.ts";
import { readSettings } from "../nodes/read-settings.ts";
import { reloadHere } from "../nodes/reload-settings.ts";
import { renewHere, trustHere } from "../nodes/renew-worker.ts";
import { mailHere } from "../notifications/mail-on-node.ts";
import { type HeldHere, readLocalOutput } from "../output/output-source.ts";
import { readLocalArtifacts } from "../output/read-artifacts.ts";
import { readLocalUsage } from "../usage/live-usage.ts";
import type { Api } from "./api.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import { answerForwarded } from "./forwarded.ts";

export type WorkerApiOptions = HeldHere &
  WorkerBlobs &
  Pick<ApiContext, "mailAccount"> & {
    readonly readLocalUsage: ReadLocalUsage;
    readonly reloadSettings: ReloadSettings;
    readonly givenSettings: () => GivenSettings;
    readonly diagnosis: NodeDiagnosis;
    /** Null: no attempt of that job runs here. */
    readonly runningAttempt: (jobId: string) => AttemptId | null;
    /** False after a start, until the task host has reported its tasks. */
    readonly knowsAttempts: () => boolean;
    readonly serverAddresses: () => readonly string[];
    readonly certificates: HeldCertificates;
  };

type Answering = (request: Buffer) => Promise<Result<Uint8Array, NlError>>;

/**
 * The API of a worker node, which only servers may call: read output and artifacts, send input and
 * signals, and reload settings. The server has already authorized the user. Other workers may
 * read the inputs of their attempts.
 */
export function createWorkerApi(options: WorkerApiOptions): Api {
  const { nodeId, isServer } = options;
  const elsewhere = (): NlError => {
    const servers = options.serverAddresses();
    const message = `${nodeId} is a worker and does not serve this call`;
    return { ...nlError("refused", message, `use a server: --addr ${servers.join(",")}`), servers };
  };
  const reject = ({ principal }: Caller): NlError | null =>
    principal.kind === "node" && !principal.personal && isServer(principal.nodeId)
      ? null
      : elsewhere();
  const none = async function* (): AsyncGenerator<Result<never, NlError>> {
    yield err(elsewhere());
  };
  const answers = answersOf(options);
  const answer: Api["call"] = async (path, _caller, bytes) =>
    (await answers.get(path)?.(bytes)) ?? err(elsewhere());
  return {
    start: () => {},
    stop: () => {},
    call: async (path, caller, request) =>
      path === BlobsService.readBlobs.path
        ? readWorkerBlobs(options, caller, request)
        : err(elsewhere()),
    leaderAddress: () => "",
    nodes: () => [],
    reject: async () => elsewhere(),
    forwarded: async (hop, request) => {
      const rejection = reject(hop);
      return rejection === null ? answerForwarded(answer, hop, request) : err(rejection);
    },
    readOutput: none,
    readLocalOutput: (caller, request) =>
      reject(caller) === null ? readLocalOutput(options, caller, request) : none(),
    readArtifacts: none,
    readLocalArtifacts: (caller, request) =>
      reject(caller) === null ? readLocalArtifacts(options, caller, request) : none(),
    saveBackup: none,
    saveTimedBackup: none,
    saveSnapshot: none,
    noteOversizedDelivery: async () => {},
    watch: async () => err(elsewhere()),
    readResult: async () => err(elsewhere().message),
    readBlob: async () => err(elsewhere().message),
    openSecrets: async () => [],
    readExcerpt: () => Promise.resolve(""),
    readChanges: () => Promise.resolve(new Map()),
    mailOnNode: async () => err(elsewhere()),
    submitStream: () => err(elsewhere()),
  };
}

/** The handlers for calls to a job that runs here, and to the node itself. */
function answersOf(options: WorkerApiOptions): ReadonlyMap<string, Answering> {
  const { nodeId, tasks, runningAttempt, knowsAttempts, certificates } = options;
  // An attempt that is not known yet may be running. Clients retry after this error.
  const notReady = () =>
    failWith("unreachable", `node ${nodeId} has not reached its task host yet`, "try again");
  return new Map([
    answering(JobsService.writeInput, async ({ jobId, ...chunk }) => {
      if (!knowsAttempts()) return notReady();
      const attemptId = runningAttempt(jobId);
      // A finished job reads no more input.
      if (attemptId === null) return ok({ offset: chunk.offset, closed: true });
      const taken = await tasks.writeInput({ attemptId, ...chunk });
      return taken.ok ? taken : failWith("unreachable", taken.error, "submit the job again");
    }),
    answering(JobsService.signalJob, async (request) =>
      knowsAttempts() ? signalHere(options, runningAttempt(request.jobId), request) : notReady(),
    ),
    answering(NodesService.readLocalUsage, () => readLocalUsage(options)),
    answering(DiagnosisService.readNodeLog, ({ lines }) => options.diagnosis.readLog(lines)),
    answering(DiagnosisService.checkNode, () => options.diagnosis.check()),
    answering(UpkeepService.mailAccount, (mail) => mailHere(options, mail)),
    answering(UpkeepService.readSettings, () => readSettings(options)),
    answering(UpkeepService.reloadSettings, () => reloadHere(options)),
    answering(UpkeepService.renewNode, (request) => renewHere(nodeId, certificates, request)),
    answering(UpkeepService.holdAuthorities, (request) => trustHere(nodeId, certificates, request)),
    answering(ProgramsService.exchange, (request) => answerExec(tasks, request)),
  ]);
}

const answering = <Req, Res>(
  rpc: ServedRpc<Req, Res>,
  answer: (request: Req) => Promise<Result<Res, NlError>>,
): readonly [string, Answering] => [
  rpc.path,
  async (bytes) => {
    const answered = await answer(rpc.requestDeserialize(bytes));
    return answered.ok ? ok(rpc.responseSerialize(answered.value)) : answered;
  },
];
