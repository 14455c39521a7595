import { SingleSignOn } from "../parts/single-sign-on.tsx";

/** Shown when the user is not signed in. */
export function LockedPage() {
  return (
    <main className="locked">
      <h1>nl</h1>
      <p>You are not signed in.</p>
      <SingleSignOn />
      <p>To sign in from a terminal with access to the cluster, run:</p>
      <pre>nl ui</pre>
      <p>Then open the URL that it prints.</p>
      <p>
        Without a terminal, ask an administrator for an invitation: <code>nl user invite</code>
      </p>
    </main>
  );
}
