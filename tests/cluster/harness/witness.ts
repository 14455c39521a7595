import { appendFileSync, chmodSync, readFileSync } from "node:fs";

/**
 * A file that jobs append to, recording what really ran regardless of the cluster's state. Each
 * event is one atomic append, so the lines are in the order of the events.
 */
export class Witness {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    appendFileSync(path, "");
    chmodSync(path, 0o666);
  }

  /**
   * Wraps `body` in shell code that records when an attempt starts, finishes or gets TERM, and
   * when it starts while an earlier attempt of its job is alive. A killed attempt records no end.
   */
  script(body: string): string {
    const onTerm = `trap '${this.line("end")}; exit 143' TERM`;
    const earlier = `$(grep "^start $NL_JOB_ID " ${this.path} | cut -d" " -f4)`;
    // A zombie counts as dead; it persists where nothing reaps orphans, as in a container.
    const isAlive = 'grep -qs "^State:.[^Z]" /proc/$pid/status';
    const overlapCheck = `for pid in ${earlier}; do ! ${isAlive} || ${this.line("overlap")}; done`;
    const start = `[ $NL_ATTEMPT = 1 ] || { ${overlapCheck}; }; ${this.line("start")}`;
    return `${onTerm}; ${start}; ${body}; ${this.line("end")}`;
  }

  /** Shell code that records one event. */
  line(event: "start" | "end" | "overlap"): string {
    return `echo "${event} $NL_JOB_ID $NL_ATTEMPT $$" >> ${this.path}`;
  }

  events(): readonly WitnessEvent[] {
    const lines = readFileSync(this.path, "utf8").split("\n").filter(Boolean);
    return lines.map((line) => {
      const [event = "", job = "", attempt = "", pid = ""] = line.split(" ");
      return { event, job, attempt, pid };
    });
  }

  starts(jobId: string): number {
    return this.events().filter(({ event, job }) => event === "start" && job === jobId).length;
  }

  /** Attempts with more than one start. */
  startedTwice(): readonly string[] {
    const starts = this.events().filter(({ event }) => event === "start");
    const names = starts.map(({ job, attempt }) => `${job}.${attempt}`);
    return names.filter((name, at) => names.indexOf(name) !== at);
  }

  /** Jobs of which an attempt started while the process of another one was alive. */
  overlapping(): readonly string[] {
    const overlaps = this.events().filter(({ event }) => event === "overlap");
    return [...new Set(overlaps.map(({ job }) => job))];
  }

  /** Jobs with a start and no end. */
  unfinished(): readonly string[] {
    const ended = new Set(
      this.events()
        .filter(({ event }) => event === "end")
        .map(({ job }) => job),
    );
    return [...new Set(this.events().map(({ job }) => job))].filter((job) => !ended.has(job));
  }
}

type WitnessEvent = {
  readonly event: string;
  readonly job: string;
  readonly attempt: string;
  readonly pid: string;
};
