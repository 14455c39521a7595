import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { type Method, method } from "../pipeline/method.ts";
import { putUpload, readUpload } from "./uploads.ts";

export const UPLOAD_METHODS: readonly Method[] = [
  method(JobsService.putUpload, putUpload),
  method(WorkerService.readUpload, readUpload),
];
