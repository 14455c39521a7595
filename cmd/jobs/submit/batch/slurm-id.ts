/** Scripts compute with Slurm's ids, so a batch job gets a 31-bit hash of nl's. */

const ALPHABET = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-";
const MODULUS = 2_147_483_647;

/** `slurmId` as the shell function `number`, with builtins only: an image may have no programs. */
export const SLURM_ID_FUNCTION = `number() {
  n=0 s=$1 all=${ALPHABET}
  while [ -n "$s" ]; do
    rest=\${s#?}; before=\${all%%"\${s%"$rest"}"*}; s=$rest
    n=$(((n * 67 + \${#before} + 1) % ${MODULUS}))
  done
  echo $n
}`;

export function slurmId(jobId: string): string {
  const digits = [...jobId].map((letter) => `${ALPHABET}${letter}`.indexOf(letter) + 1);
  return `${digits.reduce((hash, digit) => (hash * 67 + digit) % MODULUS, 0)}`;
}
