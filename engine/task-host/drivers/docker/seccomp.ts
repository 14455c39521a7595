import { unreachable } from "../../../lib/assert.ts";
import { ARGUMENT_RULES, type ArgumentRule, CLONE3, ENOSYS } from "../seccomp/seccomp-rules.ts";
import { ALLOWED_CALLS } from "../seccomp/system-calls.ts";

/**
 * The process sandbox's rules in the format of Docker's `seccomp=` option. The daemon's default
 * profile allows io_uring and AF_VSOCK.
 */
export function dockerSeccompProfile(moreRules: readonly ArgumentRule[] = []): string {
  const rules = [...ARGUMENT_RULES, ...moreRules];
  const unknown = [CLONE3, ...rules.filter(({ errno }) => errno === ENOSYS)].map(
    ({ name }) => name,
  );
  return JSON.stringify({
    defaultAction: "SCMP_ACT_ERRNO",
    archMap: [
      { architecture: "SCMP_ARCH_X86_64", subArchitectures: [] },
      { architecture: "SCMP_ARCH_AARCH64", subArchitectures: [] },
    ],
    syscalls: [
      { names: alwaysAllowed(rules), action: "SCMP_ACT_ALLOW", args: [] },
      { names: unknown, action: "SCMP_ACT_ERRNO", errnoRet: ENOSYS, args: [] },
      ...rules.flatMap(allowances),
    ],
  });
}

function alwaysAllowed(rules: readonly ArgumentRule[]): readonly string[] {
  const conditional = new Set(rules.map(({ name }) => name));
  return ALLOWED_CALLS.map(({ name }) => name).filter((name) => !conditional.has(name));
}

type Allowance = {
  readonly names: readonly string[];
  readonly action: "SCMP_ACT_ALLOW";
  readonly args: readonly object[];
};

function allowances(rule: ArgumentRule): readonly Allowance[] {
  const allow = (args: readonly object[]): Allowance => ({
    names: [rule.name],
    action: "SCMP_ACT_ALLOW",
    args,
  });
  const index = rule.argument;
  switch (rule.test.kind) {
    case "one-of":
      return rule.test.values.map((value) => allow([{ index, value, op: "SCMP_CMP_EQ" }]));
    case "none-of":
      // A profile cannot express "neither of these", and our containers have no terminal to abuse.
      return [allow([])];
    case "no-bits":
      return [allow([{ index, value: rule.test.mask, valueTwo: 0, op: "SCMP_CMP_MASKED_EQ" }])];
    default:
      return unreachable(rule.test);
  }
}
