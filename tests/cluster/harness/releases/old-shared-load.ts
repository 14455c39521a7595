import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { redeemInvitation, trustNode } from "../../../../engine/client/log-in.ts";
import type { Result } from "../../../../engine/lib/result.ts";
import type { NlError } from "../../../../engine/model/error-code.ts";
import { mintJobId } from "../../../../engine/model/ids.ts";
import { parseInvitation } from "../../../../engine/model/users/invitation.ts";
import { bunRandom } from "../../../../engine/node/bun-platform.ts";
import { createKeyRequest } from "../../../../engine/security/certificates/certificates.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { ARTIFACT, type OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Credentials = { readonly ca: string; readonly cert: string; readonly key: string };
type Invited = { readonly link: string; readonly tokenId: string };
/** A run, with the cursor that it received and the one that it stored. */
type Run = {
  readonly state: string;
  readonly empty: boolean;
  readonly from: string;
  readonly to: string;
};

export const LOAD_TEAM = "buyers";
const NAME = "orders";
const FILE = "orders.json";
const REQUEST_MILLIS = 30_000;

/** Saves the numbers of the rows after the cursor. The file `last-row` stands for a database. */
const LOAD = [
  "to=$(cat last-row)",
  'test "$to" != "$NL_PREVIOUS_RESULT" || exit 99',
  `seq $((NL_PREVIOUS_RESULT + 1)) "$to" >"\${NL_OUTPUTS:-.}/${ARTIFACT}"`,
  'echo "$to"',
].join("\n");

const loaded = (from: string, to: string): Run => ({ state: "completed", empty: false, from, to });
const empty = (from: string): Run => ({ state: "completed", empty: true, from, to: "" });

/**
 * What release 1.3.0 added to the stored data: a schedule with `here` and artifacts that has a
 * cursor and empty runs, the team that shares it, and an invitation that is still unused.
 */
export class OldSharedLoad {
  readonly #cluster: OldCluster;
  /** Of a member who has joined the team under the release. */
  readonly #member: Credentials;
  readonly #unused: Invited;
  /** The expected history, oldest first. */
  readonly #runs: Run[] = [];
  #firstJobId = "";

  private constructor(cluster: OldCluster, member: Credentials, unused: Invited) {
    this.#cluster = cluster;
    this.#member = member;
    this.#unused = unused;
  }

  static async create(cluster: OldCluster): Promise<OldSharedLoad> {
    const { client, lab } = cluster;
    const invite = async (name: string): Promise<Invited> =>
      must(await client.inviteUser({ name, team: LOAD_TEAM, role: "" }));
    const member = await logIn((await invite("mia")).link);
    const work = new OldSharedLoad(cluster, member, await invite("noa"));
    mkdirSync(lab.path(NAME));
    await work.#apply(cluster.old, "0 2 1 1 *");

    work.#setLastRow(3);
    work.#firstJobId = await work.#run(client, loaded("", "3"));
    await work.#run(client, empty("3"));
    await work.#run(client, empty("3"));
    await work.#expectStored(client);
    return work;
  }

