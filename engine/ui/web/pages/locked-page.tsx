/** Shown when the user is not signed in. Signing in starts from an authenticated terminal. */
export function LockedPage() {
  return (
    <main className="locked">
      <h1>nl</h1>
      <p>You are not signed in. On a machine with access to the cluster, run:</p>
      <pre>nl ui</pre>
      <p>Then open the URL that it prints.</p>
    </main>
  );
}
