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
    case "one-of": {
      const { values, also } = rule.test;
      const single = values.map((value) => allow([equals(index, value)]));
      if (also === undefined) return single;
      const { argument, value } = also.other;
      return [...single, allow([equals(index, also.value), equals(argument, value)])];
    }
    case "none-of": {
      const [value, ...others] = rule.test.values;
      // A profile cannot express "neither of these", and our containers have no terminal to abuse.
      if (value === undefined || others.length > 0) return [allow([])];
      return differingBits(index, value).map((condition) => allow([condition]));
    }
    case "no-bits":
      return [allow([{ index, value: rule.test.mask, valueTwo: 0, op: "SCMP_CMP_MASKED_EQ" }])];
    // Any process with access to the daemon can read a profile, so it holds no key.
    case "keyed":
      return [];
    default:
      return unreachable(rule.test);
  }
}

const equals = (index: number, value: number): object => ({ index, value, op: "SCMP_CMP_EQ" });

/**
 * One of these holds unless the argument is `value`. "Not equal" would compare 64 bits, of which the
 * kernel ignores the upper 32.
 */
const differingBits = (index: number, value: number): readonly object[] =>
  Array.from({ length: 32 }, (_, position) => {
    const bit = 2 ** position;
    return { index, value: bit, valueTwo: (~value & bit) >>> 0, op: "SCMP_CMP_MASKED_EQ" };
  });
