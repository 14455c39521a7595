import { readFileSync } from "node:fs";
import { NlError } from "./errors.ts";
import { cancelFlow, getFlow, submitFlow, waitFlow } from "./flows.ts";
import type { Client, ConnectOptions } from "./index.d.ts";
import {
  cancelJob,
  getJob,
  listArtifacts,
  readArtifact,
  readResult,
  upload,
  waitJob,
} from "./jobs.ts";
import { readLogs } from "./logs.ts";
import { mapItems, runJob } from "./run.ts";
import { Servers } from "./servers.ts";

export { JobError, NlError } from "./errors.ts";

const RETRY_MILLIS = 60_000;
const REQUEST_TIMEOUT_MILLIS = 15_000;

export function connect(settings: ConnectOptions = {}): Client {
  const { env } = process;
  const servers = new Servers({
    urls: urlsOf(settings.url ?? env["NL_URL"] ?? ""),
    token: tokenOf(settings.token ?? env["NL_TOKEN"] ?? ""),
    ca: settings.ca ?? (env["NL_CA"] ? readFileSync(env["NL_CA"], "utf8") : undefined),
    retryMillis: settings.retryMillis ?? RETRY_MILLIS,
    timeoutMillis: settings.requestTimeoutMillis ?? REQUEST_TIMEOUT_MILLIS,
  });
  return {
    submit: (job, options = {}) => servers.create("/v1/jobs", job, options),
    run: (job, options = {}) => runJob(servers, job, options),
    map: (items, job, options = {}) => mapItems(servers, { items, job }, options),
    get: (id, options = {}) => getJob(servers, id, options),
    wait: (id, options = {}) => waitJob(servers, id, options),
    cancel: (id, options = {}) => cancelJob(servers, id, options),
    logs: (id, options = {}) => readLogs(servers, id, options),
    artifacts: (id, options = {}) => listArtifacts(servers, id, options),
    artifact: (id, path, options = {}) => readArtifact(servers, { id, path }, options),
    result: (id, options = {}) => readResult(servers, id, options),
    upload: (tar, options = {}) => upload(servers, tar, options),
    submitFlow: (flow, options = {}) => submitFlow(servers, flow, options),
    getFlow: (name, options = {}) => getFlow(servers, name, options),
    waitFlow: (name, options = {}) => waitFlow(servers, name, options),
    cancelFlow: (name, options = {}) => cancelFlow(servers, name, options),
  };
}

function urlsOf(given: string | readonly string[]): readonly URL[] {
  const texts = (typeof given === "string" ? given.split(",") : given).map((text) => text.trim());
  const hint = "set url or NL_URL, such as https://n1.example.com:7181";
  if (texts.join("") === "") throw new NlError("invalid_argument", "no server is specified", hint);
  return texts.map((text) => {
    if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
    throw new NlError("invalid_argument", `"${text}" is not an HTTP or HTTPS URL`, hint);
  });
}

/** A token that was read from a file or a command ends with a newline. */
function tokenOf(given: NonNullable<ConnectOptions["token"]>): () => string | Promise<string> {
  if (typeof given === "function") return async () => (await given()).trim();
  if (given.trim() !== "") return () => given.trim();
  const hint = "set token or NL_TOKEN to the output of nl token create";
  throw new NlError("unauthenticated", "no token is specified", hint);
}
