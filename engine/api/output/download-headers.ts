/**
 * For bytes that a job controls. A browser must save them and never render them: a page or script
 * would run on the dashboard's origin, with the session of the user who opened it.
 */
export function downloadHeaders(path: string): Readonly<Record<string, string>> {
  const name = path.slice(path.lastIndexOf("/") + 1).replaceAll(/[\p{C}\\]/gu, "_");
  const ascii = name.replaceAll(/[^\w.-]/g, "_");
  // RFC 8187 allows fewer characters than a URL does.
  const encoded = encodeURIComponent(name.replaceAll(/['()*]/g, "_"));
  return {
    "content-type": "application/octet-stream",
    "content-disposition": `attachment; filename="${ascii}"; filename*=UTF-8''${encoded}`,
    "content-security-policy": "sandbox",
    "x-content-type-options": "nosniff",
    "cache-control": "no-store",
  };
}
