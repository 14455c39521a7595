"""Uses the client that openapi-python-client generates: python-client.py URL TOKEN"""

import hashlib
import io
import json
import sys
import tarfile

from nl_client import AuthenticatedClient
from nl_client.api.jobs import download_artifact, get_job, read_output, submit_job, wait_job
from nl_client.api.uploads import put_upload
from nl_client.models import JobDocument, JobDocumentResources
from nl_client.types import File

client = AuthenticatedClient(base_url=sys.argv[1], token=sys.argv[2])

archive = io.BytesIO()
with tarfile.open(fileobj=archive, mode="w") as tar:
    tar.add("name.txt")
digest = hashlib.sha256(archive.getvalue()).hexdigest()
archive.seek(0)
put_upload.sync(digest, client=client, body=File(payload=archive))

document = JobDocument(
    run="echo hello; tr a-z A-Z <name.txt >upper.txt",
    upload=digest,
    artifacts=["upper.txt"],
    resources=JobDocumentResources(cpu=0.1, memory="64Mi"),
    timeout="1m",
)
submitted = submit_job.sync(client=client, body=document, idempotency_key="once")
repeated = submit_job.sync(client=client, body=document, idempotency_key="once")
output = read_output.sync(submitted.id, client=client, follow=True)
job = wait_job.sync(submitted.id, client=client).job
artifact = download_artifact.sync(submitted.id, "upper.txt", client=client)
missing = get_job.sync("000000000000", client=client)

print(
    json.dumps(
        {
            "repeated": [repeated.id == submitted.id, repeated.existed],
            "output": output.payload.read().decode(),
            "job": [job.state, job.exit_code, job.spec.cpu_millis, job.attempts[-1].exit_code],
            "artifact": artifact.payload.read().decode(),
            "missing": missing.code,
        }
    )
)
