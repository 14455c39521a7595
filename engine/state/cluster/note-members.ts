import type { PeerId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";

type NoteMembers = {
  readonly kind: "note-members";
  readonly voters: readonly PeerId[];
  readonly learners: readonly PeerId[];
};

export const NOTE_MEMBERS: LogCommand<NoteMembers, "noteMembers"> = {
  kind: "note-members",
  level: 1,
  describe: ({ voters, learners }) =>
    `members are now: ${numbered("voter", voters)}${numbered(", learner", learners)}`,
  apply: applyNoteMembers,
};

/** Follows a membership change, which is final once this entry is committed. */
function applyNoteMembers(applying: Applying, { voters, learners }: NoteMembers): Outcome {
  applying.noteMembers(voters, learners);
  return applying.done();
}

const numbered = (word: string, peers: readonly number[]): string =>
  peers.length === 0 ? "" : `${word}s ${peers.join(" ")}`;
