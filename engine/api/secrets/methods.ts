import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { type Method, method } from "../pipeline/method.ts";
import { listSecrets, removeSecret, setSecret } from "./secrets.ts";

export const SECRET_METHODS: readonly Method[] = [
  method(SecretsService.setSecret, setSecret),
  method(SecretsService.listSecrets, listSecrets),
  method(SecretsService.removeSecret, removeSecret),
];
