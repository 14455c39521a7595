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
import { flowNotes, notesWithElements } from "./notes.ts";
import { callOptions, connectOptions } from "./options.ts";
import { mapItems, runJob } from "./run.ts";
import { Servers } from "./servers.ts";

export { JobError, NlError } from "./errors.ts";

const RETRY_MILLIS = 60_000;
const REQUEST_TIMEOUT_MILLIS = 15_000;

export function connect(options?: ConnectOptions): Client {
  const { env } = process;
  const settings = connectOptions(options);
  const { retryMillis = RETRY_MILLIS, requestTimeoutMillis = REQUEST_TIMEOUT_MILLIS } = settings;
  const servers = new Servers({
    urls: urlsOf(settings.url ?? env["NL_URL"] ?? ""),
    token: tokenOf(settings.token ?? env["NL_TOKEN"] ?? ""),
    ca: caOf(settings.ca ?? (env["NL_CA"] ? readFileSync(env["NL_CA"], "utf8") : undefined)),
    retryMillis: millisOf("retryMillis", retryMillis, 0),
    timeoutMillis: millisOf("requestTimeoutMillis", requestTimeoutMillis, 1),
  });
  return {
    submit: async (job, given) => servers.create("/v1/jobs", job, callOptions(given)),
    run: async (job, given) => runJob(servers, job, callOptions(given)),
    map: async (items, job, given) => mapItems(servers, { items, job }, callOptions(given)),
    get: async (id, given) => getJob(servers, id, callOptions(given)),
    wait: async (id, given) => {
      const options = callOptions(given);
      const job = await waitJob(servers, id, options);
      return { ...job, notes: await notesWithElements(servers, { job }, options) };
    },
    cancel: async (id, given) => cancelJob(servers, id, callOptions(given)),
    logs: (id, given) => readLogs(servers, id, callOptions(given)),
    artifacts: async (id, given) => listArtifacts(servers, id, callOptions(given)),
    artifact: async (id, path, given) => readArtifact(servers, { id, path }, callOptions(given)),
    result: async (id, given) => readResult(servers, id, callOptions(given)),
    upload: async (tar, given) => upload(servers, tar, callOptions(given)),
    submitFlow: async (flow, given) => submitFlow(servers, flow, callOptions(given)),
    getFlow: async (name, given) => getFlow(servers, name, callOptions(given)),
    waitFlow: async (name, given) => {
      const options = callOptions(given);
      const status = await waitFlow(servers, name, options);
      return { ...status, notes: await flowNotes(servers, status, options) };
    },
    cancelFlow: async (name, given) => cancelFlow(servers, name, callOptions(given)),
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

function caOf(pem: string | undefined): string | undefined {
  if (pem === undefined || pem.includes("-----BEGIN ")) return pem;
  const hint = "pass the contents of ca.pem, or set NL_CA to its path";
  throw new NlError("invalid_argument", "ca must be a certificate in PEM format", hint);
}

function millisOf(name: string, millis: number, least: number): number {
  if (typeof millis === "number" && millis >= least) return millis;
  throw new NlError("invalid_argument", `${name} must be a number of at least ${least}`);
}