  /** As the member, who also starts a run with nothing to do, if the step has `outputs`. */
  async expectUnchanged(serverId: string): Promise<void> {
    const { now, client } = this.#cluster;
    const member = this.#connectMember(now.addressOf(serverId));
    try {
      await this.#expectStored(member);
      if (this.#cluster.isSupported) await this.#run(member, empty("3"));
    } finally {
      member.close();
    }
    const { credentials } = must(await client.listCredentials());
    const invitation = credentials.find(({ id }) => id === `token/${this.#unused.tokenId}`);
    expect(invitation).toMatchObject({ user: "noa", revoked: false });
  }

  /** The owner edits the schedule. The invited user logs in, and loads the new rows. */
  async expectToContinue(): Promise<void> {
    const { cli, now, lab, client } = this.#cluster;
    const login = ["login", this.#unused.link];
    const invited = { XDG_CONFIG_HOME: lab.path("noa"), NL_CONTEXT: "noa" };
    this.#setLastRow(5);

    await this.#apply(cli, "0 3 1 1 *");
    await output(cli, login, { XDG_CONFIG_HOME: lab.path("noa") });
    const again = await now.nl(login, { env: { XDG_CONFIG_HOME: lab.path("noa-again") } });
    const jobId = (await output(cli, ["schedule", "run", NAME], invited)).trim();
    await this.#expectRun(jobId, loaded("3", "5"));

    expect(again.stderr).toMatch(/invitation has already been used/);
    expect(await output(now, ["whoami", "-q"], invited)).toBe("noa\n");
    expect(await output(now, ["cp", `${jobId}:${ARTIFACT}`, "-"], invited)).toBe("4\n5\n");
    await this.#run(client, empty("5"));
    await this.#expectStored(client);
  }

  async #apply(program: LocalCluster, cron: string): Promise<void> {
    const { old, lab, isSupported } = this.#cluster;
    const files =
      program === old && !isSupported ? { artifacts: [ARTIFACT] } : { outputs: "optional" };
    const schedule = {
      cron,
      paused: true,
      team: LOAD_TEAM,
      here: NAME,
      resources: { cpu: 0.1 },
      run: LOAD,
      ...files,
      result: { from: "stdout" },
      carry: true,
      empty_on_exit: 99,
    };
    writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
    await output(program, ["apply", "--yes", "-f", FILE]);
  }

  #setLastRow(row: number): void {
    writeFileSync(this.#cluster.lab.path(NAME, "last-row"), `${row}\n`);
  }

  async #run(client: GrpcClient, expected: Run): Promise<string> {
    const jobId = mintJobId((n) => bunRandom().below(n));
    must(await client.runSchedule(NAME, jobId));
    await this.#expectRun(jobId, expected);
    return jobId;
  }

  async #expectRun(jobId: string, expected: Run): Promise<void> {
    const { detail } = await this.#cluster.wait(jobId);
    this.#runs.push(expected);
    const { runs } = await readSchedule(this.#cluster.client);
    expect(runs.at(-1), detail).toEqual(expected);
  }

  async #expectStored(client: GrpcClient): Promise<void> {
    const cursor = this.#runs.findLast((run) => !run.empty)?.to;
    expect(await readSchedule(client)).toEqual({ team: LOAD_TEAM, cursor, runs: this.#runs });
    expect(await this.#cluster.readArtifact(this.#firstJobId, client)).toBe("1\n2\n3\n");
  }

  #connectMember(address: string): GrpcClient {
    const credentials = this.#member;
    const options = { addresses: [address], credentials, requestTimeoutMillis: REQUEST_MILLIS };
    return this.#cluster.connectWith(options);
  }
}

/** As `nl login` does, without the cost of a process. */
async function logIn(link: string): Promise<Credentials> {
  const url = new URL(link);
  const invitation = parseInvitation(url.hash);
  if (invitation === null) throw new Error("the invitation's link is incomplete");
  const { fingerprint, token, server = url.host } = invitation;
  const trust = must(await trustNode(server, fingerprint));
  const { requestPem, keyPem } = await createKeyRequest();
  const login = must(await redeemInvitation(server, { trust, token, requestPem }));
  return { ca: login.caPem, cert: login.certificatePem, key: keyPem };
}

async function readSchedule(client: GrpcClient) {
  const { definition, carried, history = [] } = must(await client.getSchedule(NAME)).schedule ?? {};
  const runs = history.map(
    ({ state = "", empty = false, previousResult = "", storedResult = "" }): Run => ({
      state,
      empty,
      from: previousResult,
      to: storedResult,
    }),
  );
  return { team: definition?.team, cursor: carried?.value, runs };
}

function must<T>(result: Result<T, NlError>): T {
  if (!result.ok) throw new Error(`${NAME}: ${result.error.message}`);
  return result.value;
}
