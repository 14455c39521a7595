import { readFile } from "node:fs/promises";
import type { ReadSettingsResponse } from "../../../proto/gen/nl/v1/upkeep.ts";
import { ok, type Result } from "../../lib/result.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import type { NlError } from "../../model/error-code.ts";
import { settingContents } from "../../model/node/shared-settings.ts";
import { type GivenSettings, isGivenSettings } from "../../model/wire/backup-manifest.ts";
import type { Handler } from "../operations/handler.ts";
import type { ApiContext } from "../pipeline/context.ts";

const JSON_CHARACTERS_MAX = 32 * 1024;

/** Reports this node's settings to the server that saves a backup. */
export const readSettings = async ({
  givenSettings,
}: Pick<ApiContext, "givenSettings">): Promise<Result<ReadSettingsResponse, NlError>> =>
  ok({ json: JSON.stringify(givenSettings()), contents: {} });

/** A server that inherits the settings also needs the password, of which they have only the path. */
export const readServerSettings: Handler<"readSettings"> = async (context, _caller, request) => {
  const settings = context.notifications();
  const file = request.withMailPassword ? settings.mail?.login?.passwordFile : undefined;
  return ok({
    json: JSON.stringify(context.givenSettings()),
    contents: settingContents(settings),
    mailPassword: file && (await readFile(file, "utf8").catch(() => undefined)),
  });
};

/** Null for an invalid answer: a worker node must not be able to make backups unusable. */
export function parseSettings(json: string): GivenSettings | null {
  const value = json.length > JSON_CHARACTERS_MAX ? null : tryParseJson(json);
  return isGivenSettings(value) ? value : null;
}
