import {
  type ListSecretsResponse,
  SecretsService,
  type SetSecretResponse,
} from "../../../proto/gen/nl/v1/secrets.ts";
import { asBuffer } from "../../lib/as-buffer.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type SecretCalls = {
  /** Empty `users` keeps the current list, or defaults to the caller for a new secret. */
  setSecret(request: {
    readonly name: string;
    readonly value: Uint8Array;
    readonly users: readonly string[];
  }): Answer<SetSecretResponse>;
  listSecrets(): Answer<ListSecretsResponse>;
  removeSecret(name: string): Answer<{ readonly index: number }>;
};

export const secretCalls = (calls: UnaryCalls): SecretCalls => ({
  setSecret: ({ name, value, users }) => {
    const request = { name, value: asBuffer(value), users: [...users] };
    return calls.call(SecretsService.setSecret, request);
  },
  listSecrets: () => calls.call(SecretsService.listSecrets, {}),
  removeSecret: (name) => calls.call(SecretsService.removeSecret, { name }),
});
