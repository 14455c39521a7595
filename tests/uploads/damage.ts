import type { SeededRng } from "../../engine/raft/testing/chaos.ts";
import type { Entry } from "./project.ts";

/** Shell commands. `$f` and `$g` are files, `$d` and `$e` directories, and `$x` is any entry. */
const DAMAGE = [
  'echo more >>"$f"',
  'true >"$f"',
  'fallocate --punch-hole --length 4096 "$f"',
  'cp --reflink=auto "$g" "$f"',
  './probe disguise "$f"',
  './probe map "$f"',
  './probe map "$f"; ./probe map "$g"',
  'cat "$f" "$g"; ls -lR',
  'cp -p "$f" copy && ./probe disguise copy && mv copy "$f"',
  'mv "$f" swap; mv "$g" "$f"; mv swap "$g"',
  'ln "$f" "$d/second-name"',
  'ln "$f" second-name; ./probe disguise second-name; rm second-name',
  'rm "$f"; mkdir "$f"; echo secret >"$f/inner"',
  'rm -r "$x"',
  'rm -r "$x"; ln -s missing "$x"',
  'mv "$d" "$d.moved" && ln -s "$(basename "$d").moved" "$d"',
  'mv "$d" swapped; mv "$e" "$d"; mv swapped "$e"',
  'echo secret >"$d/left"',
  'echo secret >"$d/$(printf "\\377")"; mkfifo "$d/pipe"',
  'touch -r "$d" times; echo secret >"$d/left"; touch -r times "$d"',
  'mkdir -p "$d/deep/er"; echo secret >"$d/deep/er/left"; chmod 0 "$d/deep/er" "$d/deep"',
  'touch -c -h -t 200101010000 "$x" "$d"',
  'touch -c -a -t 200101010000 "$f"',
  'chmod 600 "$f"',
  'chmod 0 "$d"',
  'chmod 3777 "$d"',
  'chmod -R a-w "$d"',
  './probe attribute "$f"; ./probe attribute "$d"',
  './probe flags "$f"; ./probe flags "$d"',
  './probe acl "$d"',
  './probe acl .; ./probe flags .; rm "$f"',
];

/** A script that changes a /work with these entries. A step may fail after an earlier one. */
export function randomDamage(random: SeededRng, entries: readonly Entry[]): string {
  const pathsOf = (some: readonly Entry[]): string[] => some.map(({ name }) => `'./${name}'`);
  const files = pathsOf(entries.filter(({ stats }) => stats.isFile()));
  const directories = [".", ...pathsOf(entries.filter(({ stats }) => stats.isDirectory()))];
  const choices = { f: files, g: files, d: directories, e: directories, x: pathsOf(entries) };
  const step = (): string => {
    const command = random.pick(DAMAGE);
    const variables = Object.entries(choices)
      .filter(([name]) => command.includes(`$${name}`))
      .map(([name, paths]) => `${name}=${random.pick(paths)}`);
    return [...variables, command].join("; ");
  };
  return Array.from({ length: random.pick([0, 2, 5, 10]) }, step).join("\n");
}
