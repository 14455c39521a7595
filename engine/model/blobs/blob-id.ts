import type { Brand } from "../../lib/brand.ts";
import type { NodeId } from "../ids.ts";

/**
 * The SHA-256 of a blob's bytes in hex, and its format: `.tar` for an upload, `.pack` for what nl
 * writes. Users can create and name only the former.
 */
export type BlobId = Brand<string, "BlobId">;

/** Not a valid node name. */
export const OBJECT_STORE = "@object-store";

export type Holder = NodeId | typeof OBJECT_STORE;

/** An excerpt is the head and tail of an output that was trimmed. */
export const SEALED_CONTENTS = ["output", "excerpt", "files"] as const;
export type SealedContent = (typeof SEALED_CONTENTS)[number];

const HASH_LENGTH = 64;

export const uploadBlob = (hash: string): BlobId => `${hash}.tar` as BlobId;
export const packBlob = (hash: string): BlobId => `${hash}.pack` as BlobId;
export const isUpload = (id: BlobId): boolean => id.endsWith(".tar");
export const blobHash = (id: BlobId): string => id.slice(0, HASH_LENGTH);

/** Ids become file names, so every id from another process must pass this check. */
export const isBlobId = (text: string): text is BlobId => /^[0-9a-f]{64}\.(tar|pack)$/.test(text);
