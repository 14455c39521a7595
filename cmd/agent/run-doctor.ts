import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { ok, orNull, type Result } from "../../engine/lib/result.ts";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import { CHECK_MILLIS_MAX, type NodeFindings } from "../../engine/model/node/diagnosis.ts";
import { selfCommand } from "../cli/process/self-command.ts";

/** These would select another cluster or identity than the node's own. */
const CLIENT_VARIABLES = ["NL_ADDR", "NL_CONTEXT", "NL_CA", "NL_CERT", "NL_KEY"];

/** Runs `nl doctor` in a process of its own, because its checks would block the node's event loop. */
export async function runDoctor(directory: string): Promise<Result<NodeFindings, NlError>> {
  const hint = `run it on that machine: nl doctor --data ${directory}`;
  const variables = Object.entries(process.env).filter(
    ([name]) => !CLIENT_VARIABLES.includes(name),
  );
  const doctor = orNull(() =>
    Bun.spawn([...selfCommand("doctor", "--data", directory, "-o", "json")], {
      env: Object.fromEntries(variables),
      cwd: "/",
      stderr: "ignore",
      timeout: CHECK_MILLIS_MAX,
      killSignal: "SIGKILL",
    }),
  );
  if (doctor === null) return failWith("wrong_state", "the node cannot start nl doctor", hint);
  const report = tryParseJson(await doctor.stdout.text());
  const code = await doctor.exited;
  const findings = isMapping(report) && report["findings"];
  if (Array.isArray(findings)) return ok({ findings });
  const end = doctor.signalCode === "SIGKILL" ? "did not finish in time" : `exited with ${code}`;
  return failWith("wrong_state", `nl doctor ${end} on the node`, hint);
}
