import { handledRights, RIGHTS, scopesOf } from "../launcher/landlock.ts";
import type { Isolation, StarterRules } from "../process/sandbox.ts";
import { type FilterMachine, seccompFilter } from "../seccomp/seccomp-filter.ts";
import { type ArgumentRule, EPERM } from "../seccomp/seccomp-rules.ts";
import { ALLOWED_CALLS, PRIVILEGED_CALLS } from "../seccomp/system-calls.ts";
import program from "./starter.pl" with { type: "text" };

/**
 * Calls whose first argument is a process. The kernel already keeps signals from process 1, but
 * would let the same user lower its limits, which later elements inherit.
 */
const CALLS_ON_PROCESS = [
  ...["kill", "tkill", "tgkill", "rt_sigqueueinfo", "rt_tgsigqueueinfo"],
  ...["pidfd_open", "prlimit64"],
];

const STARTER_RULES: readonly ArgumentRule[] = ALLOWED_CALLS.flatMap(({ name, x64, arm64 }) =>
  CALLS_ON_PROCESS.includes(name) && x64 !== null && arm64 !== null
    ? [{ name, x64, arm64, argument: 0, errno: EPERM, test: { kind: "none-of", values: [1] } }]
    : [],
);

const PROGRAM_WORDS = new Set(program.match(/(?<=["{])\w+(?=["}])/g));

/** The command line of a starter. Its settings are pairs of a name and a value. */
export function starterCommand(
  machine: FilterMachine,
  isolation: Isolation | null,
  landlock?: StarterRules,
): readonly string[] {
  const calls = [...ALLOWED_CALLS, ...PRIVILEGED_CALLS]
    .filter(({ name }) => PROGRAM_WORDS.has(name))
    .flatMap((call) => [call.name, `${call[machine]}`]);
  const settings = isolation === null ? [] : isolationSettings(machine, isolation);
  const rules = landlock === undefined ? [] : landlockSettings(landlock);
  return ["perl", "-f", "-e", program, "--", ...calls, ...settings, ...rules];
}

/** The name of a rule is its path. */
function landlockSettings({ version, rules }: StarterRules): readonly string[] {
  const handled = handledRights(version);
  return [
    ...Object.entries({ handled, scopes: scopesOf(version), own: RIGHTS.own & handled }),
    ...rules.map(({ path, rights }) => [path, rights & handled]),
  ]
    .flat()
    .map(String);
}

function isolationSettings(machine: FilterMachine, isolation: Isolation): readonly string[] {
  // From another user, the kernel protects the starter as it does process 1 of a new sandbox.
  const hasUsualFilter = isolation.isBacklog && isolation.user !== null;
  const rules = [...(hasUsualFilter ? [] : STARTER_RULES), ...isolation.moreRules];
  const settings = {
    filter: Buffer.from(seccompFilter(machine, rules)).toString("hex"),
    tmp: isolation.tmpBytes,
    shm: isolation.shmBytes,
    loopback: Number(isolation.hasOwnNetwork),
    backlog: Number(isolation.isBacklog),
    work: Number(isolation.work !== null),
    ...isolation.user,
  };
  return Object.entries(settings).flat().map(String);
}
