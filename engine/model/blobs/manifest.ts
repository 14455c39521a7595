import type { BlobId, Holder } from "./blob-id.ts";

/** The address is empty for the object store. */
export type BlobSource = { readonly nodeId: Holder; readonly address: string };

export type BlobLocation = {
  readonly id: BlobId;
  /** 0 = unknown, for an upload without a record. */
  readonly sizeBytes: number;
  /** In the order in which to try them. */
  readonly sources: readonly BlobSource[];
};

/** The files of one job or element, and the directory in which the dependent job finds them. */
export type InputPart = {
  readonly directory: string;
  /** Null if it left none. */
  readonly files: BlobLocation | null;
  readonly isCompleted: boolean;
  /** The name of its result file; empty = none. */
  readonly result: string;
  /** The job waited for the success of a rerun of this element. See `isOptionalPart`. */
  readonly isAwaited?: boolean | undefined;
  /** It completed with an empty `$NL_OUTPUTS`. Files that are only missing never count as that. */
  readonly isEmpty?: boolean | undefined;
};

/** What a job receives from one dependency. */
export type Input<Part = InputPart> = {
  readonly directory: string;
  /** For an array, its elements in index order. */
  readonly parts: readonly Part[];
  /** The dependency is an array whose elements have results. */
  readonly isList: boolean;
  /** The job waited for the dependency's success, so it must not start without its result. */
  readonly isRequired: boolean;
  /** The dependency did not complete, so the job starts without the parts that are unusable. */
  readonly isOptional: boolean;
  /** Set if the dependency's result is its standard output, or all that the job receives. */
  readonly stdout?: StdoutInput | undefined;
};

export type StdoutInput = {
  /** The stored JSON is a string, which the variable has without quotes. */
  readonly isText: boolean;
  readonly hasArtifacts: boolean;
  /** Its files are exactly its outputs, so the stored result is not unpacked with them. */
  readonly hasOutputs?: boolean | undefined;
  /** The job is an array of the items in this result. */
  readonly listsItems: boolean;
};

/** Whether the job may start without the files of a part. */
export const isOptionalPart = (
  input: Pick<Input, "isOptional">,
  part: Pick<InputPart, "isAwaited">,
): boolean => input.isOptional && !part.isAwaited;

/** False if the job receives only a variable, and so needs no /work for this input. */
export const isUnpacked = ({ stdout }: Input): boolean => stdout?.hasArtifacts ?? true;

/** Everything that an attempt starts with. */
export type Manifest = {
  readonly upload: BlobLocation | null;
  /** Set for a divided upload. `upload` then names its list, which cannot be fetched. */
  readonly archives?: readonly BlobLocation[];
  readonly inputs: readonly Input[];
  /** The job has waited for its whole start timeout, so it fails if a part cannot be fetched. */
  readonly isLastTry: boolean;
  /** Set if the upload cannot arrive later: why the job fails when no server has it. */
  readonly uploadFailure?: string;
};

export type ManifestAnswer =
  | { readonly status: "ready"; readonly manifest: Manifest }
  /** `pending`: ask again soon. `unavailable`: give up the slot. `missing`: fail the attempt. */
  | { readonly status: "pending" | "unavailable" | "missing"; readonly detail: string };

/** What the task host unpacks into the working directory. It is stored as the index of a pack. */
export type StagedInputs = {
  readonly upload: BlobId | null;
  /** The optional ones come last. */
  readonly parts: readonly StagedPart[];
  /** Those of the parts that may have no files. Absent if there are none. */
  readonly directories?: readonly string[];
};

export type StagedPart = {
  readonly directory: string;
  readonly files: BlobId;
  /** A file whose path is taken is left out. Absent in the packs of earlier versions. */
  readonly isOptional?: boolean;
  /** See `StdoutInput.hasOutputs`. */
  readonly omitsResult?: boolean;
};

export const uploadLocations = ({ upload, archives }: Manifest): readonly BlobLocation[] =>
  archives ?? (upload === null ? [] : [upload]);

/** Each blob of a manifest, with its name for messages. */
export function blobsOf(manifest: Manifest): ReadonlyMap<BlobLocation, string> {
  const blobs = new Map(uploadLocations(manifest).map((archive) => [archive, "its upload"]));
  for (const { directory, files } of manifest.inputs.flatMap(({ parts }) => parts)) {
    if (files !== null) blobs.set(files, `the files of ${directory}`);
  }
  return blobs;
}

/** Leaves out the optional files that could not be fetched. */
export function withoutOptional(manifest: Manifest, hasFailed: (id: BlobId) => boolean): Manifest {
  const inputs = manifest.inputs.map((input) => {
    const usable = (part: InputPart): InputPart =>
      isOptionalPart(input, part) && part.files !== null && hasFailed(part.files.id)
        ? { ...part, files: null }
        : part;
    return { ...input, parts: input.parts.map(usable) };
  });
  return { ...manifest, inputs };
}
