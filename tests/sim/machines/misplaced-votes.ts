/** A running server that may vote. */
type Server = {
  readonly machine: string;
  readonly votes: boolean;
  readonly isPromoted?: boolean;
};

/** How the votes of a healthy cluster differ from the manual's rules; empty if they do not. */
export function misplacedVotes(servers: readonly Server[]): string {
  const denied = servers.find(({ votes, isPromoted }) => !votes && isPromoted);
  if (denied !== undefined) return `a server on ${denied.machine} has no vote`;
  const machines = Map.groupBy(servers, ({ machine }) => machine);
  const hasPromotion = servers.some(({ isPromoted }) => isPromoted);
  for (const [name, own] of machines) {
    const count = own.filter(({ votes }) => votes).length;
    const isSpread = count === 1 || (count > 1 && hasPromotion);
    const isRight = machines.size >= 3 ? isSpread : [0, own.length].includes(count);
    if (!isRight) return `${count} of the ${own.length} servers on ${name} vote`;
  }
  return "";
}
