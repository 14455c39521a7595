import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type SecretCalls = ReturnType<typeof secretCalls>;

export const secretCalls = (calls: UnaryCalls) => ({
  /** Empty `users` keeps the current list, or defaults to the caller for a new secret. */
  setSecret: ({
    name,
    value,
    users,
  }: {
    readonly name: string;
    readonly value: Uint8Array;
    readonly users: readonly string[];
  }) => {
    const request = { name, value: asBuffer(value), users: [...users] };
    return calls.call(SecretsService.setSecret, request);
  },
  listSecrets: () => calls.call(SecretsService.listSecrets, {}),
  removeSecret: (name: string) => calls.call(SecretsService.removeSecret, { name }),
});
