import { useState } from "react";
import { parseInvitation } from "../../../model/users/invitation.ts";
import { withBasePath } from "../base-path.ts";
import { Copied } from "../parts/copied.tsx";
import { problemMessage, request } from "../request.ts";

/** Only the button uses the invitation, because scanners and previews also open links. */
export function InvitationPage() {
  const [problem, setProblem] = useState("");
  const [isSent, setSent] = useState(false);
  const invitation = parseInvitation(location.hash);
  if (invitation === null) {
    return (
      <main className="locked">
        <h1>nl</h1>
        <p>This invitation link is incomplete. Copy all of it into the address bar.</p>
      </main>
    );
  }
  const { token } = invitation;
  const accept = async (): Promise<void> => {
    setSent(true);
    const answer = await request("POST", "/v1/invitations/redeem", { body: { token } });
    if (answer.ok) return location.replace(withBasePath("/schedules"));
    setProblem(problemMessage(answer.error));
    setSent(false);
  };
  return (
    <main className="locked">
      <h1>You are invited to nl</h1>
      <p>
        The link works once: in this browser, which stays signed in for 90 days, or in a terminal.
      </p>
      <button type="button" className="strong" disabled={isSent} onClick={() => void accept()}>
        Sign in as {invitedName(token)}
      </button>
      <p className="tone-error" role="alert">
        {problem}
      </p>
      <details>
        <summary>Use a terminal instead</summary>
        <Copied
          title="Run this command"
          text={`nl login '${location.origin}${withBasePath("/")}${location.hash}'`}
        />
        <p>
          Afterwards, <code>nl ui</code> signs a browser in.
        </p>
      </details>
    </main>
  );
}

/** For display only: the server verifies the token. */
function invitedName(token: string): string {
  const [, claims = ""] = token.split(".");
  try {
    const text = atob(claims.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(text, (char) => char.charCodeAt(0));
    return String(JSON.parse(new TextDecoder().decode(bytes)).sub);
  } catch {
    return "the invited user";
  }
}
