import { firstArgument } from "./args.ts";
import { command } from "./command.ts";
import { UsageError } from "./usage-error.ts";

/**
 * Each script passes the words typed so far to `nl complete`, which knows the commands, the flags
 * and the cluster's objects. If nothing matches, the shell completes file names.
 */
const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_nl() {
  local IFS=$'\\n'
  COMPREPLY=($("\${COMP_WORDS[0]}" complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _nl nl
`,
  zsh: `#compdef nl
_nl() {
  local -a found
  found=("\${(@f)$("$words[1]" complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found" ]]; then compadd -a found; else _files; fi
}
compdef _nl nl
`,
  fish: `function __nl_complete
  set -l typed (commandline -opc)
  set -l found ($typed[1] complete -- $typed[2..] (commandline -ct) 2>/dev/null)
  if set -q found[1]
    string join \\n -- $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c nl -f -a '(__nl_complete)'
`,
};

export const completion = command({
  name: "completion",
  summary: "Print a shell completion script",
  operation: "local",
  examples: [
    'eval "$(nl completion bash)"',
    'eval "$(nl completion zsh)"',
    "nl completion fish | source",
  ],
  positionals: { name: "SHELL", min: 1, max: 1 },
  async run(args, world) {
    const shell = firstArgument(args);
    const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
    if (script === undefined) {
      throw new UsageError(
        `no completion for "${shell}"`,
        `one of: ${Object.keys(SCRIPTS).join(", ")}`,
      );
    }
    world.out(script);
  },
});
