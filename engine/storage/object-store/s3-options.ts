import { readFile } from "node:fs/promises";
import type { ObjectStoreAccess } from "../../model/node/object-store-settings.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export type SigningKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty for long-lived keys. */
  readonly sessionToken: string;
};

type S3Options = SigningKeys & { readonly endpoint?: string; readonly region?: string };

/** Reads the credentials file on each call, so that keys can be rotated. Throws if there are no keys. */
export async function s3Options(access: ObjectStoreAccess, env: Environment): Promise<S3Options> {
  const file = access.credentialsFile;
  const keys = file === null ? env : await readProfile(file, env["AWS_PROFILE"] || "default");
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = keys;
  if (!accessKeyId || !secretAccessKey) {
    throw new Error(
      file === null
        ? "no keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or store-credentials"
        : `${file} has no aws_access_key_id and aws_secret_access_key for this profile`,
    );
  }
  const sessionToken = keys["AWS_SESSION_TOKEN"] ?? "";
  const endpoint = access.endpoint || env["AWS_ENDPOINT_URL_S3"] || env["AWS_ENDPOINT_URL"];
  const profileRegion = file === null ? undefined : keys["REGION"];
  const region = access.region || env["AWS_REGION"] || env["AWS_DEFAULT_REGION"] || profileRegion;
  return {
    accessKeyId,
    secretAccessKey,
    sessionToken,
    ...(endpoint ? { endpoint } : {}),
    ...(region ? { region } : {}),
  };
}

/**
 * The URL of a bucket, with a trailing slash, and the region to sign for. Bun's client derives the
 * endpoint from the region, or the region from the endpoint, and a presigned URL has both.
 */
export function bucketAddress(
  options: S3Options,
  bucket: string,
  reportedRegion: string | undefined,
): { readonly base: string; readonly region: string } {
  const override = reportedRegion === undefined ? {} : { region: reportedRegion };
  const url = new URL(Bun.S3Client.presign("key", { ...options, ...override, bucket }));
  const region = url.searchParams.get("X-Amz-Credential")?.split("/").at(-3) ?? "";
  return { base: new URL(".", url).href, region };
}

/** One section of a file in the format of `~/.aws/credentials`, with its names in upper case. */
async function readProfile(file: string, profile: string): Promise<Environment> {
  const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) => {
    throw new Error(`cannot read ${file}: ${error.code}`);
  });
  const values: Record<string, string> = {};
  let section = profile;
  for (const line of text.split("\n").map((one) => one.trim())) {
    section = /^\[(.*)\]$/.exec(line)?.[1]?.trim() ?? section;
    const [, name, value] = /^(\w+)\s*=\s*(\S+)$/.exec(line) ?? [];
    if (section === profile && name && value) values[name.toUpperCase()] = value;
  }
  return values;
}
