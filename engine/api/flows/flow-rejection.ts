import { type NlError, nlError } from "../../model/error-code.ts";
import type { FlowError } from "../../state/flows/bind-flow.ts";

export function flowRejection(fault: FlowError): NlError {
  switch (fault.kind) {
    case "twice":
      return nlError(
        "invalid_spec",
        `the flow has two jobs named ${fault.name}`,
        "rename one of them",
      );
    case "unknown": {
      const words = `${fault.name}: after refers to ${fault.after}, which is not in this flow`;
      return nlError("invalid_spec", words, "use a job name from the same file, or a job id");
    }
    case "after-finally": {
      const words = `${fault.name}: after refers to ${fault.after}, a finally step, which runs last`;
      return nlError(
        "invalid_spec",
        words,
        `move ${fault.name} to finally, or remove the dependency`,
      );
    }
    case "cycle": {
      const words = `dependency cycle: ${fault.path.join(" → ")}`;
      return nlError("invalid_spec", words, "remove one of these dependencies from after");
    }
  }
}
