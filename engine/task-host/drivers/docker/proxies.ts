import { hasProxyCredential, isProxyVariable } from "../../../model/node/proxy-variables.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { type Environment, readDockerConfig } from "./config.ts";

/**
 * The variables that `docker run` takes from `proxies` in its configuration. Those with a
 * credential are left out, because it belongs to the node's account and any job could read it.
 */
export function configuredProxies(
  { spec, env }: Pick<TaskLaunch, "spec" | "env">,
  own: Environment,
): TaskLaunch["env"] {
  if (spec.network === "none" || Object.keys(env).some(isProxyVariable)) return {};
  const config = readDockerConfig(own);
  const proxies = config.ok ? config.value.proxies : undefined;
  const chosen = proxies?.[own["DOCKER_HOST"] ?? ""] ?? proxies?.["default"] ?? {};
  const entries = Object.entries(chosen).flatMap(([key, value]) => {
    const name = key.replace(/Proxy$/, "_proxy");
    const isUsable = typeof value === "string" && value !== "" && !hasProxyCredential(value);
    if (!isUsable || !isProxyVariable(name)) return [];
    return [name, name.toUpperCase()].map((spelling) => [spelling, value]);
  });
  return Object.fromEntries(entries);
}
