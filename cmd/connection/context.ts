import { resolve } from "node:path";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { asTyped } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { dataRoot, forPeople } from "../data-root/data-root.ts";
import { printRows } from "../print/print.ts";
import { credentialPaths, givenAddresses, readPem } from "./connect.ts";
import {
  type Context,
  changeContexts,
  contextName,
  hidingVariable,
  readContexts,
  unknownContext,
} from "./contexts.ts";
import { contextCache, expireMembers } from "./known-members.ts";

const ONE = { name: "CONTEXT", min: 1, max: 1 } as const;

export const contextLs = command({
  name: "ls",
  summary: "List contexts; * marks the current one",
  operation: "local",
  examples: ["nl context ls"],
  ignoresContext: true,
  async run(args, world) {
    const { contexts } = readContexts(world.env);
    const current = contextName(args, world.env);
    const rows = Object.entries(contexts).map(([name, context]) => ({
      name,
      current: name === current,
      addr: context.addr ?? "",
      data: context.data ?? "",
      cert: context.cert ?? "",
    }));
    const columns = [
      { title: "", value: (row: Row) => (row.current ? "*" : " ") },
      { title: "NAME", value: (row: Row) => row.name },
      { title: "CLUSTER", value: (row: Row) => row.addr || forPeople(row.data, world.env) },
      { title: "CERTIFICATE", value: (row: Row) => forPeople(row.cert, world.env), isWide: true },
    ];
    type Row = (typeof rows)[number];
    printRows(rows, { columns, name: (row) => row.name }, { args, world });
  },
});

export const contextCurrent = command({
  name: "current",
  summary: "Print the name of the current context, if any",
  operation: "local",
  examples: ["nl context current"],
  ignoresContext: true,
  async run(args, world) {
    try {
      const name = contextName(args, world.env);
      if (name !== "") world.out(`${name}\n`);
    } catch {
      // Keep file errors out of the shell prompt: the next command reports them.
    }
  },
});

export const contextUse = command({
  name: "use",
  summary: "Set the current context; - selects the local cluster",
  operation: "local",
  examples: ["nl context use prod", "nl context use -"],
  positionals: ONE,
  ignoresContext: true,
  async run(args, world) {
    const name = firstArgument(args);
    await changeContexts(world, (known) => {
      if (name !== "-" && !Object.hasOwn(known.contexts, name)) throw unknownContext(name);
      return { ...known, current: name === "-" ? "" : name };
    });
    const hiding = hidingVariable(world.env);
    if (hiding !== undefined) world.err(`${hiding} is set and takes precedence: unset ${hiding}\n`);
  },
});

export const contextAdd = command({
  name: "add",
  summary: "Add a context from --addr and certificates, or from --data",
  operation: "local",
  examples: [
    "nl context add prod --addr 10.0.0.1:7171 --ca-cert ca.pem --cert me.pem --key me-key.pem",
    "nl context add dev",
  ],
  positionals: ONE,
  ignoresContext: true,
  async run(args, world) {
    const name = firstArgument(args);
    if (!/^[\w][\w.-]{0,62}$/.test(name)) {
      throw new UsageError(`"${name}" is not a valid context name`, "letters, digits, . _ and -");
    }
    const root = dataRoot(args.data, world.env);
    const addresses = givenAddresses(args, world);
    const paths = credentialPaths(args, world, root);
    const [ca, cert, key] = [resolve(paths.ca), resolve(paths.cert), resolve(paths.key)];
    const isRemote = addresses.length > 0;
    if (isRemote) for (const file of [ca, cert, key]) await readPem(file);
    const context: Context = isRemote
      ? { addr: addresses.join(","), "ca-cert": ca, cert, key }
      : { data: root };
    const change = Object.hasOwn(readContexts(world.env).contexts, name) ? "replaced" : "added";
    await changeContexts(world, (known) => ({
      ...known,
      contexts: { ...known.contexts, [name]: context },
    }));
    if (isRemote) expireMembers(contextCache(addresses, world.env));
    if (readContexts(world.env).current !== name) {
      world.err(
        `${change} ${name}; to select it: ${asTyped(`nl context use ${name}`, world.env)}\n`,
      );
    }
  },
});

export const contextRm = command({
  name: "rm",
  summary: "Remove a context; the cluster and its certificates are kept",
  operation: "local",
  examples: ["nl context rm prod"],
  positionals: ONE,
  ignoresContext: true,
  async run(args, world) {
    const name = firstArgument(args);
    await changeContexts(world, ({ current, contexts, ...rest }) => {
      if (!Object.hasOwn(contexts, name)) throw unknownContext(name);
      const { [name]: _removed, ...others } = contexts;
      return { ...rest, current: current === name ? "" : current, contexts: others };
    });
  },
});
