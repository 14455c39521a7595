import { afterAll, expect, test } from "bun:test";
import { ROUTES } from "../../engine/api/http/routes.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { isMissing, toolPath } from "../support/requirements.ts";
import { runProgram } from "./run-program.ts";

/**
 * Generated requests contain arbitrary commands, images and URLs. The node is therefore a server
 * that runs no jobs, in a network namespace that has only loopback.
 *
 * For a long run: NL_FUZZ="--max-examples=200" scripts/bun test ./tests/integrations/schemathesis.test.ts
 */

const lab = new Lab();
const cluster = await LocalCluster.place(lab, "dev");
afterAll(() => lab.close());

const LONG_RUN = process.env["NL_FUZZ"];
const SHORT_RUN = "--phases=fuzzing --max-examples=2 --generation-deterministic";

/** Event streams never end, and a job that never runs is waited for until the timeout. */
const ENDLESS = "watch|waitJob|readOutput|writeInput";

const SCRIPT = `
ip link set lo up
nl() { ${cluster.shellCommand()} "$@"; }
NL_ROLES=server nl up --nodes 1 --port-base ${cluster.portBase} >&2
trap 'nl down >&2' EXIT
nl node ls -o json >nodes.json
grep -q '"slots": *0' nodes.json
url=$(nl status -o json | sed -n 's/.*"webAddress": *"\\([^"]*\\)".*/\\1/p')
${toolPath("schemathesis")} run "$url/v1/openapi.json" --no-color \\
  --header "Authorization: Bearer $(nl token create)" \\
  --checks not_a_server_error,response_schema_conformance,content_type_conformance \\
  --suppress-health-check all --exclude-operation-id-regex '^(${ENDLESS})$' \\
  ${LONG_RUN ?? SHORT_RUN}
nl whoami >&2
`;

test.skipIf(isMissing("schemathesis", "root"))(
  "schemathesis finds no server error and no response that differs from its schema",
  async () => {
    const { stdout } = await runProgram(["unshare", "--net", "sh", "-ec", SCRIPT], {
      cwd: lab.directory,
      env: cluster.env,
    });

    if (LONG_RUN !== undefined) console.log(stdout);
    expect(stdout).toContain(`Tested: ${ROUTES.length - ENDLESS.split("|").length}\n`);
  },
  LONG_RUN === undefined ? 240_000 : 3_600_000,
);
