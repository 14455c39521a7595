import { afterAll, expect, test } from "bun:test";
import { ROUTES } from "../../engine/api/operations/registry.ts";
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
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

const LONG_RUN = process.env["NL_FUZZ"];
const SHORT_RUN = "--phases=fuzzing --max-examples=2 --generation-deterministic";

/** The event stream never ends, and the other two would invalidate the token of all later requests. */
const EXCLUDED = ["watch", "rotateAuthority", "revokeCredential"];

/** Existing objects, so that requests get past the lookup. The first matching row applies. */
const IDS = [
  // These would wait for a job that never runs.
  ["^/v1/jobs/.*/(wait|output|input)$", "000000000001"],
  ["^/v1/jobs/.*/", "000000000002"],
  ["^/v1/(flows|schedules|templates)/.*/", "seed"],
  ["^/v1/nodes/", "n1"],
  // Not the user of the token.
  ["^/v1/users/", "seed"],
];

const FILES = {
  "schemathesis.toml": IDS.map(
    ([path, id]) =>
      `[[operations]]\ninclude-path-regex = "${path}"\nparameters = { "path.id" = "${id}" }\n`,
  ).join(""),
  "flow.yaml": "{name: seed, jobs: {a: {run: 'true'}}}",
  "apply.yaml": "{templates: {seed: {run: 'true'}}, schedules: {seed: {every: 1h, type: seed}}}",
};

const SCRIPT = `
ip link set lo up
nl() { ${cluster.shellCommand()} "$@"; }
NL_ROLES=server nl up --nodes 1 --port-base ${cluster.portBase}
trap 'nl down' EXIT
nl node ls -o json | grep '"slots": *0'
for id in 000000000001 000000000002; do nl submit --id $id -- true; done
nl cancel 000000000001
nl flow run flow.yaml
nl apply -f apply.yaml
url=$(nl status -o json | sed -n 's/.*"webAddress": *"\\([^"]*\\)".*/\\1/p')
auth="Authorization: Bearer $(nl token create)"
${toolPath("schemathesis")} run "$url/v1/openapi.json" --no-color --request-timeout 120 \\
  --header "$auth" \\
  --checks not_a_server_error,response_schema_conformance,content_type_conformance \\
  --suppress-health-check all --exclude-operation-id-regex '^(${EXCLUDED.join("|")})$' \\
  ${LONG_RUN ?? SHORT_RUN}
# The requests were still authenticated at the end.
curl -sSf -H "$auth" "$url/v1/whoami"
`;

test.skipIf(isMissing("schemathesis", "root"))(
  "schemathesis finds no server error and no response that differs from its schema",
  async () => {
    for (const [name, text] of Object.entries(FILES)) await Bun.write(lab.path(name), text);

    const { stdout } = await runProgram(["unshare", "--net", "sh", "-ec", SCRIPT], {
      cwd: lab.directory,
      env: cluster.env,
    });

    if (LONG_RUN !== undefined) console.log(stdout);
    expect(stdout).toContain(`Tested: ${ROUTES.length - EXCLUDED.length}\n`);
  },
  LONG_RUN === undefined ? 240_000 : 3_600_000,
);
