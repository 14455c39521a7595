/** Imitates a machine that lacks something, for a program and all that it starts. Needs Perl. */

type Lack = "namespaces" | "landlock";
type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, constant: number];

const CALLS =
  process.arch === "arm64"
    ? { prctl: 167, clone: 220, unshare: 97 }
    : { prctl: 157, clone: 56, unshare: 272 };
const [CLONE3, LANDLOCK_CREATE_RULESET] = [435, 444];
const NAMESPACE_FLAGS = 0x7e020000;
const [EPERM, ENOSYS, ALLOW] = [0x50001, 0x50026, 0x7fff0000];
const [LOAD, IF_EQUAL, IF_ANY_BIT, RETURN] = [0x20, 0x15, 0x45, 0x06];

const failing = (call: number, answer: number): readonly Instruction[] => [
  [LOAD, 0, 0, 0],
  [IF_EQUAL, 0, 1, call],
  [RETURN, 0, 0, answer],
];

const FILTERS: Readonly<Record<Lack, readonly Instruction[]>> = {
  landlock: failing(LANDLOCK_CREATE_RULESET, ENOSYS),
  namespaces: [
    ...failing(CLONE3, ENOSYS),
    ...failing(CALLS.unshare, EPERM),
    [IF_EQUAL, 0, 3, CALLS.clone],
    [LOAD, 0, 0, 16],
    [IF_ANY_BIT, 0, 1, NAMESPACE_FLAGS],
    [RETURN, 0, 0, EPERM],
  ],
};

/** The words to put before a command. It finds no Docker either. */
export function denying(...lacks: readonly Lack[]): readonly string[] {
  const filter = [...lacks.flatMap((lack) => FILTERS[lack]), [RETURN, 0, 0, ALLOW]];
  const script = `$filter = pack "(SCCL)*", ${filter.flat()};
    $program = pack "Sx6P", ${filter.length}, $filter;
    syscall(${CALLS.prctl}, 38, 1, 0, 0, 0) + syscall(${CALLS.prctl}, 22, 2, $program) == 0 or die $!;
    $ENV{DOCKER_HOST} = "unix:///nonexistent/docker.sock";
    exec @ARGV`;
  return ["perl", "-e", script];
}
