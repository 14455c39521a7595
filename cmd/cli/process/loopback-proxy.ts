const PROXY_VARIABLE = /^(?:https?|all)_proxy$/i;
const LOOPBACK = "localhost,127.0.0.0/8,::1";

/**
 * The runtime sends even requests to this machine through HTTP_PROXY, where loopback is another
 * machine. NO_PROXY is the only setting that reaches `fetch`, the S3 client and libraries alike.
 */
export function exemptLoopbackFromProxy(env: Record<string, string | undefined>): void {
  if (!Object.keys(env).some((name) => PROXY_VARIABLE.test(name) && env[name])) return;
  const own = env["no_proxy"] || env["NO_PROXY"] || "";
  if (own === "*" || own.endsWith(LOOPBACK)) return;
  const exempt = own === "" ? LOOPBACK : `${own},${LOOPBACK}`;
  env["no_proxy"] = exempt;
  env["NO_PROXY"] = exempt;
}
