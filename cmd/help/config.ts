import { SETTINGS } from "../settings/settings.ts";

const COLUMNS = 80;
const INDENT = 20;

const BEGINNING = `Settings of a node

Each flag of nl agent below is also a field of a YAML file and a variable:

  --min-free 2Gi        NL_MIN_FREE=2Gi        min-free: 2Gi

  nl agent --config node.yaml --profile production
  nl config validate node.yaml     says everything that is wrong, with its line
  nl config show --origin          what holds here, and who said so

A flag wins over a variable, that over the file, and that over the profile.
What may be given more than once is a list in the file, and in a variable one
with commas. In the file \${NAME} is replaced by that variable of the
environment, and \${NAME:-text} by text where it is not set. nl up passes the
variables to all nodes of its cluster, and keeps them for later starts. With
NL_COMPAT_PORT=9000 n1 has that port, and the others have those after it.

A running node reads its file again for nl config reload, or on SIGHUP. It
takes up what is marked with *, says of the rest that it waits for a start, and
changes nothing when something is wrong.

Profiles: development takes everything. production refuses what is not safe:
jobs in plain, jobs as an owner, callers without TLS. staging warns of it. Both
keep 2Gi of the disk free.

`;

/** Made of the one table of settings. */
export function configPage(): string {
  const entries = Object.entries(SETTINGS).map(([setting, { description, reloads }]) => {
    const name = reloads === undefined ? setting : `${setting} *`;
    const lines = Bun.wrapAnsi(description, COLUMNS - INDENT).split("\n");
    const [first = "", ...others] = lines.map((line) => `${" ".repeat(INDENT)}${line}`);
    return [`  ${name.padEnd(INDENT - 2)}${first.trimStart()}`, ...others].join("\n");
  });
  return `${BEGINNING}${entries.join("\n")}\n`;
}
