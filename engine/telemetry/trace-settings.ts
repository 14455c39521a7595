import { orNull } from "../lib/result.ts";
import { isSampled } from "../model/jobs/trace-ids.ts";

type Environment = Readonly<Record<string, string | undefined>>;
type Pairs = Readonly<Record<string, string>>;

export type TraceSettings = {
  /** The collector's OTLP/HTTP endpoint: `http://host:4318/v1/traces`. */
  readonly endpoint: string;
  readonly headers: Pairs;
  /** Files of the collector's CA and of a client certificate; each may be empty. */
  readonly tls: Readonly<Record<"ca" | "cert" | "key", string>>;
  readonly isCompressed: boolean;
  readonly timeoutMillis: number;
  readonly resource: Pairs;
  readonly delayMillis: number;
  readonly queueMax: number;
  readonly batchMax: number;
};

/** Null settings turn tracing off. Each warning names a variable that is not obeyed. */
type Tracing = { readonly settings: TraceSettings | null; readonly warnings: readonly string[] };

/** Variables for other signals do not concern traces. */
const OTHER_SIGNALS = /^OTEL_(?:EXPORTER_OTLP_)?(?:METRICS?|LOGS?|BLRP|LOGRECORD)_/;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?:[:/]|$)/;

/** Reads the standard variables of the OpenTelemetry SDK and its OTLP exporter. */
export function traceSettingsOf(env: Environment): Tracing {
  const variables = new Variables(env);
  const endpoint = endpointOf(variables);
  const isDisabled = variables.text("OTEL_SDK_DISABLED").toLowerCase() === "true";
  const exporters = variables.text("OTEL_TRACES_EXPORTER") || "otlp";
  const isNeverSampled = env["OTEL_TRACES_SAMPLER"] === "always_off";
  if (endpoint === "" || isDisabled || exporters === "none" || isNeverSampled) {
    return { settings: null, warnings: [] };
  }
  const off = (why: string) => ({ settings: null, warnings: [`${why}; no traces are exported`] });
  const protocol = variables.exporter("PROTOCOL");
  if (variables.text(protocol) === "grpc") {
    return off(`${protocol}=grpc is not supported: use http/json and the collector's port 4318`);
  }
  if (!exporters.split(",").includes("otlp")) return off("OTEL_TRACES_EXPORTER must be otlp");
  if (!URL.canParse(endpoint)) return off(`${variables.exporter("ENDPOINT")} is not a URL`);
  variables.choice(protocol, ["http/json"]);
  variables.choice("OTEL_TRACES_EXPORTER", ["otlp"]);
  variables.choice("OTEL_TRACES_SAMPLER", ["parentbased_always_on", "always_on"]);
  return { settings: settingsOf(variables, endpoint), warnings: variables.warnings() };
}

/** OpenTelemetry's default sampler follows the decision of the parent span. */
export const isExported = (
  jobEnv: Readonly<Record<string, string>>,
  nodeEnv: Readonly<Record<string, string | undefined>>,
): boolean => nodeEnv["OTEL_TRACES_SAMPLER"] === "always_on" || isSampled(jobEnv);

function settingsOf(variables: Variables, endpoint: string): TraceSettings {
  const option = (name: string): string => variables.text(variables.exporter(name));
  const resource = variables.pairs("OTEL_RESOURCE_ATTRIBUTES");
  const service = variables.text("OTEL_SERVICE_NAME") || resource["service.name"] || "nl";
  return {
    endpoint,
    headers: variables.pairs(variables.exporter("HEADERS")),
    tls: {
      ca: option("CERTIFICATE"),
      cert: option("CLIENT_CERTIFICATE"),
      key: option("CLIENT_KEY"),
    },
    isCompressed: variables.choice(variables.exporter("COMPRESSION"), ["none", "gzip"]) === "gzip",
    timeoutMillis: variables.count(variables.exporter("TIMEOUT"), 10_000),
    resource: { ...resource, "service.name": service },
    delayMillis: variables.count("OTEL_BSP_SCHEDULE_DELAY", 1_000),
    // A job has five spans, and one log entry can finish thousands of jobs.
    queueMax: variables.count("OTEL_BSP_MAX_QUEUE_SIZE", 50_000),
    batchMax: variables.count("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 512),
  };
}

/** Without a scheme the default is TLS, because headers hold API keys; loopback needs none. */
function endpointOf(variables: Variables): string {
  const name = variables.exporter("ENDPOINT");
  const given = variables.text(name);
  if (given === "") return "";
  const url = name.includes("TRACES") ? given : `${given.replace(/(?<!\/)\/+$/, "")}/v1/traces`;
  const insecure = variables.text(variables.exporter("INSECURE")).toLowerCase();
  const isPlain = insecure === "" ? LOOPBACK.test(url) : insecure === "true";
  return url.includes("://") ? url : `${isPlain ? "http" : "https"}://${url}`;
}

/** Remembers which variables were read, so that all others can be reported. */
class Variables {
  readonly #env: Environment;
  readonly #read = new Set<string>();
  readonly #warnings: string[] = [];

  constructor(env: Environment) {
    this.#env = env;
  }

  text(name: string): string {
    this.#read.add(name);
    return this.#env[name]?.trim() ?? "";
  }

  /** The variable that holds an exporter option: the one for traces overrides the general one. */
  exporter(option: string): string {
    const [general, own] = [`OTEL_EXPORTER_OTLP_${option}`, `OTEL_EXPORTER_OTLP_TRACES_${option}`];
    this.#read.add(general);
    return this.text(own) === "" ? general : own;
  }

  /** The first choice is the default. */
  choice(name: string, choices: readonly [string, ...string[]]): string {
    const text = this.text(name).toLowerCase();
    if (choices.includes(text)) return text;
    if (text !== "") this.#warnings.push(`${name}=${text} is not supported; using ${choices[0]}`);
    return choices[0];
  }

  count(name: string, otherwise: number): number {
    const text = this.text(name);
    if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
    if (text !== "") this.#warnings.push(`${name} is not a positive integer; using ${otherwise}`);
    return otherwise;
  }

  /** `KEY=VALUE,…` with URL-encoded values, which may be secret and are never logged. */
  pairs(name: string): Pairs {
    const items = this.text(name).split(",").filter(Boolean);
    const found = items.map((item) => /^\s*([^=\s]+)\s*=(.*)$/.exec(item));
    if (found.includes(null)) this.#warnings.push(`${name} has an item that is not KEY=VALUE`);
    const valid = found.filter((match) => match !== null);
    return Object.fromEntries(valid.map(([, key, value = ""]) => [key, decoded(value.trim())]));
  }

  warnings(): readonly string[] {
    const unread = Object.keys(this.#env)
      .filter((name) => name.startsWith("OTEL_") && this.#env[name] !== "")
      .filter((name) => !this.#read.has(name) && !OTHER_SIGNALS.test(name));
    return [...this.#warnings, ...unread.map((name) => `${name} is not supported and is ignored`)];
  }
}

function decoded(text: string): string {
  return orNull(() => decodeURIComponent(text)) ?? text;
}
