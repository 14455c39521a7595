import { type NlError, nlError } from "../../model/error-code.ts";
import type { FlowError } from "../../state/flows/bind-flow.ts";

export function flowRejection(error: FlowError): NlError {
  switch (error.kind) {
    case "twice":
      return nlError(
        "invalid_spec",
        `the flow has two jobs named ${error.name}`,
        "rename one of them",
      );
    case "unknown": {
      const words = `${error.name}: after refers to ${error.after}, which is not in this flow`;
      return nlError("invalid_spec", words, "use a job name from the same file, or a job id");
    }
    case "after-finally": {
      const words = `${error.name}: after refers to ${error.after}, a finally step, which runs last`;
      return nlError(
        "invalid_spec",
        words,
        `move ${error.name} to finally, or remove the dependency`,
      );
    }
    case "cycle": {
      const words = `dependency cycle: ${error.path.join(" → ")}`;
      return nlError("invalid_spec", words, "remove one of these dependencies from after");
    }
  }
}
