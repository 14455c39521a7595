import type { ReactNode } from "react";

type EmptyPageProps = { readonly title: string; readonly children: ReactNode };

/** A page whose content is loading, missing or empty. */
export const EmptyPage = ({ title, children }: EmptyPageProps) => (
  <>
    <h1>{title}</h1>
    <p className="empty">{children}</p>
  </>
);
