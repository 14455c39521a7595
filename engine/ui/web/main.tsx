import { createRoot } from "react-dom/client";
import { App } from "./app.tsx";
import { Live } from "./live.ts";
import { Sampler } from "./samples.ts";
import "uplot/dist/uPlot.min.css";
import "./style.css";
import "./reports.css";

/** Entry point of the dashboard. */
const live = new Live();
const sampler = new Sampler();
live.subscribe(() => {
  const { status, updatedAt } = live.model;
  if (status !== null) sampler.take(status, updatedAt);
});
live.start();

const root = document.getElementById("root");
if (root !== null) createRoot(root).render(<App live={live} samples={sampler.samples} />);
