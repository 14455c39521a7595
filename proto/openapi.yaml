openapi: 3.1.0
info:
  title: nl
  version: v1
  license:
    name: MIT
    identifier: MIT
security:
  - token: []
paths:
  /v1/jobs:
    post:
      operationId: submitJob
      tags:
        - jobs
      summary: "Submit a job as YAML or JSON, or many jobs as JSON Lines"
      parameters:
        - name: interactive
          in: query
          required: false
          description: "the job reads its standard input from /v1/jobs/{id}/input"
          schema:
            type: boolean
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/JobDocument"
          application/yaml:
            schema:
              type: string
          application/jsonl:
            schema:
              type: string
              description: "one spec per line, each with an optional id"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubmitJobResponse"
            application/jsonl:
              schema:
                type: string
                description: "one result per line, in the order of the specs; read them while sending"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: listJobs
      tags:
        - jobs
      summary: "List jobs, newest first, with pagination"
      parameters:
        - name: state
          in: query
          required: false
          description: "comma-separated list of pending, assigned, running, completed, failed, cancelled"
          schema:
            default: ""
            type: string
        - name: node
          in: query
          required: false
          schema:
            default: ""
            type: string
        - name: name
          in: query
          required: false
          description: "* matches any text"
          schema:
            default: ""
            type: string
        - name: owner
          in: query
          required: false
          description: the user who submitted the job
          schema:
            type: string
        - name: label
          in: query
          required: false
          description: comma-separated KEY=VALUE or KEY; all must match
          schema:
            default: ""
            type: string
        - name: since
          in: query
          required: false
          description: "submitted since this time: 2h, 03:00, yesterday or a date"
          schema:
            type: string
        - name: until
          in: query
          required: false
          description: submitted before this time
          schema:
            type: string
        - name: at
          in: query
          required: false
          description: jobs that ran or waited at this time
          schema:
            type: string
        - name: command
          in: query
          required: false
          description: "text in the job's command line"
          schema:
            default: ""
            type: string
        - name: flow
          in: query
          required: false
          description: jobs of the flow with this id
          schema:
            default: ""
            type: string
        - name: array
          in: query
          required: false
          description: elements of the array with this id
          schema:
            default: ""
            type: string
        - name: deadLetters
          in: query
          required: false
          description: jobs in the dead-letter queue
          schema:
            type: boolean
        - name: latestRuns
          in: query
          required: false
          description: only the latest run of each step and element
          schema:
            type: boolean
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: cursor
          in: query
          required: false
          description: nextCursor of the previous page
          schema:
            default: ""
            type: string
        - name: stale
          in: query
          required: false
          description: "read this node's local state, without a quorum; the result may be stale"
          schema:
            type: boolean
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListJobsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}":
    get:
      operationId: getJob
      tags:
        - jobs
      summary: Get a job
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: stale
          in: query
          required: false
          description: "read this node's local state, without a quorum; the result may be stale"
          schema:
            type: boolean
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeJob
      tags:
        - jobs
      summary: Remove a finished job and its output
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/wait":
    get:
      operationId: waitJob
      tags:
        - jobs
      summary: Wait for a job to finish; returns its current state after 30 s
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WaitJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/cancel":
    post:
      operationId: cancelJob
      tags:
        - jobs
      summary: Cancel a job
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CancelJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/signal":
    post:
      operationId: signalJob
      tags:
        - jobs
      summary: Send a signal to a running job
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SignalJobRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SignalJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/hold":
    post:
      operationId: holdJob
      tags:
        - jobs
      summary: Hold a pending job
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HoldJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/release":
    post:
      operationId: releaseJob
      tags:
        - jobs
      summary: Release a job that is on hold
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ReleaseJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/rerun":
    post:
      operationId: rerunJob
      tags:
        - jobs
      summary: Rerun a job under a new id
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *schema
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RerunJobRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RerunJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/dead-letters/{id}":
    delete:
      operationId: dropDeadLetters
      tags:
        - dead-letters
      summary: Remove a failed job from the dead-letter queue
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DropDeadLettersResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/output":
    get:
      operationId: readOutput
      tags:
        - jobs
      summary: "Get a job's output as raw bytes, or as events with Accept: text/event-stream"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema1
            type: string
        - name: follow
          in: query
          required: false
          description: stream until the job finishes
          schema:
            type: boolean
        - name: stream
          in: query
          required: false
          description: read only this stream
          schema:
            type: string
            enum:
              - stdout
              - stderr
        - name: attempt
          in: query
          required: false
          description: "default: the latest attempt"
          schema:
            type: integer
            minimum: 0
            maximum: 1000000
        - name: tail
          in: query
          required: false
          description: read only about this many bytes from the end
          schema:
            type: integer
            minimum: 0
            maximum: 67108864
        - name: since
          in: query
          required: false
          description: the id of the last event received
          schema:
            default: ""
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
        - name: Last-Event-ID
          description: "resume after this event id, which may come from any node"
          in: header
          required: false
          schema:
            *schema1
      responses:
        2XX:
          description: done
          content:
            application/octet-stream:
              schema:
                type: string
                description: "the raw output; a line [nl: … of this output are missing] marks each gap"
                format: binary
            text/event-stream:
              schema:
                type: string
                description: "events: output {attempt, stream, offset, skippedBytes, skippedCause, data} with data in base64 and, for an array, element; end; or broken with a Problem"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/input":
    post:
      operationId: writeInput
      tags:
        - jobs
      summary: "Send an interactive job's standard input from the first byte; safe to retry"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/octet-stream:
            schema:
              type: string
              description: the data; standard input is closed after it
              format: binary
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WriteInputResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/exec":
    post:
      operationId: execInJob
      tags:
        - jobs
      summary: Run a command inside a running job and wait for it to exit
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ExecInJobRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ExecInJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/uploads/{id}":
    post:
      operationId: putUpload
      tags:
        - uploads
      summary: "Upload a directory as a tar archive; {id} is its hex SHA-256, the `upload` of a spec"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/x-tar:
            schema:
              type: string
              description: the tar archive; Content-Length is required
              format: binary
          application/octet-stream:
            schema:
              type: string
              description: the tar archive; Content-Length is required
              format: binary
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PutUploadResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/artifacts":
    get:
      operationId: listArtifacts
      tags:
        - jobs
      summary: "List a job's artifacts"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: attempt
          in: query
          required: false
          description: "default: the latest finished attempt"
          schema:
            type: integer
            minimum: 0
            maximum: 1000000
        - name: partial
          in: query
          required: false
          description: "for an array: report missing elements instead of failing"
          schema:
            type: boolean
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListArtifactsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/artifacts/{path}":
    get:
      operationId: downloadArtifact
      tags:
        - jobs
      summary: Download an artifact
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema2
            type: string
        - name: path
          in: path
          required: true
          schema:
            *schema2
        - name: attempt
          in: query
          required: false
          description: "default: the latest finished attempt"
          schema:
            type: integer
            minimum: 0
            maximum: 1000000
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
        - name: Range
          description: "`bytes=N-` resumes at byte N, with status 206"
          in: header
          required: false
          schema:
            *schema2
      responses:
        2XX:
          description: done
          content:
            application/octet-stream:
              schema:
                type: string
                description: "the file's contents"
                format: binary
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/flows:
    post:
      operationId: submitFlow
      tags:
        - flows
      summary: Submit a flow of jobs with dependencies
      parameters:
        - name: only-step
          in: query
          required: false
          description: "run this step alone, with the inputs of the latest run"
          schema:
            type: string
            minLength: 1
        - name: scheduled-date
          in: query
          required: false
          description: the scheduled date or time of the run
          schema:
            type: string
        - name: schedule-name
          in: query
          required: false
          description: "the schedule to run, if the body has several"
          schema:
            type: string
        - name: parameters
          in: query
          required: false
          description: "parameter values, by name"
          schema:
            type: object
            additionalProperties:
              &additionalProperties
              type: string
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *additionalProperties
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/FlowDocument"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubmitFlowResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: listFlows
      tags:
        - flows
      summary: "List flows, newest first"
      parameters:
        - name: name
          in: query
          required: false
          description: "* matches any text"
          schema:
            default: ""
            type: string
        - name: cursor
          in: query
          required: false
          description: "nextCursor of the previous page; a page has 2,000 flows"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListFlowsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/flows/{id}":
    get:
      operationId: getFlow
      tags:
        - flows
      summary: "Get a flow and its jobs, by its id or name, or by the name of its schedule"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetFlowResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/flows/{id}/cancel":
    post:
      operationId: cancelFlow
      tags:
        - flows
      summary: "Cancel a flow's unfinished jobs; its finally steps still run"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CancelFlowResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/flows/{id}/rerun":
    post:
      operationId: rerunFlow
      tags:
        - flows
      summary: Rerun a flow
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema3
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *schema3
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RerunFlowRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RerunFlowResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/nodes:
    get:
      operationId: listNodes
      tags:
        - nodes
      summary: List nodes and their capacity
      parameters:
        - name: stale
          in: query
          required: false
          schema:
            type: boolean
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListNodesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/queue:
    get:
      operationId: listQueue
      tags:
        - queue
      summary: List pending jobs in the order in which they will start
      parameters:
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: cursor
          in: query
          required: false
          description: nextCursor of the previous page
          schema:
            default: ""
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListQueueResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/explain":
    get:
      operationId: explainJob
      tags:
        - jobs
      summary: "Explain why a job is pending, node by node"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ExplainJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/drain":
    post:
      operationId: drainNode
      tags:
        - nodes
      summary: Drain a node
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/DrainNodeRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DrainNodeResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/undrain":
    post:
      operationId: undrainNode
      tags:
        - nodes
      summary: Let a drained node accept jobs again
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/UndrainNodeResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/status:
    get:
      operationId: getStatus
      tags:
        - status
      summary: Get the cluster status as seen by this node
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetStatusResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/members:
    get:
      operationId: listMembers
      tags:
        - members
      summary: List cluster members and their Raft roles
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListMembersResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/members/{id}/promote":
    post:
      operationId: promoteMember
      tags:
        - members
      summary: Promote a learner or standby to a voter
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PromoteMemberResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/members/{id}/leave":
    post:
      operationId: removeMember
      tags:
        - members
      summary: Drain a node and remove it from the cluster
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RemoveMemberRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveMemberResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/join-tokens:
    post:
      operationId: createJoinToken
      tags:
        - join-tokens
      summary: Create a join token
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateJoinTokenRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CreateJoinTokenResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/join-tokens/{id}":
    delete:
      operationId: revokeJoinToken
      tags:
        - join-tokens
      summary: Revoke a join token
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RevokeJoinTokenResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/transfer-leader:
    post:
      operationId: transferLeader
      tags:
        - transfer-leader
      summary: Transfer leadership to another node
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TransferLeaderRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TransferLeaderResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/log:
    get:
      operationId: listLog
      tags:
        - log
      summary: "List the latest Raft log entries, or those from a given index"
      parameters:
        - name: from
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 9007199254740991
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 1000
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListLogResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/schedules:
    get:
      operationId: listSchedules
      tags:
        - schedules
      summary: List schedules and their next runs
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListSchedulesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}":
    get:
      operationId: getSchedule
      tags:
        - schedules
      summary: Get a schedule with its history and next runs
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: next
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: history
          in: query
          required: false
          description: how many runs to return; 20 by default
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: before
          in: query
          required: false
          description: "only runs for earlier times: 7d, yesterday or a date"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    post:
      operationId: putSchedule
      tags:
        - schedules
      summary: Create or update a schedule
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: dryRun
          in: query
          required: false
          schema:
            type: boolean
        - name: takeOver
          in: query
          required: false
          description: "replace another user's schedule and become its owner"
          schema:
            type: boolean
      requestBody:
        required: true
        content:
          application/yaml:
            schema:
              type: string
              description: "the schedule, as written under its name in a file"
          application/json:
            schema:
              $ref: "#/components/schemas/ScheduleDocument"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PutScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeSchedule
      tags:
        - schedules
      summary: Remove a schedule; its jobs keep running
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}/pause":
    post:
      operationId: pauseSchedule
      tags:
        - schedules
      summary: Pause a schedule
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PauseScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}/resume":
    post:
      operationId: resumeSchedule
      tags:
        - schedules
      summary: Resume a schedule
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: noCatchUp
          in: query
          required: false
          description: start none of the paused times
          schema:
            type: boolean
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ResumeScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}/run":
    post:
      operationId: runSchedule
      tags:
        - schedules
      summary: Start a run of a schedule now
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema4
            type: string
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *schema4
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RunScheduleRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RunScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}/backfill":
    post:
      operationId: backfillSchedule
      tags:
        - schedules
      summary: Run a schedule for a range of past times; the schedule shows the progress
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema5
            type: string
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *schema5
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BackfillScheduleRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BackfillScheduleResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: cancelBackfill
      tags:
        - schedules
      summary: Stop a backfill and cancel its unfinished runs
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CancelBackfillResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/secrets:
    get:
      operationId: listSecrets
      tags:
        - secrets
      summary: "List the secrets that you may use, without their values"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListSecretsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/secrets/{id}":
    post:
      operationId: setSecret
      tags:
        - secrets
      summary: Set a secret
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: users
          in: query
          required: false
          description: "comma-separated users whose jobs may use it; if empty, unchanged, or only you for a new secret"
          schema:
            default: ""
            type: string
      requestBody:
        required: false
        content:
          application/octet-stream:
            schema:
              type: string
              description: the raw value
              format: binary
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetSecretResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeSecret
      tags:
        - secrets
      summary: Remove a secret
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveSecretResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/notifications/test:
    post:
      operationId: testNotification
      tags:
        - notifications
      summary: Send a test notification from each machine that has a server
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestNotificationRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TestNotificationResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/history:
    get:
      operationId: getHistory
      tags:
        - history
      summary: "Get the statistics of a job name, or the slowest, most failing and flaky jobs"
      parameters:
        - name: name
          in: query
          required: false
          description: "a job, flow or schedule; * matches any text"
          schema:
            default: ""
            type: string
        - name: since
          in: query
          required: false
          description: "submitted since this time: 2h, 03:00, yesterday or a date"
          schema:
            type: string
        - name: until
          in: query
          required: false
          description: submitted before this time
          schema:
            type: string
        - name: limit
          in: query
          required: false
          description: the length of each list
          schema:
            type: integer
            minimum: 0
            maximum: 50
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/History"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/timeline:
    get:
      operationId: getTimeline
      tags:
        - timeline
      summary: "Get the times at which jobs waited and ran, in a period or in one flow"
      parameters:
        - name: flow
          in: query
          required: false
          description: a flow id or name
          schema:
            default: ""
            type: string
        - name: since
          in: query
          required: false
          description: "2h, 03:00, yesterday or a date; a day before until by default"
          schema:
            type: string
        - name: until
          in: query
          required: false
          description: now by default
          schema:
            type: string
        - name: name
          in: query
          required: false
          description: "without a flow: a job name; * matches any text"
          schema:
            default: ""
            type: string
        - name: node
          in: query
          required: false
          description: "without a flow: a node"
          schema:
            default: ""
            type: string
        - name: limit
          in: query
          required: false
          description: "without a flow: the number of rows"
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: foldArrays
          in: query
          required: false
          description: "without a flow: one row for each array"
          schema:
            type: boolean
        - name: buckets
          in: query
          required: false
          description: the number of intervals; 96 by default
          schema:
            type: integer
            minimum: 0
            maximum: 500
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Timeline"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/overview:
    get:
      operationId: getOverview
      tags:
        - overview
      summary: "Get the failed, late and running jobs, and job counts over time"
      parameters:
        - name: since
          in: query
          required: false
          description: "2h, 03:00, yesterday or a date; a day ago by default"
          schema:
            type: string
        - name: limit
          in: query
          required: false
          description: the length of each list
          schema:
            type: integer
            minimum: 0
            maximum: 100
        - name: buckets
          in: query
          required: false
          description: the number of intervals; 96 by default
          schema:
            type: integer
            minimum: 0
            maximum: 500
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Overview"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/schedules/{id}/runs":
    get:
      operationId: listScheduleRuns
      tags:
        - schedules
      summary: "List the latest runs of a schedule, with the duration of each step"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: limit
          in: query
          required: false
          description: the number of runs; 30 by default
          schema:
            type: integer
            minimum: 0
            maximum: 100
        - name: before
          in: query
          required: false
          description: only scheduled times before this one
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleRuns"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/usage:
    get:
      operationId: listUsage
      tags:
        - usage
      summary: Get resource usage by day
      parameters:
        - name: since
          in: query
          required: false
          description: start from the day that contains this time
          schema:
            type: string
        - name: byLabel
          in: query
          required: false
          description: group by the labels of the jobs instead of by user
          schema:
            type: boolean
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListUsageResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/usage/live:
    get:
      operationId: getLiveUsage
      tags:
        - usage
      summary: Get the used and reserved CPU and memory of nodes and running jobs
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LiveUsage"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/quotas:
    get:
      operationId: listQuotas
      tags:
        - quotas
      summary: List quotas
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListQuotasResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/quotas/{id}":
    post:
      operationId: setQuota
      tags:
        - quotas
      summary: "Set the quota of a user, or the default quota (*)"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetQuotaRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetQuotaResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/resources:
    get:
      operationId: listResources
      tags:
        - resources
      summary: "List GPUs and named resources, and the jobs that hold them"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListResourcesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/resources/{id}":
    post:
      operationId: setResource
      tags:
        - resources
      summary: Set or remove amounts of a named resource
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetResourceRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetResourceResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/defaults:
    get:
      operationId: getJobDefaults
      tags:
        - defaults
      summary: "Get the cluster's job defaults"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetJobDefaultsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    post:
      operationId: setJobDefaults
      tags:
        - defaults
      summary: Set job defaults; omitted fields keep their values
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetJobDefaultsRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetJobDefaultsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/templates:
    get:
      operationId: listTemplates
      tags:
        - templates
      summary: List templates
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListTemplatesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/templates/{id}":
    get:
      operationId: getTemplate
      tags:
        - templates
      summary: Get a template by NAME or NAME@VERSION
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetTemplateResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    post:
      operationId: putTemplate
      tags:
        - templates
      summary: Create or update a template from YAML or JSON
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TemplateDocument"
          application/yaml:
            schema:
              type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PutTemplateResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeTemplate
      tags:
        - templates
      summary: Remove a template
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveTemplateResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/templates/{id}/jobs":
    post:
      operationId: submitTemplate
      tags:
        - templates
      summary: Submit a job from a template
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema6
            type: string
        - name: parameters
          in: query
          required: false
          description: "parameter values, by name"
          schema:
            type: object
            additionalProperties:
              *schema6
        - name: Idempotency-Key
          description: a string of your choice; requests by one user with the same key create one object
          in: header
          required: false
          schema:
            *schema6
      requestBody:
        required: false
        content:
          application/octet-stream:
            schema:
              type: string
              description: "the payload, at most 4 MiB; a JSON object also sets the parameters"
              format: binary
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubmitTemplateResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/users:
    get:
      operationId: listUsers
      tags:
        - users
      summary: "List user records, and the other known users"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListUsersResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/users/{id}":
    post:
      operationId: setUser
      tags:
        - users
      summary: "Set a user's role, or disable or enable the user"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetUserRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetUserResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeUser
      tags:
        - users
      summary: "Remove a user, and end all of the user's credentials"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveUserResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/login:
    post:
      operationId: logIn
      tags:
        - login
      summary: Exchange an OpenID Connect token for a certificate
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/LogInRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LogInResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/credentials:
    get:
      operationId: listCredentials
      tags:
        - credentials
      summary: List tokens and certificates
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListCredentialsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/credentials/revoke:
    post:
      operationId: revokeCredential
      tags:
        - credentials
      summary: Revoke a token or certificate
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RevokeCredentialRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RevokeCredentialResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/renew":
    post:
      operationId: renewNode
      tags:
        - nodes
      summary: "Rotate a node's certificate"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RenewNodeResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/reload":
    post:
      operationId: reloadSettings
      tags:
        - nodes
      summary: "Reload a node's settings"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ReloadSettingsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/authority:
    post:
      operationId: rotateAuthority
      tags:
        - authority
      summary: Start or finish a CA rotation
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotateAuthorityRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RotateAuthorityResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/snapshot:
    get:
      operationId: saveSnapshot
      tags:
        - snapshot
      summary: "Download a snapshot of the cluster state, for nl snapshot restore"
      parameters:
        - name: noSecrets
          in: query
          required: false
          description: "accept that a restore lacks the cluster's secrets"
          schema:
            type: boolean
      responses:
        2XX:
          description: done
          content:
            application/octet-stream:
              schema:
                type: string
                description: the snapshot; verify it with nl snapshot inspect
                format: binary
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/watch:
    get:
      operationId: watch
      tags:
        - watch
      summary: Stream a snapshot and then every change as events; resumable on any node
      parameters:
        - name: jobs
          in: query
          required: false
          description: send the jobs; 0 to omit them
          schema:
            type: boolean
        - name: nodes
          in: query
          required: false
          description: send the nodes; 0 to omit them
          schema:
            type: boolean
        - name: status
          in: query
          required: false
          description: cluster status once per second; 0 to omit it
          schema:
            type: boolean
        - name: events
          in: query
          required: false
          description: "also send each change as an event, in order"
          schema:
            type: boolean
        - name: job
          in: query
          required: false
          description: "only this job, with its attempts"
          schema:
            default: ""
            type: string
        - name: finished
          in: query
          required: false
          description: number of finished jobs to include; default 1000
          schema:
            type: integer
            minimum: 0
            maximum: 10000
        - name: wholeArrays
          in: query
          required: false
          description: "send each array as one row, without its elements"
          schema:
            type: boolean
        - name: array
          in: query
          required: false
          description: only the elements of this array
          schema:
            default: ""
            type: string
        - name: latestRuns
          in: query
          required: false
          description: "set newerRun in each job; with array, also send the elements of its reruns"
          schema:
            type: boolean
        - name: since
          in: query
          required: false
          description: resume after the event with this id
          schema:
            default: ""
            type: string
        - name: Last-Event-ID
          description: "resume after this event id, which may come from any node"
          in: header
          required: false
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            text/event-stream:
              schema:
                type: string
                description: "events: snapshot (the last has done set) and delta {jobs, nodes, removedJobs, removedNodes}, whose records replace those with the same id; status; resync (discard all state, a new snapshot follows); end with a Problem"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/whoami:
    get:
      operationId: whoAmI
      tags:
        - whoami
      summary: "Get the caller's identity and the node that answered"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WhoAmIResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/changes:
    get:
      operationId: getChanges
      tags:
        - changes
      summary: Get what changed between a failed job or flow and its last success
      parameters:
        - name: job
          in: query
          required: false
          description: a job id
          schema:
            default: ""
            type: string
        - name: flow
          in: query
          required: false
          description: "instead of a job: a flow id or name"
          schema:
            default: ""
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Changes"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/approve":
    post:
      operationId: approveJob
      tags:
        - jobs
      summary: Approve a job that waits for approval
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ApproveJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/reject":
    post:
      operationId: rejectJob
      tags:
        - jobs
      summary: "Reject a job that waits for approval, which cancels it"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RejectJobResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/hooks/{id}":
    post:
      operationId: deliverWebhook
      tags:
        - hooks
      summary: Start a run of a schedule with a signed webhook call
      security: []
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: false
        content:
          application/octet-stream:
            schema:
              type: string
              description: the standard input of the jobs
              format: binary
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DeliverWebhookResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/result":
    get:
      operationId: getResult
      tags:
        - jobs
      summary: "Get a job's result, or the list of the results of an array's elements"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: partial
          in: query
          required: false
          description: "for an array: a missing element is null, not an error"
          schema:
            type: boolean
        - name: date
          in: query
          required: false
          description: "if {id} is a schedule: its run for this date or time, yesterday, last or last-success"
          schema:
            type: string
        - name: step
          in: query
          required: false
          description: "the step, if {id} is a run that has several"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetResultResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/cluster/pause:
    post:
      operationId: pauseCluster
      tags:
        - cluster
      summary: "Pause the cluster: running tasks finish, and no attempt starts"
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PauseClusterRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PauseClusterResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/cluster/resume:
    post:
      operationId: resumeCluster
      tags:
        - cluster
      summary: Resume a paused cluster
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ResumeClusterResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/notifications/nodes:
    post:
      operationId: setNodeReceiver
      tags:
        - notifications
      summary: "Set the receiver of alerts about nodes; an empty `to` removes it"
      parameters: []
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetNodeReceiverRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetNodeReceiverResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: getNodeReceiver
      tags:
        - notifications
      summary: Get the receiver of alerts about nodes
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetNodeReceiverResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/events:
    get:
      operationId: listEvents
      tags:
        - events
      summary: "List the latest leader changes, node statuses and pauses, oldest first"
      parameters:
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: node
          in: query
          required: false
          description: the id of a node
          schema:
            default: ""
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListEventsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/log":
    get:
      operationId: readNodeLog
      tags:
        - nodes
      summary: "Get the end of a node's log"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: lines
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 10000
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ReadNodeLogResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/nodes/{id}/check":
    post:
      operationId: checkNode
      tags:
        - nodes
      summary: Run the checks of nl doctor on a node
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CheckNodeResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/teams:
    get:
      operationId: listTeams
      tags:
        - teams
      summary: List teams
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ListTeamsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/teams/{id}":
    post:
      operationId: setTeam
      tags:
        - teams
      summary: "Create a team, or replace its members"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetTeamRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetTeamResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeTeam
      tags:
        - teams
      summary: Remove a team that has no schedules
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RemoveTeamResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/notifications/default:
    post:
      operationId: setDefaultReceivers
      tags:
        - notifications
      summary: "Replace the default receivers of the caller's schedules"
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetDefaultReceiversRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetDefaultReceiversResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: getDefaultReceivers
      tags:
        - notifications
      summary: "Get the default receivers of the caller's schedules; of a URL, only the host"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetDefaultReceiversResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/schedule-summaries:
    get:
      operationId: listScheduleSummaries
      tags:
        - schedule-summaries
      summary: "List schedules with a status, their last day and their next day; problems first"
      parameters:
        - name: limit
          in: query
          required: false
          description: the number of schedules; 100 by default
          schema:
            type: integer
            minimum: 0
            maximum: 1000
        - name: search
          in: query
          required: false
          description: "words in the name, owner, team or description"
          schema:
            default: ""
            type: string
            maxLength: 200
        - name: status
          in: query
          required: false
          description: "only schedules with this status, such as failed"
          schema:
            default: ""
            type: string
        - name: state
          in: query
          required: false
          description: "only schedules in this state, or any; orders and counts them by state"
          schema:
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleSummaries"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/time-zones:
    get:
      operationId: getTimeZones
      tags:
        - time-zones
      summary: Get the time zone rules that this server uses for schedules
      parameters:
        - name: known
          in: query
          required: false
          description: "the version that the caller has; if it is current, zones is empty"
          schema:
            default: ""
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetTimeZonesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/invitations/redeem:
    post:
      operationId: redeemInvitation
      tags:
        - invitations
      summary: Exchange an invitation for a certificate or a browser session
      security: []
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RedeemInvitationRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RedeemInvitationResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/losses:
    get:
      operationId: getLosses
      tags:
        - losses
      summary: "Get what stops if a machine is lost, and the schedules that cannot run now"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetLossesResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/attention:
    get:
      operationId: getAttention
      tags:
        - attention
      summary: "Get the schedules and jobs that need attention now, and the paused schedules"
      parameters:
        - name: limit
          in: query
          required: false
          description: the length of each list
          schema:
            type: integer
            minimum: 0
            maximum: 100
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Attention"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/token-certificates:
    post:
      operationId: certifyToken
      tags:
        - token-certificates
      summary: Exchange an API token for a certificate that counts as that token
      parameters: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CertifyTokenRequest"
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CertifyTokenResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/selection:
    get:
      operationId: selectJobs
      tags:
        - selection
      summary: "Find the job, flow or scheduled run that a word means, and list its jobs"
      parameters:
        - name: word
          in: query
          required: true
          description: "an id, or the name of a schedule, flow or job"
          schema:
            type: string
        - name: date
          in: query
          required: false
          description: "for a schedule: a date or time, last or last-success"
          schema:
            type: string
        - name: name
          in: query
          required: false
          description: only the steps with this name; * matches any text
          schema:
            default: ""
            type: string
        - name: state
          in: query
          required: false
          description: "only the steps in these states: pending, assigned, running, completed, failed, cancelled"
          schema:
            default: ""
            type: string
        - name: cursor
          in: query
          required: false
          description: nextCursor of the previous page
          schema:
            default: ""
            type: string
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SelectJobsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/selection/actions:
    get:
      operationId: getJobActions
      tags:
        - selection
      summary: Find what a cancellation or a rerun of each job applies to; unknown ids are omitted
      parameters:
        - name: ids
          in: query
          required: true
          description: "up to 100 job ids, separated by commas"
          schema:
            type: string
            minLength: 1
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GetJobActionsResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  "/v1/jobs/{id}/elements":
    get:
      operationId: waitElements
      tags:
        - jobs
      summary: "Follow the elements of an array as they finish, with their small outputs"
      parameters:
        - name: id
          in: path
          required: true
          schema:
            &schema7
            type: string
        - name: since
          in: query
          required: false
          description: the id of the last event received
          schema:
            default: ""
            type: string
        - name: Last-Event-ID
          description: "resume after this event id, which may come from any node"
          in: header
          required: false
          schema:
            *schema7
      responses:
        2XX:
          description: done
          content:
            text/event-stream:
              schema:
                type: string
                description: "events: elements {elements: [{job, notes, output}]}; end; or broken with a Problem. job has no spec, and an empty id if it was deleted. output is {stdout, stderr} in base64, or null if it must be read separately. After a reconnection, elements may be repeated"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/cluster/confirm-budget:
    post:
      operationId: confirmBudget
      tags:
        - cluster
      summary: "Confirm the memory budget, so that finished jobs are deleted to stay within it"
      parameters: []
      responses:
        2XX:
          description: done
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ConfirmBudgetResponse"
        default:
          description: error
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      bearerFormat: JWT
  schemas:
    Problem:
      type: object
      properties:
        type:
          type: string
        title:
          type: string
        status:
          type: number
        detail:
          type: string
          description: the cause of the error
        code:
          type: string
          enum:
            - invalid_argument
            - invalid_spec
            - too_large
            - ambiguous_id
            - not_found
            - expired
            - job_conflict
            - already_over
            - wrong_state
            - no_leader
            - unreachable
            - no_cluster
            - indefinite
            - unauthenticated
            - forbidden
            - overloaded
            - low_disk
            - draining
            - timed_out
            - transfer_failed
            - refused
            - method_not_allowed
            - not_served
            - output_incomplete
            - disk_failed
            - internal
        hint:
          type: string
          description: how to resolve it
        retryAfterMillis:
          type: number
      required:
        - type
        - title
        - status
        - detail
        - code
        - hint
      additionalProperties: {}
      description: "An error, in the format of RFC 9457"
    JobDocument:
      type: object
      properties:
        name:
          description: Job name; does not have to be unique
          type: string
        command:
          description: "Program and arguments, as a list"
          type: array
          items:
            type: string
        run:
          description: "Shell script to run instead of `command`"
          type: string
        image:
          description: "Container image; without one, the node's default image or a process sandbox is used"
          type: string
        driver:
          description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)"
          type: string
          enum:
            - auto
            - docker
            - process
            - plain
        env:
          description: Environment variables; names that start with NL_ are reserved
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        resources:
          description: Resources that are reserved for the job and enforced as limits
          type: object
          properties:
            cpu:
              description: CPU cores; the smallest enforced limit is 10m (default 0.5)
              anyOf:
                - type: string
                  pattern: "^(\\d{1,9})m$|^(?:\\d{1,6}|\\d{0,6}\\.\\d{1,3})$"
                - type: number
            memory:
              description: "Memory to reserve, also the limit (default 256Mi)"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            memory_max:
              description: "After an out-of-memory kill, run again with twice the memory, up to this size"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            pids:
              description: Maximum number of processes (default 128)
              type: integer
              minimum: 1
              maximum: 32768
          additionalProperties: false
        timeout:
          description: Maximum run time of each attempt (default 1h)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        start_timeout:
          description: "Maximum time to start an attempt, including the image pull (default 10m)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        pending_timeout:
          description: Maximum time to wait for a node before the job fails
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        kill_grace:
          description: Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        retries:
          description: "Retry policy; a number sets `count`"
          anyOf:
            - type: number
            - type: object
              properties:
                count:
                  description: Number of retries if the program fails (default 0)
                  type: integer
                  minimum: 0
                  maximum: 1000
                backoff:
                  description: "Delay before the first retry, doubled after each failure (default 5s)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                max_backoff:
                  description: "Maximum delay; if not set, at least `backoff` (default 5m)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                on_exit:
                  description: Retry only after these exit codes
                  type: array
                  items:
                    type: number
                not_on_exit:
                  description: Never retry after these exit codes
                  type: array
                  items:
                    type: number
              additionalProperties: false
        on_lost:
          description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node. Without a sandbox, only an explicit `rerun` repeats the job (`nl help retries`)"
          type: string
          enum:
            - rerun
            - fail
            - wait
        lost_after:
          description: How long the task keeps running without contact with a leader; 15s if not set
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        once:
          description: Run at most once; never start a second attempt
          type: boolean
        priority:
          description: 0 to 100; higher priorities start first (default 50)
          type: integer
          minimum: 0
          maximum: 100
        labels:
          description: Key-value pairs for selecting and grouping jobs
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        output_keep:
          description: Bytes to keep from the start and from the end of each output stream (default 32Mi)
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        entrypoint:
          description: "Overrides the entrypoint of the image; `[\"\"]` clears it"
          type: array
          items:
            type: string
        workdir:
          description: "Working directory; defaults to the image's, or /tmp"
          type: string
        user:
          description: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody"
          type: string
        network:
          description: "`none`, `bridge` (outbound, without access to the node itself) or `host`"
          type: string
          enum:
            - none
            - bridge
            - host
        tmp:
          description: "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        shm:
          description: "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        pull:
          description: "When to pull the image: `missing`, `always` or `never`"
          type: string
          enum:
            - missing
            - always
            - never
        stdin:
          description: Text to pass on standard input
          anyOf:
            - type: string
            - type: object
              properties:
                base64:
                  type: string
              required:
                - base64
              additionalProperties: false
        files:
          description: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            anyOf:
              - type: string
              - type: object
                properties:
                  text:
                    type: string
                  base64:
                    type: string
                  executable:
                    type: boolean
                additionalProperties: false
        upload:
          description: "Directory to upload as /work, relative to the job file; in the REST API, its hash"
          type: string
        volumes:
          description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`"
          type: array
          items:
            type: string
        secrets:
          description: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable"
          type: array
          items:
            type: string
        outputs:
          description: "Keep what the job puts into `$NL_OUTPUTS`: with `required`, the job fails if it leaves no data there; `optional` allows that (`nl help inputs`)"
          type: string
          enum:
            - ""
            - required
            - optional
        artifacts:
          description: "Glob patterns of files to keep from a sandbox. With `here`, use `outputs`"
          type: array
          items:
            type: string
        result:
          description: "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help results`). With `here`, a file needs `outputs`"
          anyOf:
            - type: string
            - type: object
              properties:
                from:
                  type: string
                  const: stdout
                format:
                  type: string
                  enum:
                    - json
                    - text
                    - lines
              required:
                - from
              additionalProperties: false
        devices:
          description: "Devices of the node to expose, such as /dev/fuse"
          type: array
          items:
            type: string
        gpus:
          description: "Number of GPUs to reserve, or `all`"
          type: string
        reserve:
          description: "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type:
                  - number
                  - string
        require:
          description: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        prefer:
          description: Labels of nodes to use first if they have free capacity
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        placement:
          description: "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy"
          type: string
          enum:
            - ""
            - least-loaded
            - round-robin
            - random
            - capacity-aware
            - binpack
            - spread
        here:
          description: "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)"
          type: string
        machine:
          description: "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        umask:
          description: "Umask of a job with `here`, such as `\"077\"`; the CLI sets its own, otherwise 022"
          type: string
        oversubscribe:
          description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply"
          type: boolean
        mailto:
          description: "With `here`: addresses to which the machine's sendmail sends any output"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        kill_mode:
          description: "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running"
          type: string
          enum:
            - control-group
            - process
            - stop
        unsafe_placeholders:
          description: Allow placeholders where an item or a parameter would run as code
          type: boolean
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  type: string
                  enum:
                    - success
                    - failure
                    - any
                format:
                  type: string
                  enum:
                    - json
                    - slack
                    - mattermost
                    - discord
                    - teams
                    - google-chat
                output:
                  anyOf:
                    - type: boolean
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        type: string
                        enum:
                          - success
                          - failure
                          - any
                      format:
                        type: string
                        enum:
                          - json
                          - slack
                          - mattermost
                          - discord
                          - teams
                          - google-chat
                      output:
                        anyOf:
                          - type: boolean
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: false
        after:
          description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names"
          anyOf:
            - type: string
            - type: object
              properties:
                job:
                  type: string
                when:
                  type: string
                  enum:
                    - success
                    - failure
                    - any
                    - not_failed
              required:
                - job
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      job:
                        type: string
                      when:
                        type: string
                        enum:
                          - success
                          - failure
                          - any
                          - not_failed
                    required:
                      - job
                    additionalProperties: false
        array:
          description: "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`"
          anyOf:
            - type: integer
              minimum: -9007199254740991
              maximum: 9007199254740991
            - type: object
              properties:
                count:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                items:
                  type: array
                  items:
                    type:
                      - string
                      - number
                items_from:
                  type: string
                items_file:
                  type: string
                items_hash:
                  type: string
                all_nodes:
                  type: boolean
                max_parallel:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                max_failures:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                placeholders:
                  type: boolean
                columns:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                batch:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                only:
                  type: array
                  items:
                    type: integer
                    minimum: -9007199254740991
                    maximum: 9007199254740991
              additionalProperties: false
        skip_unsuited:
          description: "With `all_nodes`, run on each node that can, and leave out the others"
          type: boolean
        concurrency:
          description: "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`"
          anyOf:
            - type: string
            - type: object
              properties:
                key:
                  type: string
                overlap:
                  type: string
                  enum:
                    - queue
                    - replace
                    - refuse
              required:
                - key
              additionalProperties: false
        description:
          description: "What the job does, for `nl flow show`"
          type: string
        approve:
          description: "Question that a user must answer with `nl approve` before the job starts"
          type: string
        allow_failure:
          description: A failure neither fails the flow nor enters the dead-letter queue
          type: boolean
        carry:
          description: "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)"
          type: boolean
        multiline_cursor:
          description: "With `carry`, a text result may have several lines (`nl help carry`)"
          type: boolean
        merge_inputs:
          description: "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)"
          type: boolean
        empty_on_exit:
          description: "Exit code that means nothing to do: the step is skipped, and its run is empty"
          type: integer
          minimum: 0
          maximum: 255
        accept:
          description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: string
        type:
          description: Template that supplies the fields that are not set here
          type: string
        parameters:
          description: "Template parameter values, by name"
          type: object
          propertyNames:
            type: string
          additionalProperties: {}
        payload:
          description: "Input data for the template's job"
        id:
          description: Job id; reuse it to retry the same submission safely
          type: string
      additionalProperties: false
      description: "A job, with the fields of a job file"
    SubmitJobResponse:
      type: object
      properties:
        id:
          type: string
        existed:
          type: boolean
        index:
          type: number
      required:
        - id
        - existed
        - index
      additionalProperties: {}
    Job:
      type: object
      properties:
        id:
          type: string
        name:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
        exitCode:
          type:
            - number
            - "null"
        signal:
          type: string
        node:
          type:
            - string
            - "null"
        by:
          type: string
          description: "The submitter, such as user/alice"
        submittedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        startedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        finishedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        detail:
          type: string
        waitingFor:
          type: string
          description: Why a pending job is waiting
        approval:
          type: object
          properties:
            requestedAt:
              type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            decision:
              type: string
              description: approved or rejected; empty until a user has decided
            decidedBy:
              type: string
              description: "The user who decided, such as user/alice"
            decidedAt:
              anyOf:
                - type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                - type: "null"
          required:
            - requestedAt
            - decision
            - decidedBy
            - decidedAt
          additionalProperties: {}
          description: "For a job with approve, once its dependencies are met"
        cancelledBy:
          type: string
          description: "The user who cancelled it, such as user/alice"
        flow:
          type: string
          description: The flow that the job belongs to
        rerunOf:
          type: string
          description: The job that this job reruns
        newerRun:
          type: string
          description: "The latest run of this job, if that is another job"
        outOfDate:
          type: object
          properties:
            becauseOf:
              type: array
              items:
                type: string
              description: "The dependencies that have run again, or are out of date themselves"
            wasForced:
              type: boolean
              description: "It ran before they had completed, and must run again"
          required:
            - becauseOf
            - wasForced
          additionalProperties: {}
          description: "Set if the job's step is out of date; not in lists"
        runChanges:
          type: object
          properties:
            schedule:
              type: string
            date:
              type: string
              description: Selects the scheduled time with --date
            changedSteps:
              type: array
              items:
                type: string
              description: The steps that the schedule now defines differently
            isReplaced:
              type: boolean
              description: A backfill has started another run for this time
            flowId:
              type: string
              description: Empty for a run without a flow
            step:
              type: string
              description: "For a job of a flow, its step"
            takeOver:
              type: object
              properties:
                newOwner:
                  type: string
                command:
                  type: string
                  description: Starts the run again as the new owner
              required:
                - newOwner
                - command
              additionalProperties: {}
              description: Set if the schedule has another owner than the run
          required:
            - schedule
            - date
            - changedSteps
            - isReplaced
            - flowId
            - step
          additionalProperties: {}
          description: What has happened to a scheduled run since it started; not in lists
        failedRun:
          type: object
          properties:
            flowId:
              type: string
              description: The newest flow of the run
            reason:
              type: string
              description: "Such as: step load has not run"
          required:
            - flowId
            - reason
          additionalProperties: {}
          description: "Set while the job's flow has failed; in lists, only in that of /v1/attention"
        origin:
          type: object
          properties:
            flowId:
              type: string
              description: "The flow that the job's run began with, if any"
            name:
              type: string
              description: The name of the schedule or flow
            timezone:
              type: string
              description: "The time zone of the schedule, if any"
          required:
            - flowId
            - name
            - timezone
          additionalProperties: {}
          description: "The schedule or flow of the job; set for a scheduled job, in an overview, and in events with latestRuns"
        schedule:
          type: string
          description: The schedule that started the job or its original
        stateThen:
          description: "In a list for a past time, the state that the job had then"
          type: string
          enum:
            - pending
            - running
        nodeThen:
          description: "The node that it ran on then; empty if it was pending, or is an array"
          type: string
        runCause:
          type: string
          description: "Why the run of a schedule started, such as time, manual or backfill"
        scheduledAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: The time that the scheduled run stands for
        array:
          type: string
          description: The array that the job is an element of
        arrayIndex:
          type: number
        arrayItem:
          type: string
          description: The item of an element
        elements:
          type: object
          properties:
            total:
              type: number
            created:
              type: number
            completed:
              type: number
            failed:
              type: number
            cancelled:
              type: number
          required:
            - total
            - created
            - completed
            - failed
            - cancelled
          additionalProperties: {}
          description: The progress of an array that has started
        used:
          type: object
          properties:
            peakMemoryBytes:
              description: Null if it was not measured
              type:
                - number
                - "null"
            cpuTimeMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
            throttledMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
          required:
            - peakMemoryBytes
            - cpuTimeMillis
            - throttledMillis
          additionalProperties: {}
          description: "What the latest attempt used, once it has ended"
        spec:
          anyOf:
            - $ref: "#/components/schemas/JobSpec"
            - type: "null"
        definition:
          anyOf:
            - $ref: "#/components/schemas/JobDefinition"
            - type: "null"
      required:
        - id
        - name
        - state
        - reason
        - exitCode
        - signal
        - node
        - by
        - submittedAt
        - startedAt
        - finishedAt
        - detail
        - waitingFor
        - spec
        - definition
      additionalProperties: {}
    JobSpec:
      type: object
      properties:
        name:
          type: string
        command:
          type: array
          items:
            type: string
        image:
          type: string
        driver:
          type: string
          enum:
            - auto
            - docker
            - process
            - plain
        env:
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        cpuMillis:
          type: number
        memoryBytes:
          type: number
        memoryMaxBytes:
          type: number
        pids:
          type: number
        timeoutMillis:
          type: number
        startTimeoutMillis:
          type: number
        pendingTimeoutMillis:
          type: number
        killGraceMillis:
          type: number
        retries:
          type: object
          properties:
            count:
              type: number
            backoffMillis:
              type: number
            maxBackoffMillis:
              type: number
            onExit:
              type: array
              items:
                type: number
            notOnExit:
              type: array
              items:
                type: number
          required:
            - count
            - backoffMillis
            - maxBackoffMillis
            - onExit
            - notOnExit
          additionalProperties: {}
        onLost:
          type: string
          enum:
            - rerun
            - fail
            - wait
        lostAfterMillis:
          type: number
        once:
          type: boolean
        priority:
          type: number
        labels:
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        outputKeepBytes:
          type: number
        entrypoint:
          type: array
          items:
            type: string
        workdir:
          type: string
        user:
          type: string
        network:
          type: string
          enum:
            - ""
            - bridge
            - host
        tmpBytes:
          type: number
        shmBytes:
          type: number
        pull:
          type: string
          enum:
            - ""
            - always
            - never
        stdin:
          type: string
          description: Base64
        interactive:
          type: boolean
        lacksInput:
          type: boolean
        held:
          type: boolean
        files:
          type: array
          items:
            type: object
            properties:
              path:
                type: string
              content:
                type: string
                description: Base64
              executable:
                type: boolean
            required:
              - path
              - content
              - executable
            additionalProperties: {}
        upload:
          type: string
        volumes:
          type: array
          items:
            type: object
            properties:
              source:
                type: string
              target:
                type: string
              readOnly:
                type: boolean
            required:
              - source
              - target
              - readOnly
            additionalProperties: {}
        secrets:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              variable:
                type: string
            required:
              - name
              - variable
            additionalProperties: {}
        outputs:
          type: string
          enum:
            - ""
            - required
            - optional
        mayLackArtifacts:
          type: boolean
        artifacts:
          type: array
          items:
            type: string
        resumes:
          type: boolean
        result:
          type: string
        resultFormat:
          type: string
          enum:
            - ""
            - text
            - lines
        devices:
          type: array
          items:
            type: string
        gpus:
          type: string
        reserve:
          type: array
          items:
            type: string
        require:
          type: array
          items:
            type: string
        prefer:
          type: array
          items:
            type: string
        placement:
          type: string
          enum:
            - ""
            - least-loaded
            - round-robin
            - random
            - capacity-aware
            - binpack
            - spread
        here:
          type: string
        machine:
          type: string
        umask:
          type: string
        oversubscribe:
          type: boolean
        mailto:
          type: string
        killMode:
          type: string
          enum:
            - ""
            - process
            - stop
        unsafePlaceholders:
          type: boolean
        givenLimits:
          type: array
          items:
            type: string
        explicit:
          type: array
          items:
            type: string
        isOnLostExplicit:
          type: boolean
        callerEnv:
          type: string
        submittedMemoryBytes:
          type: number
        notify:
          type: array
          items:
            type: object
            properties:
              to:
                type: string
              when:
                type: string
                enum:
                  - success
                  - failure
                  - any
              secret:
                type: string
              format:
                type: string
              stderr:
                type: number
              output:
                type: number
            required:
              - to
              - when
              - secret
            additionalProperties: {}
        after:
          type: array
          items:
            type: object
            properties:
              job:
                type: string
              when:
                type: string
                enum:
                  - success
                  - failure
                  - any
                  - not_failed
            required:
              - job
              - when
            additionalProperties: {}
        array:
          type: object
          properties:
            count:
              type: number
            maxParallel:
              type: number
            items:
              type: array
              items:
                type: string
            only:
              type: array
              items:
                type: number
            itemsFrom:
              type: string
            maxFailures:
              type: number
            itemsHash:
              type: string
            placeholders:
              type: boolean
            allNodes:
              type: boolean
            columns:
              type: number
            batch:
              type: number
          required:
            - count
            - maxParallel
            - items
            - only
          additionalProperties: {}
        skipUnsuited:
          type: boolean
        concurrency:
          type: object
          properties:
            key:
              type: string
            overlap:
              type: string
              enum:
                - queue
                - replace
                - refuse
          required:
            - key
            - overlap
          additionalProperties: {}
        description:
          type: string
        approve:
          type: string
        allowFailure:
          type: boolean
        carry:
          type: boolean
        multilineCursor:
          type: boolean
        mergesInputs:
          type: boolean
        emptyOnExit:
          type: number
        isFinally:
          type: boolean
        flowTimeoutMillis:
          type: number
      required:
        - name
        - command
        - image
        - driver
        - env
        - cpuMillis
        - memoryBytes
        - memoryMaxBytes
        - pids
        - timeoutMillis
        - startTimeoutMillis
        - pendingTimeoutMillis
        - killGraceMillis
        - retries
        - onLost
        - lostAfterMillis
        - once
        - priority
        - labels
        - outputKeepBytes
        - entrypoint
        - workdir
        - user
        - network
        - tmpBytes
        - shmBytes
        - pull
        - stdin
        - interactive
        - lacksInput
        - held
        - files
        - upload
        - volumes
        - secrets
        - outputs
        - mayLackArtifacts
        - artifacts
        - result
        - resultFormat
        - devices
        - gpus
        - reserve
        - require
        - prefer
        - placement
        - here
        - machine
        - umask
        - oversubscribe
        - mailto
        - killMode
        - unsafePlaceholders
        - givenLimits
        - explicit
        - isOnLostExplicit
        - submittedMemoryBytes
        - notify
        - after
        - skipUnsuited
        - description
        - approve
        - allowFailure
        - carry
        - multilineCursor
        - mergesInputs
        - emptyOnExit
        - isFinally
        - flowTimeoutMillis
      additionalProperties: {}
      description: "A job's fields as in the gRPC API"
    JobDefinition:
      type: object
      properties:
        name:
          description: Job name; does not have to be unique
          type: string
        command:
          description: "Program and arguments, as a list"
          type: array
          items:
            type: string
        run:
          description: "Shell script to run instead of `command`"
          type: string
        image:
          description: "Container image; without one, the node's default image or a process sandbox is used"
          type: string
        driver:
          description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)"
          type: string
          enum:
            - auto
            - docker
            - process
            - plain
        env:
          description: Environment variables; names that start with NL_ are reserved
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        resources:
          description: Resources that are reserved for the job and enforced as limits
          type: object
          properties:
            cpu:
              description: CPU cores; the smallest enforced limit is 10m (default 0.5)
              anyOf:
                - type: string
                  pattern: "^(\\d{1,9})m$|^(?:\\d{1,6}|\\d{0,6}\\.\\d{1,3})$"
                - type: number
            memory:
              description: "Memory to reserve, also the limit (default 256Mi)"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            memory_max:
              description: "After an out-of-memory kill, run again with twice the memory, up to this size"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            pids:
              description: Maximum number of processes (default 128)
              type: integer
              minimum: 1
              maximum: 32768
          additionalProperties: {}
        timeout:
          description: Maximum run time of each attempt (default 1h)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        start_timeout:
          description: "Maximum time to start an attempt, including the image pull (default 10m)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        pending_timeout:
          description: Maximum time to wait for a node before the job fails
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        kill_grace:
          description: Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        retries:
          description: "Retry policy; a number sets `count`"
          anyOf:
            - type: number
            - type: object
              properties:
                count:
                  description: Number of retries if the program fails (default 0)
                  type: integer
                  minimum: 0
                  maximum: 1000
                backoff:
                  description: "Delay before the first retry, doubled after each failure (default 5s)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                max_backoff:
                  description: "Maximum delay; if not set, at least `backoff` (default 5m)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                on_exit:
                  description: Retry only after these exit codes
                  type: array
                  items:
                    type: number
                not_on_exit:
                  description: Never retry after these exit codes
                  type: array
                  items:
                    type: number
              additionalProperties: {}
        on_lost:
          description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node. Without a sandbox, only an explicit `rerun` repeats the job (`nl help retries`)"
          type: string
          enum:
            - rerun
            - fail
            - wait
        lost_after:
          description: How long the task keeps running without contact with a leader; 15s if not set
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        once:
          description: Run at most once; never start a second attempt
          type: boolean
        priority:
          description: 0 to 100; higher priorities start first (default 50)
          type: integer
          minimum: 0
          maximum: 100
        labels:
          description: Key-value pairs for selecting and grouping jobs
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        output_keep:
          description: Bytes to keep from the start and from the end of each output stream (default 32Mi)
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        entrypoint:
          description: "Overrides the entrypoint of the image; `[\"\"]` clears it"
          type: array
          items:
            type: string
        workdir:
          description: "Working directory; defaults to the image's, or /tmp"
          type: string
        user:
          description: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody"
          type: string
        network:
          description: "`none`, `bridge` (outbound, without access to the node itself) or `host`"
          type: string
          enum:
            - none
            - bridge
            - host
        tmp:
          description: "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        shm:
          description: "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        pull:
          description: "When to pull the image: `missing`, `always` or `never`"
          type: string
          enum:
            - missing
            - always
            - never
        stdin:
          description: Text to pass on standard input
          anyOf:
            - type: string
            - type: object
              properties:
                base64:
                  type: string
              required:
                - base64
              additionalProperties: {}
        files:
          description: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            anyOf:
              - type: string
              - type: object
                properties:
                  text:
                    type: string
                  base64:
                    type: string
                  executable:
                    type: boolean
                additionalProperties: {}
        upload:
          description: "Directory to upload as /work, relative to the job file; in the REST API, its hash"
          type: string
        volumes:
          description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`"
          type: array
          items:
            type: string
        secrets:
          description: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable"
          type: array
          items:
            type: string
        outputs:
          description: "Keep what the job puts into `$NL_OUTPUTS`: with `required`, the job fails if it leaves no data there; `optional` allows that (`nl help inputs`)"
          type: string
          enum:
            - ""
            - required
            - optional
        artifacts:
          description: "Glob patterns of files to keep from a sandbox. With `here`, use `outputs`"
          type: array
          items:
            type: string
        result:
          description: "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help results`). With `here`, a file needs `outputs`"
          anyOf:
            - type: string
            - type: object
              properties:
                from:
                  type: string
                  const: stdout
                format:
                  type: string
                  enum:
                    - json
                    - text
                    - lines
              required:
                - from
              additionalProperties: {}
        devices:
          description: "Devices of the node to expose, such as /dev/fuse"
          type: array
          items:
            type: string
        gpus:
          description: "Number of GPUs to reserve, or `all`"
          type: string
        reserve:
          description: "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type:
                  - number
                  - string
        require:
          description: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        prefer:
          description: Labels of nodes to use first if they have free capacity
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        placement:
          description: "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy"
          type: string
          enum:
            - ""
            - least-loaded
            - round-robin
            - random
            - capacity-aware
            - binpack
            - spread
        here:
          description: "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)"
          type: string
        machine:
          description: "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        umask:
          description: "Umask of a job with `here`, such as `\"077\"`; the CLI sets its own, otherwise 022"
          type: string
        oversubscribe:
          description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply"
          type: boolean
        mailto:
          description: "With `here`: addresses to which the machine's sendmail sends any output"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        kill_mode:
          description: "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running"
          type: string
          enum:
            - control-group
            - process
            - stop
        unsafe_placeholders:
          description: Allow placeholders where an item or a parameter would run as code
          type: boolean
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  type: string
                  enum:
                    - success
                    - failure
                    - any
                format:
                  type: string
                  enum:
                    - json
                    - slack
                    - mattermost
                    - discord
                    - teams
                    - google-chat
                output:
                  anyOf:
                    - type: boolean
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: {}
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        type: string
                        enum:
                          - success
                          - failure
                          - any
                      format:
                        type: string
                        enum:
                          - json
                          - slack
                          - mattermost
                          - discord
                          - teams
                          - google-chat
                      output:
                        anyOf:
                          - type: boolean
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: {}
        after:
          description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names"
          anyOf:
            - type: string
            - type: object
              properties:
                job:
                  type: string
                when:
                  type: string
                  enum:
                    - success
                    - failure
                    - any
                    - not_failed
              required:
                - job
              additionalProperties: {}
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      job:
                        type: string
                      when:
                        type: string
                        enum:
                          - success
                          - failure
                          - any
                          - not_failed
                    required:
                      - job
                    additionalProperties: {}
        array:
          description: "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`"
          anyOf:
            - type: integer
              minimum: -9007199254740991
              maximum: 9007199254740991
            - type: object
              properties:
                count:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                items:
                  type: array
                  items:
                    type:
                      - string
                      - number
                items_from:
                  type: string
                items_file:
                  type: string
                items_hash:
                  type: string
                all_nodes:
                  type: boolean
                max_parallel:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                max_failures:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                placeholders:
                  type: boolean
                columns:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                batch:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                only:
                  type: array
                  items:
                    type: integer
                    minimum: -9007199254740991
                    maximum: 9007199254740991
              additionalProperties: {}
        skip_unsuited:
          description: "With `all_nodes`, run on each node that can, and leave out the others"
          type: boolean
        concurrency:
          description: "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`"
          anyOf:
            - type: string
            - type: object
              properties:
                key:
                  type: string
                overlap:
                  type: string
                  enum:
                    - queue
                    - replace
                    - refuse
              required:
                - key
              additionalProperties: {}
        description:
          description: "What the job does, for `nl flow show`"
          type: string
        approve:
          description: "Question that a user must answer with `nl approve` before the job starts"
          type: string
        allow_failure:
          description: A failure neither fails the flow nor enters the dead-letter queue
          type: boolean
        carry:
          description: "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)"
          type: boolean
        multiline_cursor:
          description: "With `carry`, a text result may have several lines (`nl help carry`)"
          type: boolean
        merge_inputs:
          description: "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)"
          type: boolean
        empty_on_exit:
          description: "Exit code that means nothing to do: the step is skipped, and its run is empty"
          type: integer
          minimum: 0
          maximum: 255
      additionalProperties: {}
      description: "The job as a job file, without default values"
    ListJobsResponse:
      type: object
      properties:
        jobs:
          type: array
          items:
            $ref: "#/components/schemas/Job"
        nextCursor:
          type: string
          description: empty on the last page
        total:
          type: number
          description: "total across all pages; 0 if a filtered result has several pages, which are not counted"
      required:
        - jobs
        - nextCursor
        - total
      additionalProperties: {}
    JobWithAttempts:
      type: object
      properties:
        id:
          type: string
        name:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
        exitCode:
          type:
            - number
            - "null"
        signal:
          type: string
        node:
          type:
            - string
            - "null"
        by:
          type: string
          description: "The submitter, such as user/alice"
        submittedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        startedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        finishedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        detail:
          type: string
        waitingFor:
          type: string
          description: Why a pending job is waiting
        approval:
          type: object
          properties:
            requestedAt:
              type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            decision:
              type: string
              description: approved or rejected; empty until a user has decided
            decidedBy:
              type: string
              description: "The user who decided, such as user/alice"
            decidedAt:
              anyOf:
                - type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                - type: "null"
          required:
            - requestedAt
            - decision
            - decidedBy
            - decidedAt
          additionalProperties: {}
          description: "For a job with approve, once its dependencies are met"
        cancelledBy:
          type: string
          description: "The user who cancelled it, such as user/alice"
        flow:
          type: string
          description: The flow that the job belongs to
        rerunOf:
          type: string
          description: The job that this job reruns
        newerRun:
          type: string
          description: "The latest run of this job, if that is another job"
        outOfDate:
          type: object
          properties:
            becauseOf:
              type: array
              items:
                type: string
              description: "The dependencies that have run again, or are out of date themselves"
            wasForced:
              type: boolean
              description: "It ran before they had completed, and must run again"
          required:
            - becauseOf
            - wasForced
          additionalProperties: {}
          description: "Set if the job's step is out of date; not in lists"
        runChanges:
          type: object
          properties:
            schedule:
              type: string
            date:
              type: string
              description: Selects the scheduled time with --date
            changedSteps:
              type: array
              items:
                type: string
              description: The steps that the schedule now defines differently
            isReplaced:
              type: boolean
              description: A backfill has started another run for this time
            flowId:
              type: string
              description: Empty for a run without a flow
            step:
              type: string
              description: "For a job of a flow, its step"
            takeOver:
              type: object
              properties:
                newOwner:
                  type: string
                command:
                  type: string
                  description: Starts the run again as the new owner
              required:
                - newOwner
                - command
              additionalProperties: {}
              description: Set if the schedule has another owner than the run
          required:
            - schedule
            - date
            - changedSteps
            - isReplaced
            - flowId
            - step
          additionalProperties: {}
          description: What has happened to a scheduled run since it started; not in lists
        failedRun:
          type: object
          properties:
            flowId:
              type: string
              description: The newest flow of the run
            reason:
              type: string
              description: "Such as: step load has not run"
          required:
            - flowId
            - reason
          additionalProperties: {}
          description: "Set while the job's flow has failed; in lists, only in that of /v1/attention"
        origin:
          type: object
          properties:
            flowId:
              type: string
              description: "The flow that the job's run began with, if any"
            name:
              type: string
              description: The name of the schedule or flow
            timezone:
              type: string
              description: "The time zone of the schedule, if any"
          required:
            - flowId
            - name
            - timezone
          additionalProperties: {}
          description: "The schedule or flow of the job; set for a scheduled job, in an overview, and in events with latestRuns"
        schedule:
          type: string
          description: The schedule that started the job or its original
        stateThen:
          description: "In a list for a past time, the state that the job had then"
          type: string
          enum:
            - pending
            - running
        nodeThen:
          description: "The node that it ran on then; empty if it was pending, or is an array"
          type: string
        runCause:
          type: string
          description: "Why the run of a schedule started, such as time, manual or backfill"
        scheduledAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: The time that the scheduled run stands for
        array:
          type: string
          description: The array that the job is an element of
        arrayIndex:
          type: number
        arrayItem:
          type: string
          description: The item of an element
        elements:
          type: object
          properties:
            total:
              type: number
            created:
              type: number
            completed:
              type: number
            failed:
              type: number
            cancelled:
              type: number
          required:
            - total
            - created
            - completed
            - failed
            - cancelled
          additionalProperties: {}
          description: The progress of an array that has started
        used:
          type: object
          properties:
            peakMemoryBytes:
              description: Null if it was not measured
              type:
                - number
                - "null"
            cpuTimeMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
            throttledMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
          required:
            - peakMemoryBytes
            - cpuTimeMillis
            - throttledMillis
          additionalProperties: {}
          description: "What the latest attempt used, once it has ended"
        spec:
          anyOf:
            - $ref: "#/components/schemas/JobSpec"
            - type: "null"
        definition:
          anyOf:
            - $ref: "#/components/schemas/JobDefinition"
            - type: "null"
        attempts:
          type: array
          items:
            $ref: "#/components/schemas/Attempt"
        data:
          type: array
          items:
            type: object
            properties:
              content:
                type: string
                enum:
                  - upload
                  - output
                  - files
                  - excerpt
              attempt:
                type: number
                description: 0 for an upload
              sizeBytes:
                type: number
              holders:
                type: array
                items:
                  type: string
                description: "Nodes, and object-store; empty if it is no longer available"
              trimmed:
                type: boolean
                description: A copy was deleted to free disk space
            required:
              - content
              - attempt
              - sizeBytes
              - holders
              - trimmed
            additionalProperties: {}
          description: "Where the job's upload, output and artifacts are stored"
        live:
          type: object
          properties:
            jobId:
              type: string
            attemptId:
              type: string
            nodeId:
              type: string
            cpuReservedMillis:
              type: number
              description: Thousandths of a core
            memoryReservedBytes:
              type: number
            cpuUsedMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
            memoryUsedBytes:
              description: Null if it was not measured
              type:
                - number
                - "null"
            peakMemoryBytes:
              description: Null if it was not measured
              type:
                - number
                - "null"
            cpuTimeMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
            throttledMillis:
              description: Null if it was not measured
              type:
                - number
                - "null"
          required:
            - jobId
            - attemptId
            - nodeId
            - cpuReservedMillis
            - memoryReservedBytes
            - cpuUsedMillis
            - memoryUsedBytes
            - peakMemoryBytes
            - cpuTimeMillis
            - throttledMillis
          additionalProperties: {}
          description: What a running job uses now; only from nl inspect
      required:
        - id
        - name
        - state
        - reason
        - exitCode
        - signal
        - node
        - by
        - submittedAt
        - startedAt
        - finishedAt
        - detail
        - waitingFor
        - spec
        - definition
        - attempts
        - data
      additionalProperties: {}
    Attempt:
      type: object
      properties:
        id:
          type: string
        number:
          type: number
        nodeId:
          type: string
        fence:
          type: number
        state:
          type: string
          enum:
            - assigned
            - starting
            - running
            - exited
            - declined
            - lost
        cause:
          type: string
          description: Why the attempt was started
        end:
          type: string
          description: How the attempt ended
        exitCode:
          type:
            - number
            - "null"
        signal:
          type: string
        detail:
          type: string
        assignedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        startedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        finishedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        stdoutBytes:
          type: number
        stderrBytes:
          type: number
        outputAtLeast:
          type: boolean
          description: The byte counts are lower bounds
        driver:
          type: string
        imageDigest:
          description: The ID of the container image that ran
          type:
            - string
            - "null"
        peakMemoryBytes:
          description: Null if it was not measured
          type:
            - number
            - "null"
        cpuTimeMillis:
          description: Null if it was not measured
          type:
            - number
            - "null"
        throttledMillis:
          description: Null if it was not measured
          type:
            - number
            - "null"
        memoryBytes:
          description: "The memory reserved, if the job has memory_max"
          type:
            - number
            - "null"
        reserved:
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: array
            items:
              type: string
          description: The ids of the GPUs (gpu) and named units that a live attempt holds
        files:
          description: "What became of the matches of `artifacts`"
          type: object
          properties:
            patterns:
              type: array
              items:
                type: object
                properties:
                  pattern:
                    type: string
                  storedCount:
                    type: number
                    description: The files that were stored
                  storedBytes:
                    type: number
                  writtenCount:
                    type: number
                  writtenBytes:
                    type: number
                  leftoverCount:
                    type: number
                  leftoverBytes:
                    type: number
                  unchangedCount:
                    type: number
                  unchangedBytes:
                    type: number
                  skippedCount:
                    type: number
                    description: The files that nl could not keep
                  skippedBytes:
                    type: number
                  linkCount:
                    type: number
                    description: The links to directories that nl did not follow
                required:
                  - pattern
                  - storedCount
                  - storedBytes
                  - writtenCount
                  - writtenBytes
                  - leftoverCount
                  - leftoverBytes
                  - unchangedCount
                  - unchangedBytes
                  - skippedCount
                  - skippedBytes
                  - linkCount
                additionalProperties: {}
            notWritten:
              type: array
              items:
                type: object
                properties:
                  kind:
                    type: string
                    description: "Why the files were left out: unchanged or link. Attempts of earlier releases can also have omitted, earlier, touched, or resumed for files that were stored"
                  count:
                    type: number
                  names:
                    type: array
                    items:
                      type: string
                    description: "The first few, if the caller may list the job's files"
                required:
                  - kind
                  - count
                  - names
                additionalProperties: {}
          required:
            - patterns
            - notWritten
          additionalProperties: {}
        limits:
          description: "How each limit that the job specifies was enforced: kernel or none"
          type: object
          properties:
            memory:
              type: string
            cpu:
              type: string
            pids:
              type: string
          additionalProperties: {}
      required:
        - id
        - number
        - nodeId
        - fence
        - state
        - cause
        - end
        - exitCode
        - signal
        - detail
        - assignedAt
        - startedAt
        - finishedAt
        - stdoutBytes
        - stderrBytes
        - outputAtLeast
        - driver
        - imageDigest
        - peakMemoryBytes
        - cpuTimeMillis
        - throttledMillis
        - memoryBytes
        - reserved
      additionalProperties: {}
    GetJobResponse:
      type: object
      properties:
        job:
          $ref: "#/components/schemas/JobWithAttempts"
        index:
          type: number
        ageMillis:
          type: number
      required:
        - job
        - index
        - ageMillis
      additionalProperties: {}
    WaitJobResponse:
      type: object
      properties:
        job:
          $ref: "#/components/schemas/JobWithAttempts"
        index:
          type: number
        ageMillis:
          type: number
      required:
        - job
        - index
        - ageMillis
      additionalProperties: {}
    CancelJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
      required:
        - id
        - state
      additionalProperties: {}
    SignalJobRequest:
      type: object
      properties:
        signal:
          default: TERM
          description: "HUP, INT, QUIT, ABRT, KILL, USR1, USR2, ALRM, TERM, CONT, STOP, WINCH"
          type: string
      additionalProperties: false
    SignalJobResponse:
      type: object
      properties:
        id:
          type: string
        signal:
          type: string
      required:
        - id
        - signal
      additionalProperties: {}
    RemoveJobResponse:
      type: object
      properties:
        id:
          type: string
      required:
        - id
      additionalProperties: {}
    HoldJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
      required:
        - id
        - state
        - reason
      additionalProperties: {}
    ReleaseJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
      required:
        - id
        - state
        - reason
      additionalProperties: {}
    RerunJobRequest:
      type: object
      properties:
        id:
          description: "id of the new job; reuse it, or an idempotency key, to retry safely"
          type: string
        onlyFailed:
          description: "for an array, rerun only the elements that did not complete"
          type: boolean
        current:
          description: "use the present definition of the job's schedule"
          type: boolean
        original:
          description: "repeat the run's own definition, although its schedule has changed"
          type: boolean
        upload:
          description: "the hash of an upload that replaces the job's; not for a scheduled run"
          type: string
          minLength: 1
        env:
          description: variables to set; not for a scheduled run
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        maxParallel:
          description: "for an array, the most elements at a time; 0 = no limit"
          type: integer
          minimum: 0
          maximum: 100000
      additionalProperties: false
    RerunJobResponse:
      type: object
      properties:
        id:
          type: string
        existed:
          type: boolean
      required:
        - id
        - existed
      additionalProperties: {}
    DropDeadLettersResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    WriteInputResponse:
      type: object
      properties:
        offset:
          type: number
          description: number of bytes accepted
        closed:
          type: boolean
          description: the job has closed its standard input
      required:
        - offset
        - closed
      additionalProperties: {}
    ExecInJobRequest:
      type: object
      properties:
        command:
          minItems: 1
          type: array
          items:
            type: string
          description: the program and its arguments
        input:
          default: ""
          description: standard input of the program
          type: string
      required:
        - command
      additionalProperties: false
    ExecInJobResponse:
      type: object
      properties:
        exitCode:
          type: number
        stdout:
          type: string
        stderr:
          type: string
        cut:
          type: boolean
          description: the program was stopped because its output exceeded 1 MiB
      required:
        - exitCode
        - stdout
        - stderr
        - cut
      additionalProperties: {}
    PutUploadResponse:
      type: object
      properties:
        offset:
          type: number
          description: number of bytes received
        complete:
          type: boolean
        copies:
          description: "2, or 1 if no other server could take a copy"
          type: number
      required:
        - offset
        - complete
      additionalProperties: {}
    Artifact:
      type: object
      properties:
        path:
          type: string
          description: "absolute, or relative to the job's working directory"
        sizeBytes:
          type: number
        executable:
          type: boolean
        element:
          description: "for an array: the index with which `path` starts"
          type: number
      required:
        - path
        - sizeBytes
        - executable
      additionalProperties: {}
    ListArtifactsResponse:
      type: object
      properties:
        artifacts:
          type: array
          items:
            $ref: "#/components/schemas/Artifact"
        missing:
          description: "for an array: the elements that did not complete, or whose files are lost"
          type: array
          items:
            type: object
            properties:
              element:
                type: number
              reason:
                type: string
            required:
              - element
              - reason
            additionalProperties: {}
      required:
        - artifacts
      additionalProperties: {}
    FlowDocument:
      type: object
      properties:
        name:
          description: Flow name; does not have to be unique
          type: string
        description:
          description: "What the flow does, for `nl flow show`"
          type: string
        type:
          description: "Template that supplies the jobs; use instead of `jobs`"
          type: string
        parameters:
          description: "With `jobs`: a list of declarations, as in a template. With `type`: the values, by name"
          anyOf:
            - type: array
              items:
                $ref: "#/components/schemas/ParameterDeclaration"
            - type: object
              propertyNames:
                type: string
              additionalProperties: {}
        defaults:
          description: "Job fields that apply to every job in `jobs` and `finally`"
          $ref: "#/components/schemas/StepDocument"
        jobs:
          description: "Jobs by name; `after` refers to these names"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
        finally:
          description: "Jobs that run after all others, whatever their outcome"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
        timeout:
          description: "Maximum time until the `finally` jobs start, such as 3h"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - slack
                        - mattermost
                        - discord
                        - teams
                        - google-chat
                    - $ref: "#/components/schemas/Placeholder"
                output:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                          - $ref: "#/components/schemas/Placeholder"
                      format:
                        anyOf:
                          - type: string
                            enum:
                              - json
                              - slack
                              - mattermost
                              - discord
                              - teams
                              - google-chat
                          - $ref: "#/components/schemas/Placeholder"
                      output:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: false
        accept:
          description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: string
        values:
          description: "Parameter values for this run, by name"
          type: object
          propertyNames:
            type: string
          additionalProperties: {}
      additionalProperties: false
      description: "A flow, with the fields of a flow file"
    ParameterDeclaration:
      type: object
      properties:
        name:
          type: string
        type:
          default: string
          type: string
          enum:
            - string
            - integer
            - number
            - boolean
            - choice
            - json
        default: {}
        required:
          type: boolean
        choices:
          default: []
          type: array
          items:
            type: string
        description:
          default: ""
          type: string
      required:
        - name
      additionalProperties: false
    StepDocument:
      type: object
      properties:
        name:
          description: Job name; does not have to be unique
          type: string
        command:
          description: "Program and arguments, as a list"
          type: array
          items:
            type: string
        run:
          description: "Shell script to run instead of `command`"
          type: string
        image:
          description: "Container image; without one, the node's default image or a process sandbox is used"
          type: string
        driver:
          description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)"
          anyOf:
            - type: string
              enum:
                - auto
                - docker
                - process
                - plain
            - $ref: "#/components/schemas/Placeholder"
        env:
          description: Environment variables; names that start with NL_ are reserved
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        resources:
          description: Resources that are reserved for the job and enforced as limits
          type: object
          properties:
            cpu:
              description: CPU cores; the smallest enforced limit is 10m (default 0.5)
              anyOf:
                - type: string
                  pattern: "^(\\d{1,9})m$|^(?:\\d{1,6}|\\d{0,6}\\.\\d{1,3})$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            memory:
              description: "Memory to reserve, also the limit (default 256Mi)"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            memory_max:
              description: "After an out-of-memory kill, run again with twice the memory, up to this size"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            pids:
              description: Maximum number of processes (default 128)
              anyOf:
                - type: integer
                  minimum: 1
                  maximum: 32768
                - $ref: "#/components/schemas/Placeholder"
          additionalProperties: false
        timeout:
          description: Maximum run time of each attempt (default 1h)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        start_timeout:
          description: "Maximum time to start an attempt, including the image pull (default 10m)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        pending_timeout:
          description: Maximum time to wait for a node before the job fails
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        kill_grace:
          description: Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        retries:
          description: "Retry policy; a number sets `count`"
          anyOf:
            - type: number
            - $ref: "#/components/schemas/Placeholder"
            - type: object
              properties:
                count:
                  description: Number of retries if the program fails (default 0)
                  anyOf:
                    - type: integer
                      minimum: 0
                      maximum: 1000
                    - $ref: "#/components/schemas/Placeholder"
                backoff:
                  description: "Delay before the first retry, doubled after each failure (default 5s)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                    - $ref: "#/components/schemas/Placeholder"
                max_backoff:
                  description: "Maximum delay; if not set, at least `backoff` (default 5m)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                    - $ref: "#/components/schemas/Placeholder"
                on_exit:
                  description: Retry only after these exit codes
                  type: array
                  items:
                    anyOf:
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
                not_on_exit:
                  description: Never retry after these exit codes
                  type: array
                  items:
                    anyOf:
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
              additionalProperties: false
        on_lost:
          description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node. Without a sandbox, only an explicit `rerun` repeats the job (`nl help retries`)"
          anyOf:
            - type: string
              enum:
                - rerun
                - fail
                - wait
            - $ref: "#/components/schemas/Placeholder"
        lost_after:
          description: How long the task keeps running without contact with a leader; 15s if not set
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        once:
          description: Run at most once; never start a second attempt
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        priority:
          description: 0 to 100; higher priorities start first (default 50)
          anyOf:
            - type: integer
              minimum: 0
              maximum: 100
            - $ref: "#/components/schemas/Placeholder"
        labels:
          description: Key-value pairs for selecting and grouping jobs
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        output_keep:
          description: Bytes to keep from the start and from the end of each output stream (default 32Mi)
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        entrypoint:
          description: "Overrides the entrypoint of the image; `[\"\"]` clears it"
          type: array
          items:
            type: string
        workdir:
          description: "Working directory; defaults to the image's, or /tmp"
          type: string
        user:
          description: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody"
          type: string
        network:
          description: "`none`, `bridge` (outbound, without access to the node itself) or `host`"
          anyOf:
            - type: string
              enum:
                - none
                - bridge
                - host
            - $ref: "#/components/schemas/Placeholder"
        tmp:
          description: "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        shm:
          description: "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        pull:
          description: "When to pull the image: `missing`, `always` or `never`"
          anyOf:
            - type: string
              enum:
                - missing
                - always
                - never
            - $ref: "#/components/schemas/Placeholder"
        stdin:
          description: Text to pass on standard input
          anyOf:
            - type: string
            - type: object
              properties:
                base64:
                  type: string
              required:
                - base64
              additionalProperties: false
        files:
          description: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            anyOf:
              - type: string
              - type: object
                properties:
                  text:
                    type: string
                  base64:
                    type: string
                  executable:
                    anyOf:
                      - type: boolean
                      - $ref: "#/components/schemas/Placeholder"
                additionalProperties: false
        upload:
          description: "Directory to upload as /work, relative to the job file; in the REST API, its hash"
          type: string
        volumes:
          description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`"
          type: array
          items:
            type: string
        secrets:
          description: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable"
          type: array
          items:
            type: string
        outputs:
          description: "Keep what the job puts into `$NL_OUTPUTS`: with `required`, the job fails if it leaves no data there; `optional` allows that (`nl help inputs`)"
          anyOf:
            - type: string
              enum:
                - ""
                - required
                - optional
            - $ref: "#/components/schemas/Placeholder"
        artifacts:
          description: "Glob patterns of files to keep from a sandbox. With `here`, use `outputs`"
          type: array
          items:
            type: string
        result:
          description: "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help results`). With `here`, a file needs `outputs`"
          anyOf:
            - type: string
            - type: object
              properties:
                from:
                  anyOf:
                    - type: string
                      const: stdout
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - text
                        - lines
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - from
              additionalProperties: false
        devices:
          description: "Devices of the node to expose, such as /dev/fuse"
          type: array
          items:
            type: string
        gpus:
          description: "Number of GPUs to reserve, or `all`"
          type: string
        reserve:
          description: "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                anyOf:
                  - type: number
                  - $ref: "#/components/schemas/Placeholder"
                  - type: string
        require:
          description: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        prefer:
          description: Labels of nodes to use first if they have free capacity
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        placement:
          description: "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy"
          anyOf:
            - type: string
              enum:
                - ""
                - least-loaded
                - round-robin
                - random
                - capacity-aware
                - binpack
                - spread
            - $ref: "#/components/schemas/Placeholder"
        here:
          description: "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)"
          type: string
        machine:
          description: "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own"
          anyOf:
            - type: string
            - type: array
              items:
                type: string
                minLength: 1
        umask:
          description: "Umask of a job with `here`, such as `\"077\"`; the CLI sets its own, otherwise 022"
          type: string
        oversubscribe:
          description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        mailto:
          description: "With `here`: addresses to which the machine's sendmail sends any output"
          anyOf:
            - type: string
            - type: array
              items:
                type: string
                minLength: 1
        kill_mode:
          description: "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running"
          anyOf:
            - type: string
              enum:
                - control-group
                - process
                - stop
            - $ref: "#/components/schemas/Placeholder"
        unsafe_placeholders:
          description: Allow placeholders where an item or a parameter would run as code
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - slack
                        - mattermost
                        - discord
                        - teams
                        - google-chat
                    - $ref: "#/components/schemas/Placeholder"
                output:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                          - $ref: "#/components/schemas/Placeholder"
                      format:
                        anyOf:
                          - type: string
                            enum:
                              - json
                              - slack
                              - mattermost
                              - discord
                              - teams
                              - google-chat
                          - $ref: "#/components/schemas/Placeholder"
                      output:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: false
        after:
          description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names"
          anyOf:
            - type: string
            - type: object
              properties:
                job:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                        - not_failed
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - job
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      job:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                              - not_failed
                          - $ref: "#/components/schemas/Placeholder"
                    required:
                      - job
                    additionalProperties: false
        array:
          description: "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`"
          anyOf:
            - type: integer
              minimum: -9007199254740991
              maximum: 9007199254740991
            - $ref: "#/components/schemas/Placeholder"
            - type: object
              properties:
                count:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                items:
                  type: array
                  items:
                    anyOf:
                      - type: string
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
                items_from:
                  type: string
                items_file:
                  type: string
                items_hash:
                  type: string
                all_nodes:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                max_parallel:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                max_failures:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                placeholders:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                columns:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                batch:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                only:
                  type: array
                  items:
                    anyOf:
                      - type: integer
                        minimum: -9007199254740991
                        maximum: 9007199254740991
                      - $ref: "#/components/schemas/Placeholder"
              additionalProperties: false
        skip_unsuited:
          description: "With `all_nodes`, run on each node that can, and leave out the others"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        concurrency:
          description: "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`"
          anyOf:
            - type: string
            - type: object
              properties:
                key:
                  type: string
                overlap:
                  anyOf:
                    - type: string
                      enum:
                        - queue
                        - replace
                        - refuse
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - key
              additionalProperties: false
        description:
          description: "What the job does, for `nl flow show`"
          type: string
        approve:
          description: "Question that a user must answer with `nl approve` before the job starts"
          type: string
        allow_failure:
          description: A failure neither fails the flow nor enters the dead-letter queue
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        carry:
          description: "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        multiline_cursor:
          description: "With `carry`, a text result may have several lines (`nl help carry`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        merge_inputs:
          description: "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        empty_on_exit:
          description: "Exit code that means nothing to do: the step is skipped, and its run is empty"
          anyOf:
            - type: integer
              minimum: 0
              maximum: 255
            - $ref: "#/components/schemas/Placeholder"
        accept:
          description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: string
        type:
          description: Template that supplies the fields that are not set here
          type: string
        parameters:
          description: "Template parameter values, by name"
          type: object
          propertyNames:
            type: string
          additionalProperties: {}
        payload:
          description: "Input data for the template's job"
      additionalProperties: false
      description: A job of a flow; its values may have placeholders
    Placeholder:
      type: string
      pattern: "\\$\\{([A-Za-z][A-Za-z0-9_]*)\\}"
      description: Text that contains the placeholder of a parameter
    SubmitFlowResponse:
      type: object
      properties:
        id:
          type: string
        jobs:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              jobId:
                type: string
            required:
              - name
              - jobId
            additionalProperties: {}
        plan:
          type: object
          properties:
            earlierFlowId:
              type: string
            steps:
              type: array
              items:
                type: object
                properties:
                  name:
                    type: string
                  action:
                    type: string
                    enum:
                      - run
                      - keep
                      - remove
                  reason:
                    type: string
                    description: "why it runs, or why its kept work may be out of date"
                  olderUpload:
                    type: boolean
                    description: it keeps work from another upload
                required:
                  - name
                  - action
                  - reason
                  - olderUpload
                additionalProperties: {}
          required:
            - earlierFlowId
            - steps
          additionalProperties: {}
      required:
        - id
        - jobs
      additionalProperties: {}
    Flow:
      type: object
      properties:
        id:
          type: string
        name:
          type: string
        description:
          type: string
        schedule:
          type: string
          description: "The schedule that started the flow, if any"
        state:
          type: string
          enum:
            - running
            - completed
            - failed
            - cancelled
        empty:
          type: boolean
          description: It completed with nothing to do
        cursorHeld:
          type: boolean
          description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
        remarks:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              step:
                type: string
              message:
                type: string
              remedy:
                type: string
            required:
              - kind
              - step
              - message
              - remedy
            additionalProperties: {}
          description: "What the state of a scheduled run does not show, such as a step that was left out"
        counts:
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: number
          description: "The number of jobs in each state, or skipped"
        failedStep:
          type: string
          description: "The first step that failed without allow_failure, if any"
        timedOut:
          type: boolean
          description: The flow was stopped by its timeout
        rerunOf:
          type: string
          description: "For a partial rerun, the flow whose other steps it keeps"
        newerRun:
          type: string
          description: The last of the partial reruns that continue it
        isStepTrial:
          type: boolean
          description: It tries one step (nl flow run --only)
        outOfDateSteps:
          type: number
          description: The number of steps that are out of date
        runChanges:
          type: object
          properties:
            schedule:
              type: string
            date:
              type: string
              description: Selects the scheduled time with --date
            changedSteps:
              type: array
              items:
                type: string
              description: The steps that the schedule now defines differently
            isReplaced:
              type: boolean
              description: A backfill has started another run for this time
            flowId:
              type: string
              description: Empty for a run without a flow
            step:
              type: string
              description: "For a job of a flow, its step"
            takeOver:
              type: object
              properties:
                newOwner:
                  type: string
                command:
                  type: string
                  description: Starts the run again as the new owner
              required:
                - newOwner
                - command
              additionalProperties: {}
              description: Set if the schedule has another owner than the run
          required:
            - schedule
            - date
            - changedSteps
            - isReplaced
            - flowId
            - step
          additionalProperties: {}
          description: What has happened to a scheduled run since it started; not in lists
        by:
          type: string
        submittedAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        scheduledAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: The time that a scheduled run stands for
        timezone:
          type: string
          description: The time zone of its schedule
        startedAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: "The first start of its jobs, while they are stored"
        finishedAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: The last end of its jobs
      required:
        - id
        - name
        - description
        - schedule
        - state
        - counts
        - failedStep
        - timedOut
        - rerunOf
        - by
        - submittedAt
      additionalProperties: {}
    ListFlowsResponse:
      type: object
      properties:
        flows:
          type: array
          items:
            $ref: "#/components/schemas/Flow"
        nextCursor:
          type: string
      required:
        - flows
      additionalProperties: {}
    GetFlowResponse:
      type: object
      properties:
        flow:
          anyOf:
            - $ref: "#/components/schemas/Flow"
            - type: "null"
        steps:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              after:
                type: array
                items:
                  type: string
              finally:
                type: boolean
              allowFailure:
                type: boolean
              outOfDate:
                type: object
                properties:
                  becauseOf:
                    type: array
                    items:
                      type: string
                    description: "The dependencies that have run again, or are out of date themselves"
                  wasForced:
                    type: boolean
                    description: "It ran before they had completed, and must run again"
                required:
                  - becauseOf
                  - wasForced
                additionalProperties: {}
              job:
                anyOf:
                  - $ref: "#/components/schemas/Job"
                  - type: "null"
            required:
              - name
              - after
              - finally
              - allowFailure
              - job
            additionalProperties: {}
        index:
          type: number
      required:
        - flow
        - steps
        - index
      additionalProperties: {}
    CancelFlowResponse:
      type: object
      properties:
        id:
          type: string
        jobs:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              jobId:
                type: string
            required:
              - name
              - jobId
            additionalProperties: {}
      required:
        - id
        - jobs
      additionalProperties: {}
      description: the jobs that were still unfinished
    RerunFlowRequest:
      type: object
      properties:
        id:
          description: "id of the new flow; reuse it, or an idempotency key, to retry safely"
          type: string
        onlyFailed:
          description: "rerun only unsuccessful steps, the steps after them and finally steps"
          type: boolean
        fromStep:
          description: "rerun these steps, the steps after them and finally steps"
          anyOf:
            - type: string
              minLength: 1
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        onlyStep:
          description: rerun this step and no other
          type: string
          minLength: 1
        definition:
          description: "a flow file, or a file with schedules; steps that it adds or changes run too; not for a scheduled run"
          type: object
          propertyNames:
            type: string
          additionalProperties: {}
        current:
          description: use the present definition of the schedule or template
          type: boolean
        original:
          description: "repeat the run's own definition, although its schedule has changed"
          type: boolean
        dryRun:
          description: only return the plan
          type: boolean
      additionalProperties: false
    RerunFlowResponse:
      type: object
      properties:
        id:
          type: string
        jobs:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              jobId:
                type: string
            required:
              - name
              - jobId
            additionalProperties: {}
        plan:
          type: object
          properties:
            earlierFlowId:
              type: string
            steps:
              type: array
              items:
                type: object
                properties:
                  name:
                    type: string
                  action:
                    type: string
                    enum:
                      - run
                      - keep
                      - remove
                  reason:
                    type: string
                    description: "why it runs, or why its kept work may be out of date"
                  olderUpload:
                    type: boolean
                    description: it keeps work from another upload
                required:
                  - name
                  - action
                  - reason
                  - olderUpload
                additionalProperties: {}
          required:
            - earlierFlowId
            - steps
          additionalProperties: {}
      required:
        - id
        - jobs
      additionalProperties: {}
    ListNodesResponse:
      type: object
      properties:
        nodes:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              peerId:
                type: number
              roles:
                type: array
                items:
                  type: string
              rpcAddress:
                type: string
              httpAddress:
                type: string
              status:
                description: "One of: down, suspect, no driver, disk full, failing, joining, draining, drained, ready, server only, offline, retired. Later releases may add values"
                type: string
              statusCause:
                description: "The reason for the status, in words; may be empty"
                type: string
              liveness:
                type: string
                enum:
                  - alive
                  - suspect
                  - lost
              eligibility:
                type: string
                enum:
                  - ready
                  - draining
                  - drained
              drainDeadlineAt:
                type: number
              cpuMillis:
                type: number
              memoryBytes:
                type: number
              slots:
                type: number
              running:
                type: number
              assigned:
                type: number
              drivers:
                type: array
                items:
                  type: string
              labels:
                type: object
                propertyNames:
                  type: string
                additionalProperties:
                  type: string
              version:
                type: string
              lastHeardMillis:
                type: number
              lowDisk:
                type: boolean
              drain:
                type: object
                properties:
                  startedAt:
                    type: number
                  principal:
                    type: string
                  message:
                    type: string
                  hasDefaultDeadline:
                    description: "No user chose the deadline, so it stops only jobs that start again"
                    type: boolean
                required:
                  - startedAt
                  - principal
                  - message
                additionalProperties: {}
              uncopiedData:
                description: "For a drained node: the data that no other node could take"
                type: string
              resources:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: "The name of the resource, or gpu"
                    node:
                      type: string
                      description: Empty for the cluster
                    amount:
                      type: number
                    used:
                      type: number
                    holders:
                      type: array
                      items:
                        type: object
                        properties:
                          jobId:
                            type: string
                          ids:
                            type: array
                            items:
                              type: string
                        required:
                          - jobId
                          - ids
                        additionalProperties: {}
                  required:
                    - name
                    - node
                    - amount
                    - used
                    - holders
                  additionalProperties: {}
              unreachable:
                description: "For a worker node that the responding server cannot connect to: the remedy"
                type: string
              owner:
                description: "user/NAME, for a personal worker"
                type: string
              temporary:
                description: Set for a temporary worker
                type: boolean
              endsAt:
                description: "When a temporary worker's lifetime ends, if it has one"
                type: number
            required:
              - id
              - peerId
              - roles
              - rpcAddress
              - httpAddress
              - liveness
              - eligibility
              - drainDeadlineAt
              - cpuMillis
              - memoryBytes
              - slots
              - running
              - assigned
              - drivers
              - labels
              - version
              - lastHeardMillis
              - lowDisk
              - resources
            additionalProperties: {}
        index:
          type: number
      required:
        - nodes
        - index
      additionalProperties: {}
    ListQueueResponse:
      type: object
      properties:
        jobs:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              position:
                type: number
                description: position among runnable jobs; 0 if the job is waiting for more than capacity
              waitingFor:
                type: string
            required:
              - id
              - position
              - waitingFor
            additionalProperties: {}
        total:
          type: number
        nextCursor:
          type: string
      required:
        - jobs
        - total
        - nextCursor
      additionalProperties: {}
    ExplainJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
        waitingFor:
          type: string
      required:
        - id
        - state
        - waitingFor
      additionalProperties: {}
    DrainNodeRequest:
      type: object
      properties:
        deadline:
          description: "time for running jobs to finish, or none; default: the current deadline, or 1h for jobs that start again"
          anyOf:
            - type: string
              const: none
            - type:
                - string
                - number
        message:
          description: "the reason; default: the current one"
          type: string
      additionalProperties: false
    DrainNodeResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    UndrainNodeResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    Latency:
      type: object
      properties:
        count:
          type: number
        p50Micros:
          type: number
        p99Micros:
          type: number
        maxMicros:
          type: number
      required:
        - count
        - p50Micros
        - p99Micros
        - maxMicros
      additionalProperties: {}
    GetStatusResponse:
      type: object
      properties:
        clusterId:
          type: string
        clusterName:
          type: string
        nodeId:
          type: string
          description: The node that responded
        leaderId:
          type: string
        term:
          type: number
        commitIndex:
          type: number
        appliedIndex:
          type: number
        lastIndex:
          type: number
        role:
          type: string
        peers:
          type: array
          items:
            type: object
            properties:
              nodeId:
                type: string
              peerId:
                type: number
              address:
                type: string
              role:
                type: string
              matchIndex:
                type: number
              nextIndex:
                type: number
              inflight:
                type: number
              lag:
                type: number
              active:
                type: boolean
              known:
                type: boolean
              progress:
                type: string
              inflightBytes:
                type: number
              session:
                type: number
              applyLag:
                type: number
              heartbeat:
                $ref: "#/components/schemas/Latency"
              logWrite:
                $ref: "#/components/schemas/Latency"
              clockAheadMillis:
                type: number
              zoneRules:
                type: string
              nonVoter:
                type: string
            required:
              - nodeId
              - peerId
              - address
              - role
              - matchIndex
              - nextIndex
              - inflight
              - lag
              - active
              - known
              - progress
              - inflightBytes
              - session
              - applyLag
              - clockAheadMillis
            additionalProperties: {}
        counts:
          type: object
          properties:
            pending:
              type: number
            assigned:
              type: number
            running:
              type: number
            completed:
              type: number
            failed:
              type: number
            cancelled:
              type: number
          required:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
          additionalProperties: {}
        uptimeMillis:
          type: number
        version:
          type: string
        featureLevel:
          type: number
        digestAgeMillis:
          type: number
        ready:
          type: boolean
        stateHash:
          type: string
        warnings:
          type: array
          items:
            type: string
        alerts:
          type: array
          items:
            type: object
            properties:
              schedule:
                type: string
              kind:
                type: string
              since:
                type: number
              detail:
                type: string
            required:
              - schedule
              - kind
              - since
              - detail
            additionalProperties: {}
        firstIndex:
          type: number
        durableIndex:
          type: number
        snapshotIndex:
          type: number
        votedFor:
          type: string
        diskStalled:
          type: boolean
        transferee:
          type: string
        uncommittedBytes:
          type: number
        logWrite:
          $ref: "#/components/schemas/Latency"
        commit:
          $ref: "#/components/schemas/Latency"
        apply:
          $ref: "#/components/schemas/Latency"
        loopLag:
          $ref: "#/components/schemas/Latency"
        webAddress:
          type: string
        elements:
          type: object
          properties:
            pending:
              type: number
            assigned:
              type: number
            running:
              type: number
            completed:
              type: number
            failed:
              type: number
            cancelled:
              type: number
          required:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
          additionalProperties: {}
        objectStore:
          type: object
          properties:
            location:
              type: string
            available:
              type: boolean
            backupAt:
              type: number
          required:
            - location
            - available
            - backupAt
          additionalProperties: {}
        skippedJobs:
          description: "Cancelled jobs that were skipped, without elements"
          type: number
        skippedElements:
          description: Cancelled array elements that were skipped
          type: number
        awaitingApproval:
          description: "Jobs that wait for approval, if there are any"
          type: number
        nextRun:
          type: object
          properties:
            schedule:
              type: string
            at:
              type: number
          required:
            - schedule
            - at
          additionalProperties: {}
        pause:
          type: object
          properties:
            startedAt:
              type: number
            principal:
              type: string
            message:
              type: string
          required:
            - startedAt
            - principal
            - message
          additionalProperties: {}
        recent:
          type: object
          properties:
            events:
              type: array
              items:
                type: object
                properties:
                  at:
                    type: number
                  kind:
                    type: string
                  nodeId:
                    type: string
                  state:
                    type: string
                  text:
                    type: string
                required:
                  - at
                  - kind
                  - nodeId
                  - state
                  - text
                additionalProperties: {}
          required:
            - events
          additionalProperties: {}
      required:
        - clusterId
        - clusterName
        - nodeId
        - leaderId
        - term
        - commitIndex
        - appliedIndex
        - lastIndex
        - role
        - peers
        - uptimeMillis
        - version
        - featureLevel
        - digestAgeMillis
        - ready
        - stateHash
        - warnings
        - alerts
        - firstIndex
        - durableIndex
        - snapshotIndex
        - votedFor
        - diskStalled
        - transferee
        - uncommittedBytes
        - webAddress
      additionalProperties: {}
    ListMembersResponse:
      type: object
      properties:
        members:
          type: array
          items:
            type: object
            properties:
              nodeId:
                type: string
              peerId:
                type: number
              role:
                type: string
              seat:
                type: string
              rpcAddress:
                type: string
              httpAddress:
                type: string
              storeId:
                type: string
              owner:
                description: "user/NAME, for a personal worker"
                type: string
              matchIndex:
                type: number
              lag:
                type: number
              known:
                type: boolean
              active:
                type: boolean
              liveness:
                type: string
              running:
                type: number
              standby:
                type: boolean
            required:
              - nodeId
              - peerId
              - role
              - seat
              - rpcAddress
              - httpAddress
              - storeId
              - matchIndex
              - lag
              - known
              - active
              - liveness
              - running
            additionalProperties: {}
        tolerates:
          type: number
      required:
        - members
        - tolerates
      additionalProperties: {}
    PromoteMemberResponse:
      type: object
      properties:
        index:
          type: number
        warning:
          type: string
      required:
        - index
      additionalProperties: {}
    RemoveMemberRequest:
      type: object
      properties:
        deadline:
          description: "time allowed for running jobs to finish, such as 1h"
          type:
            - string
            - number
      additionalProperties: false
    RemoveMemberResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    CreateJoinTokenRequest:
      type: object
      properties:
        expires:
          type:
            - string
            - number
        uses:
          default: 1
          type: integer
          minimum: 1
          maximum: 1000
        role:
          default: server
          description: a worker does not vote
          type: string
          enum:
            - server
            - worker
        temporary:
          default: false
          description: for workers that come and go
          type: boolean
      additionalProperties: false
    CreateJoinTokenResponse:
      type: object
      properties:
        token:
          type: string
        tokenId:
          type: string
        expiresAt:
          type: number
      required:
        - token
        - tokenId
        - expiresAt
      additionalProperties: {}
    RevokeJoinTokenResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    TransferLeaderRequest:
      type: object
      properties:
        to:
          default: ""
          description: "if empty, the most up-to-date voter"
          type: string
      additionalProperties: false
    TransferLeaderResponse:
      type: object
      properties:
        leaderId:
          type: string
        term:
          type: number
        warning:
          type: string
      required:
        - leaderId
        - term
      additionalProperties: {}
    ListLogResponse:
      type: object
      properties:
        entries:
          type: array
          items:
            type: object
            properties:
              index:
                type: number
              term:
                type: number
              kind:
                type: string
              bytes:
                type: number
              committed:
                type: boolean
              command:
                type: string
              summary:
                type: string
            required:
              - index
              - term
              - kind
              - bytes
              - committed
              - command
              - summary
            additionalProperties: {}
        commitIndex:
          type: number
      required:
        - entries
        - commitIndex
      additionalProperties: {}
    Schedule:
      type: object
      properties:
        name:
          type: string
        description:
          type: string
        cron:
          type:
            - string
            - "null"
        everyMillis:
          type:
            - number
            - "null"
        at:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        timezone:
          type: string
        needs:
          type: array
          items:
            type: string
          description: The schedules whose latest runs must succeed first
        except:
          type: array
          items:
            type: string
          description: Dates without a run
        webhook:
          type: object
          properties:
            verify:
              type: string
            secret:
              type: string
          required:
            - verify
            - secret
          additionalProperties: {}
        overlap:
          type: string
        catchUpMax:
          type: number
        jitterMillis:
          type: number
        keepMillis:
          type: number
        keepRuns:
          type: number
        team:
          type: string
        noSuccessForMillis:
          type:
            - number
            - "null"
        runningForMillis:
          type:
            - number
            - "null"
        alertFailing:
          type: boolean
        failingRuns:
          type: number
        doneBy:
          type: string
        doneFrom:
          type: string
        remindMillis:
          type: number
        accept:
          type: string
        paused:
          type: boolean
        pausedAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: "When its pause began, if that is known"
        pausedUntil:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: When its pause ends by itself
        by:
          type: string
          description: "The owner, such as user/alice"
        project:
          type: string
          description: The project that it was applied under
        updatedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        nextAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        lastAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        lastSuccessAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        missedRuns:
          type: number
          description: "Runs that were missed, refused, or skipped behind a waiting run"
        alerts:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              detail:
                type: string
            required:
              - kind
              - since
              - detail
            additionalProperties: {}
        state:
          type: string
          description: "One of failed, alerting, held, running, waiting, completed, empty, skipped, new, paused"
        stateReason:
          type: string
          description: "Such as the failed step, or the names of the alerts"
        waiting:
          type: array
          items:
            anyOf:
              - type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              - type: "null"
          description: Runs that wait behind an unfinished run
        parameters:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              type:
                type: string
              required:
                type: boolean
              default:
                type: string
              choices:
                type: array
                items:
                  type: string
              description:
                type: string
            required:
              - name
              - type
              - required
              - default
              - choices
              - description
            additionalProperties: {}
          description: The parameters that a run can set
        jobs:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              spec:
                anyOf:
                  - $ref: "#/components/schemas/JobSpec"
                  - type: "null"
            required:
              - name
              - spec
            additionalProperties: {}
        source:
          type: object
          properties:
            fields:
              type: object
              propertyNames:
                type: string
              additionalProperties: {}
              description: "As in the schedule file, with placeholders"
            templates:
              type: object
              propertyNames:
                type: string
              additionalProperties:
                type: object
                properties:
                  definition:
                    type: object
                    propertyNames:
                      type: string
                    additionalProperties: {}
                  version:
                    type: string
                required:
                  - definition
                  - version
                additionalProperties: {}
              description: "The templates of the steps, as they were when the schedule was applied"
            numbers:
              type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
              description: "Numbers that JSON spells differently, by their path"
            digest:
              type: string
              description: "A hash of the rendered `jobs`, to detect an edit of them"
          required:
            - fields
            - templates
            - numbers
            - digest
          additionalProperties: {}
          description: "What `jobs` is rendered from, if there are parameters"
        definition:
          anyOf:
            - type: object
              propertyNames:
                type: string
              additionalProperties: {}
            - type: "null"
          description: In the fields of a schedule file; null in a list
        history:
          type: array
          items:
            type: object
            properties:
              at:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              outcome:
                type: string
              cause:
                type: string
                description: "Why the run of a schedule started, such as time, manual or backfill"
              detail:
                type: string
              jobs:
                type: array
                items:
                  type: object
                  properties:
                    id:
                      type: string
                    state:
                      type: string
                  required:
                    - id
                    - state
                  additionalProperties: {}
              flowState:
                type: string
                description: "The state of the run's flow, if it has one"
              flow:
                type: string
                description: "The run's newest flow"
              startedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The first start of its jobs
              finishedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The last end of its jobs
              idleMillis:
                type: number
                description: The time between its start and its end in which it waited to be rerun
              state:
                type: string
                description: "If it started: running, completed, failed, cancelled or unknown"
              date:
                type: string
                description: The NL_SCHEDULED_DATE of its jobs
              version:
                type: string
                description: "A hash of the schedule's jobs when the run started"
              rerun:
                type: string
                description: "The latest rerun that counts: a job or a flow"
              replaced:
                type: array
                items:
                  type: object
                  properties:
                    id:
                      type: string
                    state:
                      type: string
                  required:
                    - id
                    - state
                  additionalProperties: {}
                description: "The earlier runs of this time, oldest first"
              expired:
                type: boolean
                description: Its jobs have been deleted
              filesDeleted:
                type: boolean
                description: A node has deleted some of its artifacts for lack of space
              hasOwnValues:
                type: boolean
                description: Its parameter values differ from the defaults
              timezone:
                type: string
                description: The time zone that its jobs were given
              failedStep:
                type: string
              retries:
                type: number
                description: "The attempts after the first, of all its jobs"
              repaired:
                type: boolean
                description: "It had failed, and a rerun or backfill has completed"
              outOfDate:
                type: string
                description: "The first steps that are out of date, separated by commas"
              missedAfter:
                type: number
                description: How many of the following times were missed too
              empty:
                type: boolean
                description: "It, or the runs that it needs, had nothing to do"
              previousResult:
                type: string
                description: The NL_PREVIOUS_RESULT of its jobs; not for other users
              storedResult:
                type: string
                description: The result that it stored for the next run
              cursorHeld:
                type: boolean
                description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
              remarks:
                type: array
                items:
                  type: object
                  properties:
                    kind:
                      type: string
                    step:
                      type: string
                    message:
                      type: string
                    remedy:
                      type: string
                  required:
                    - kind
                    - step
                    - message
                    - remedy
                  additionalProperties: {}
                description: "What the state of a scheduled run does not show, such as a step that was left out"
            required:
              - at
              - outcome
              - detail
              - jobs
              - flowState
            additionalProperties: {}
        backfill:
          $ref: "#/components/schemas/Backfill"
        carried:
          type: object
          properties:
            value:
              type: string
            at:
              type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              description: The time of the run that stored it
          required:
            - value
            - at
          additionalProperties: {}
          description: "The NL_PREVIOUS_RESULT of the next run; not in a list, nor for other users"
      required:
        - name
        - description
        - cron
        - everyMillis
        - at
        - timezone
        - needs
        - except
        - overlap
        - catchUpMax
        - jitterMillis
        - noSuccessForMillis
        - runningForMillis
        - alertFailing
        - paused
        - by
        - updatedAt
        - nextAt
        - lastAt
        - lastSuccessAt
        - missedRuns
        - alerts
        - waiting
        - parameters
        - jobs
        - definition
        - history
      additionalProperties: {}
    Backfill:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          description: "running, completed, failed, cancelled or stopped"
        from:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        to:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        timezone:
          type: string
        maxParallel:
          type: number
        total:
          type: number
        running:
          type: number
        completed:
          type: number
        empty:
          type: number
          description: The completed runs that had nothing to do
        held:
          type: number
          description: The other completed runs that held the cursor
        failed:
          type: number
        skipped:
          type: number
          description: Times that had already succeeded
        detail:
          type: string
          description: Why the next run could not be submitted
      required:
        - id
        - state
        - from
        - to
        - timezone
        - maxParallel
        - total
        - running
        - completed
        - failed
        - skipped
        - detail
      additionalProperties: {}
    ListSchedulesResponse:
      type: object
      properties:
        schedules:
          type: array
          items:
            $ref: "#/components/schemas/Schedule"
        index:
          type: number
      required:
        - schedules
        - index
      additionalProperties: {}
    GetScheduleResponse:
      type: object
      properties:
        name:
          type: string
        description:
          type: string
        cron:
          type:
            - string
            - "null"
        everyMillis:
          type:
            - number
            - "null"
        at:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        timezone:
          type: string
        needs:
          type: array
          items:
            type: string
          description: The schedules whose latest runs must succeed first
        except:
          type: array
          items:
            type: string
          description: Dates without a run
        webhook:
          type: object
          properties:
            verify:
              type: string
            secret:
              type: string
          required:
            - verify
            - secret
          additionalProperties: {}
        overlap:
          type: string
        catchUpMax:
          type: number
        jitterMillis:
          type: number
        keepMillis:
          type: number
        keepRuns:
          type: number
        team:
          type: string
        noSuccessForMillis:
          type:
            - number
            - "null"
        runningForMillis:
          type:
            - number
            - "null"
        alertFailing:
          type: boolean
        failingRuns:
          type: number
        doneBy:
          type: string
        doneFrom:
          type: string
        remindMillis:
          type: number
        accept:
          type: string
        paused:
          type: boolean
        pausedAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: "When its pause began, if that is known"
        pausedUntil:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: When its pause ends by itself
        by:
          type: string
          description: "The owner, such as user/alice"
        project:
          type: string
          description: The project that it was applied under
        updatedAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        nextAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        lastAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        lastSuccessAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        missedRuns:
          type: number
          description: "Runs that were missed, refused, or skipped behind a waiting run"
        alerts:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              detail:
                type: string
            required:
              - kind
              - since
              - detail
            additionalProperties: {}
        state:
          type: string
          description: "One of failed, alerting, held, running, waiting, completed, empty, skipped, new, paused"
        stateReason:
          type: string
          description: "Such as the failed step, or the names of the alerts"
        waiting:
          type: array
          items:
            anyOf:
              - type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              - type: "null"
          description: Runs that wait behind an unfinished run
        parameters:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              type:
                type: string
              required:
                type: boolean
              default:
                type: string
              choices:
                type: array
                items:
                  type: string
              description:
                type: string
            required:
              - name
              - type
              - required
              - default
              - choices
              - description
            additionalProperties: {}
          description: The parameters that a run can set
        jobs:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              spec:
                anyOf:
                  - $ref: "#/components/schemas/JobSpec"
                  - type: "null"
            required:
              - name
              - spec
            additionalProperties: {}
        source:
          type: object
          properties:
            fields:
              type: object
              propertyNames:
                type: string
              additionalProperties: {}
              description: "As in the schedule file, with placeholders"
            templates:
              type: object
              propertyNames:
                type: string
              additionalProperties:
                type: object
                properties:
                  definition:
                    type: object
                    propertyNames:
                      type: string
                    additionalProperties: {}
                  version:
                    type: string
                required:
                  - definition
                  - version
                additionalProperties: {}
              description: "The templates of the steps, as they were when the schedule was applied"
            numbers:
              type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
              description: "Numbers that JSON spells differently, by their path"
            digest:
              type: string
              description: "A hash of the rendered `jobs`, to detect an edit of them"
          required:
            - fields
            - templates
            - numbers
            - digest
          additionalProperties: {}
          description: "What `jobs` is rendered from, if there are parameters"
        definition:
          anyOf:
            - type: object
              propertyNames:
                type: string
              additionalProperties: {}
            - type: "null"
          description: In the fields of a schedule file; null in a list
        history:
          type: array
          items:
            type: object
            properties:
              at:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              outcome:
                type: string
              cause:
                type: string
                description: "Why the run of a schedule started, such as time, manual or backfill"
              detail:
                type: string
              jobs:
                type: array
                items:
                  type: object
                  properties:
                    id:
                      type: string
                    state:
                      type: string
                  required:
                    - id
                    - state
                  additionalProperties: {}
              flowState:
                type: string
                description: "The state of the run's flow, if it has one"
              flow:
                type: string
                description: "The run's newest flow"
              startedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The first start of its jobs
              finishedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The last end of its jobs
              idleMillis:
                type: number
                description: The time between its start and its end in which it waited to be rerun
              state:
                type: string
                description: "If it started: running, completed, failed, cancelled or unknown"
              date:
                type: string
                description: The NL_SCHEDULED_DATE of its jobs
              version:
                type: string
                description: "A hash of the schedule's jobs when the run started"
              rerun:
                type: string
                description: "The latest rerun that counts: a job or a flow"
              replaced:
                type: array
                items:
                  type: object
                  properties:
                    id:
                      type: string
                    state:
                      type: string
                  required:
                    - id
                    - state
                  additionalProperties: {}
                description: "The earlier runs of this time, oldest first"
              expired:
                type: boolean
                description: Its jobs have been deleted
              filesDeleted:
                type: boolean
                description: A node has deleted some of its artifacts for lack of space
              hasOwnValues:
                type: boolean
                description: Its parameter values differ from the defaults
              timezone:
                type: string
                description: The time zone that its jobs were given
              failedStep:
                type: string
              retries:
                type: number
                description: "The attempts after the first, of all its jobs"
              repaired:
                type: boolean
                description: "It had failed, and a rerun or backfill has completed"
              outOfDate:
                type: string
                description: "The first steps that are out of date, separated by commas"
              missedAfter:
                type: number
                description: How many of the following times were missed too
              empty:
                type: boolean
                description: "It, or the runs that it needs, had nothing to do"
              previousResult:
                type: string
                description: The NL_PREVIOUS_RESULT of its jobs; not for other users
              storedResult:
                type: string
                description: The result that it stored for the next run
              cursorHeld:
                type: boolean
                description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
              remarks:
                type: array
                items:
                  type: object
                  properties:
                    kind:
                      type: string
                    step:
                      type: string
                    message:
                      type: string
                    remedy:
                      type: string
                  required:
                    - kind
                    - step
                    - message
                    - remedy
                  additionalProperties: {}
                description: "What the state of a scheduled run does not show, such as a step that was left out"
            required:
              - at
              - outcome
              - detail
              - jobs
              - flowState
            additionalProperties: {}
        backfill:
          $ref: "#/components/schemas/Backfill"
        carried:
          type: object
          properties:
            value:
              type: string
            at:
              type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              description: The time of the run that stored it
          required:
            - value
            - at
          additionalProperties: {}
          description: "The NL_PREVIOUS_RESULT of the next run; not in a list, nor for other users"
        next:
          type: array
          items:
            type: string
            format: date-time
            pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        waitingRuns:
          type: array
          items:
            type: object
            properties:
              at:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              detail:
                type: string
                description: What it waits for
              remedy:
                type: string
                description: The commands that release or cancel it
            required:
              - at
              - detail
              - remedy
            additionalProperties: {}
          description: Runs that wait for their needs or nodes
        incompleteUntil:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: Runs up to this time may be missing from the history
        startsOnResume:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
          description: The paused time that a resumption would start; only with the default catch_up
      required:
        - name
        - description
        - cron
        - everyMillis
        - at
        - timezone
        - needs
        - except
        - overlap
        - catchUpMax
        - jitterMillis
        - noSuccessForMillis
        - runningForMillis
        - alertFailing
        - paused
        - by
        - updatedAt
        - nextAt
        - lastAt
        - lastSuccessAt
        - missedRuns
        - alerts
        - waiting
        - parameters
        - jobs
        - definition
        - history
        - next
        - waitingRuns
      additionalProperties: {}
    ScheduleDocument:
      type: object
      properties:
        name:
          description: Job name; does not have to be unique
          type: string
        command:
          description: "Program and arguments, as a list"
          type: array
          items:
            type: string
        run:
          description: "Shell script to run instead of `command`"
          type: string
        image:
          description: "Container image; without one, the node's default image or a process sandbox is used"
          type: string
        driver:
          description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)"
          type: string
          enum:
            - auto
            - docker
            - process
            - plain
        env:
          description: Environment variables; names that start with NL_ are reserved
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        resources:
          description: Resources that are reserved for the job and enforced as limits
          type: object
          properties:
            cpu:
              description: CPU cores; the smallest enforced limit is 10m (default 0.5)
              anyOf:
                - type: string
                  pattern: "^(\\d{1,9})m$|^(?:\\d{1,6}|\\d{0,6}\\.\\d{1,3})$"
                - type: number
            memory:
              description: "Memory to reserve, also the limit (default 256Mi)"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            memory_max:
              description: "After an out-of-memory kill, run again with twice the memory, up to this size"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
            pids:
              description: Maximum number of processes (default 128)
              type: integer
              minimum: 1
              maximum: 32768
          additionalProperties: false
        timeout:
          description: Maximum run time of each attempt (default 1h)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        start_timeout:
          description: "Maximum time to start an attempt, including the image pull (default 10m)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        pending_timeout:
          description: Maximum time to wait for a node before the job fails
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        kill_grace:
          description: Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        retries:
          description: "Retry policy; a number sets `count`"
          anyOf:
            - type: number
            - type: object
              properties:
                count:
                  description: Number of retries if the program fails (default 0)
                  type: integer
                  minimum: 0
                  maximum: 1000
                backoff:
                  description: "Delay before the first retry, doubled after each failure (default 5s)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                max_backoff:
                  description: "Maximum delay; if not set, at least `backoff` (default 5m)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                on_exit:
                  description: Retry only after these exit codes
                  type: array
                  items:
                    type: number
                not_on_exit:
                  description: Never retry after these exit codes
                  type: array
                  items:
                    type: number
              additionalProperties: false
        on_lost:
          description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node. Without a sandbox, only an explicit `rerun` repeats the job (`nl help retries`)"
          type: string
          enum:
            - rerun
            - fail
            - wait
        lost_after:
          description: How long the task keeps running without contact with a leader; 15s if not set
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        once:
          description: Run at most once; never start a second attempt
          type: boolean
        priority:
          description: 0 to 100; higher priorities start first (default 50)
          type: integer
          minimum: 0
          maximum: 100
        labels:
          description: Key-value pairs for selecting and grouping jobs
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        output_keep:
          description: Bytes to keep from the start and from the end of each output stream (default 32Mi)
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        entrypoint:
          description: "Overrides the entrypoint of the image; `[\"\"]` clears it"
          type: array
          items:
            type: string
        workdir:
          description: "Working directory; defaults to the image's, or /tmp"
          type: string
        user:
          description: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody"
          type: string
        network:
          description: "`none`, `bridge` (outbound, without access to the node itself) or `host`"
          type: string
          enum:
            - none
            - bridge
            - host
        tmp:
          description: "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        shm:
          description: "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
        pull:
          description: "When to pull the image: `missing`, `always` or `never`"
          type: string
          enum:
            - missing
            - always
            - never
        stdin:
          description: Text to pass on standard input
          anyOf:
            - type: string
            - type: object
              properties:
                base64:
                  type: string
              required:
                - base64
              additionalProperties: false
        files:
          description: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            anyOf:
              - type: string
              - type: object
                properties:
                  text:
                    type: string
                  base64:
                    type: string
                  executable:
                    type: boolean
                additionalProperties: false
        upload:
          description: "Directory to upload as /work, relative to the job file; in the REST API, its hash"
          type: string
        volumes:
          description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`"
          type: array
          items:
            type: string
        secrets:
          description: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable"
          type: array
          items:
            type: string
        outputs:
          description: "Keep what the job puts into `$NL_OUTPUTS`: with `required`, the job fails if it leaves no data there; `optional` allows that (`nl help inputs`)"
          type: string
          enum:
            - ""
            - required
            - optional
        artifacts:
          description: "Glob patterns of files to keep from a sandbox. With `here`, use `outputs`"
          type: array
          items:
            type: string
        result:
          description: "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help results`). With `here`, a file needs `outputs`"
          anyOf:
            - type: string
            - type: object
              properties:
                from:
                  type: string
                  const: stdout
                format:
                  type: string
                  enum:
                    - json
                    - text
                    - lines
              required:
                - from
              additionalProperties: false
        devices:
          description: "Devices of the node to expose, such as /dev/fuse"
          type: array
          items:
            type: string
        gpus:
          description: "Number of GPUs to reserve, or `all`"
          type: string
        reserve:
          description: "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type:
                  - number
                  - string
        require:
          description: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        prefer:
          description: Labels of nodes to use first if they have free capacity
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        placement:
          description: "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy"
          type: string
          enum:
            - ""
            - least-loaded
            - round-robin
            - random
            - capacity-aware
            - binpack
            - spread
        here:
          description: "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)"
          type: string
        machine:
          description: "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        umask:
          description: "Umask of a job with `here`, such as `\"077\"`; the CLI sets its own, otherwise 022"
          type: string
        oversubscribe:
          description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply"
          type: boolean
        mailto:
          description: "With `here`: addresses to which the machine's sendmail sends any output"
          anyOf:
            - type: string
            - minItems: 1
              type: array
              items:
                type: string
                minLength: 1
        kill_mode:
          description: "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running"
          type: string
          enum:
            - control-group
            - process
            - stop
        unsafe_placeholders:
          description: Allow placeholders where an item or a parameter would run as code
          type: boolean
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - slack
                        - mattermost
                        - discord
                        - teams
                        - google-chat
                    - $ref: "#/components/schemas/Placeholder"
                output:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                          - $ref: "#/components/schemas/Placeholder"
                      format:
                        anyOf:
                          - type: string
                            enum:
                              - json
                              - slack
                              - mattermost
                              - discord
                              - teams
                              - google-chat
                          - $ref: "#/components/schemas/Placeholder"
                      output:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: false
        after:
          description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names"
          anyOf:
            - type: string
            - type: object
              properties:
                job:
                  type: string
                when:
                  type: string
                  enum:
                    - success
                    - failure
                    - any
                    - not_failed
              required:
                - job
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      job:
                        type: string
                      when:
                        type: string
                        enum:
                          - success
                          - failure
                          - any
                          - not_failed
                    required:
                      - job
                    additionalProperties: false
        array:
          description: "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`"
          anyOf:
            - type: integer
              minimum: -9007199254740991
              maximum: 9007199254740991
            - type: object
              properties:
                count:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                items:
                  type: array
                  items:
                    type:
                      - string
                      - number
                items_from:
                  type: string
                items_file:
                  type: string
                items_hash:
                  type: string
                all_nodes:
                  type: boolean
                max_parallel:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                max_failures:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                placeholders:
                  type: boolean
                columns:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                batch:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                only:
                  type: array
                  items:
                    type: integer
                    minimum: -9007199254740991
                    maximum: 9007199254740991
              additionalProperties: false
        skip_unsuited:
          description: "With `all_nodes`, run on each node that can, and leave out the others"
          type: boolean
        concurrency:
          description: "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`"
          anyOf:
            - type: string
            - type: object
              properties:
                key:
                  type: string
                overlap:
                  type: string
                  enum:
                    - queue
                    - replace
                    - refuse
              required:
                - key
              additionalProperties: false
        description:
          description: "What the schedule does, for `nl schedule get`"
          type: string
        approve:
          description: "Question that a user must answer with `nl approve` before the job starts"
          type: string
        allow_failure:
          description: A failure neither fails the flow nor enters the dead-letter queue
          type: boolean
        carry:
          description: "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)"
          type: boolean
        multiline_cursor:
          description: "With `carry`, a text result may have several lines (`nl help carry`)"
          type: boolean
        merge_inputs:
          description: "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)"
          type: boolean
        empty_on_exit:
          description: "Exit code that means nothing to do: the step is skipped, and its run is empty"
          type: integer
          minimum: 0
          maximum: 255
        accept:
          description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: string
        type:
          description: Template that supplies the fields that are not set here
          type: string
        parameters:
          description: "With `jobs`: a list of declarations, as in a template. With `type`: the values, by name"
          anyOf:
            - type: array
              items:
                $ref: "#/components/schemas/ParameterDeclaration"
            - type: object
              propertyNames:
                type: string
              additionalProperties: {}
        payload:
          description: "Input data for the template's job"
        cron:
          description: "Cron expression (minute, hour, day, month, weekday) or a shortcut such as `@daily`; or up to 10, as a list or separated by `;`"
          anyOf:
            - type: string
            - minItems: 1
              maxItems: 10
              type: array
              items:
                type: string
        every:
          description: "Interval between runs, such as 10m; use instead of `cron`"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        at:
          description: "Time of a single run, such as 2026-12-24 18:00; use instead of `cron`"
          type: string
        timezone:
          description: "Time zone of `cron` and `at`, such as Europe/Paris (`nl help time-zones`)"
          type: string
        needs:
          description: "Schedules, yours or those with the same `team`, whose latest runs must succeed first; without `cron`, the first sets the times"
          maxItems: 20
          type: array
          items:
            type: string
            minLength: 1
            maxLength: 63
        except:
          description: "Dates without a run, such as `[2026-12-25]`"
          maxItems: 400
          type: array
          items:
            type: string
        webhook:
          description: "Enables `POST /v1/hooks/NAME`: `verify` (`github`, `standard` or `bearer`) and `secret`"
          type: object
          properties:
            verify:
              type: string
              enum:
                - github
                - standard
                - bearer
            secret:
              type: string
              minLength: 1
          required:
            - verify
            - secret
          additionalProperties: false
        overlap:
          description: "What to do if the previous run is unfinished: `skip` the new run, `queue` it (up to 100), `replace` the previous run, or `allow` both"
          type: string
          enum:
            - skip
            - queue
            - replace
            - allow
        catch_up:
          description: "Which missed runs to start: `latest`, `all`, `none`, or up to 99 of the most recent"
          anyOf:
            - type: string
              enum:
                - latest
                - all
                - none
            - type: integer
              minimum: 0
              maximum: 9007199254740991
        jitter:
          description: "Maximum delay added to each run, to spread out start times (default 0)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
        keep:
          description: "How long to keep the jobs and output of its runs, such as 90d, 4w, 6mo (of 31 days) or 1y (of 366), or how many runs (`nl help retention`)"
          anyOf:
            - anyOf:
                - type: string
                  pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                - type: number
                  const: 0
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d|w|mo|y))+$|^0+$
            - type: integer
              minimum: 1
              maximum: 10000
        team:
          description: "Team whose members can read, run, repair and pause it, and change its times; it still runs as you (`nl help teams`)"
          type: string
        alert:
          description: "When to alert: `no_success_for` (no run has succeeded for this long), `running_for` (a run is still running after this long), `done_by` (the runs have not succeeded by this time of day; `done_from` sets when its window opens) and `failing` (`true` reports repeated failures once; a number, after that many in a row). `remind` repeats active alerts at this interval"
          type: object
          properties:
            no_success_for:
              anyOf:
                - type: string
                  pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                - type: number
                  const: 0
            running_for:
              anyOf:
                - type: string
                  pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                - type: number
                  const: 0
            done_by:
              type: string
            done_from:
              type: string
            failing:
              anyOf:
                - type: boolean
                - type: integer
                  minimum: 1
                  maximum: 100
            remind:
              anyOf:
                - type: string
                  pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                - type: number
                  const: 0
          additionalProperties: false
        paused:
          description: "`true` or `false`; if omitted, the schedule keeps its current state"
          type: boolean
        defaults:
          description: "Job fields that apply to every job in `jobs` and `finally`"
          $ref: "#/components/schemas/StepDocument"
        jobs:
          description: "Several jobs, by name; for a single job, put its fields directly in the schedule"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
        finally:
          description: "Jobs that run after all `jobs`, also after a failure, a cancellation or the `timeout`"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
      additionalProperties: false
      description: "A schedule, with its job or jobs"
    PutScheduleResponse:
      type: object
      properties:
        change:
          type: string
          enum:
            - created
            - changed
            - same
        fields:
          type: array
          items:
            type: string
          description: "names of the changed fields, as in the schedule file"
        nextAt:
          anyOf:
            - type: string
              format: date-time
              pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            - type: "null"
        previousOwner:
          type: string
          description: empty unless the owner changes
        effects:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              schedule:
                type: string
              times:
                type: array
                items:
                  type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              message:
                type: string
            required:
              - kind
              - schedule
              - times
              - message
            additionalProperties: {}
          description: "what the change does to runs, such as dropping or releasing them (nl help schedule-edits)"
      required:
        - change
        - fields
        - nextAt
        - previousOwner
      additionalProperties: {}
    RemoveScheduleResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    PauseScheduleResponse:
      type: object
      properties:
        index:
          type: number
        effects:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              schedule:
                type: string
              times:
                type: array
                items:
                  type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              message:
                type: string
            required:
              - kind
              - schedule
              - times
              - message
            additionalProperties: {}
          description: "what the change does to runs, such as dropping or releasing them (nl help schedule-edits)"
      required:
        - index
      additionalProperties: {}
    ResumeScheduleResponse:
      type: object
      properties:
        index:
          type: number
        effects:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              schedule:
                type: string
              times:
                type: array
                items:
                  type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              message:
                type: string
            required:
              - kind
              - schedule
              - times
              - message
            additionalProperties: {}
          description: "what the change does to runs, such as dropping or releasing them (nl help schedule-edits)"
      required:
        - index
      additionalProperties: {}
    RunScheduleRequest:
      type: object
      properties:
        parameters:
          default: {}
          description: "values for this run, by name"
          type: object
          propertyNames:
            type: string
          additionalProperties: {}
        previousResult:
          type: string
          description: replaces the carried result as the run starts
        unsetPreviousResult:
          type: boolean
          description: removes the carried result as the run starts
      additionalProperties: false
    RunScheduleResponse:
      type: object
      properties:
        index:
          type: number
        jobIds:
          type: array
          items:
            type: string
      required:
        - index
        - jobIds
      additionalProperties: {}
    BackfillScheduleRequest:
      type: object
      properties:
        from:
          type: string
          description: "the first date or time, in the schedule's time zone"
        to:
          type: string
          description: "the last date or time, inclusive"
        maxParallel:
          default: 1
          type: integer
          minimum: 1
          maximum: 100
        rerun:
          default: false
          type: boolean
          description: also run the times that have succeeded
        ignoreNeeds:
          default: false
          type: boolean
          description: also run the times whose needed run has failed or does not exist
        dryRun:
          default: false
          type: boolean
          description: only list the times
        fromStep:
          description: rerun this step and those after it in the latest run of each time
          type: string
          minLength: 1
        onlyStep:
          description: "like fromStep, for this step alone"
          type: string
          minLength: 1
      required:
        - from
        - to
      additionalProperties: false
    BackfillScheduleResponse:
      type: object
      properties:
        index:
          type: number
        backfill:
          anyOf:
            - $ref: "#/components/schemas/Backfill"
            - type: "null"
        effects:
          type: array
          items:
            type: object
            properties:
              kind:
                type: string
              schedule:
                type: string
              times:
                type: array
                items:
                  type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              message:
                type: string
            required:
              - kind
              - schedule
              - times
              - message
            additionalProperties: {}
          description: "what the change does to runs, such as dropping or releasing them (nl help schedule-edits)"
        notes:
          type: array
          items:
            type: string
          description: "remarks on the backfill that effects does not cover, one sentence each"
        times:
          type: array
          items:
            type: object
            properties:
              at:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              skip:
                type: boolean
              beforeRecords:
                type: boolean
                description: "It is older than the records, so it may have succeeded"
              unknown:
                type: boolean
                description: "It has run, but its result is unknown"
              outOfDate:
                type: string
                description: "The first steps that are out of date, separated by commas"
            required:
              - at
              - skip
            additionalProperties: {}
      required:
        - index
        - backfill
        - notes
        - times
      additionalProperties: {}
    CancelBackfillResponse:
      type: object
      properties:
        index:
          type: number
        backfill:
          anyOf:
            - $ref: "#/components/schemas/Backfill"
            - type: "null"
      required:
        - index
        - backfill
      additionalProperties: {}
    ListSecretsResponse:
      type: object
      properties:
        secrets:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              users:
                type: array
                items:
                  type: string
              updatedAt:
                type: number
              principal:
                type: string
                description: "the user who last set it, such as user/alice"
            required:
              - name
              - users
              - updatedAt
              - principal
            additionalProperties: {}
        index:
          type: number
      required:
        - secrets
        - index
      additionalProperties: {}
    SetSecretResponse:
      type: object
      properties:
        index:
          type: number
        existed:
          type: boolean
      required:
        - index
        - existed
      additionalProperties: {}
    RemoveSecretResponse:
      type: object
      properties:
        index:
          type: number
        usedBy:
          type: array
          items:
            type: string
      required:
        - index
        - usedBy
      additionalProperties: {}
    TestNotificationRequest:
      type: object
      properties:
        to:
          default: ""
          description: "a URL, secret:NAME, mailto:ADDRESS or command"
          type: string
        format:
          type: string
          enum:
            - json
            - slack
            - mattermost
            - discord
            - teams
            - google-chat
        secret:
          default: ""
          description: the name of the secret that signs the request
          type: string
      additionalProperties: false
    TestNotificationResponse:
      type: object
      properties:
        format:
          type: string
        nodeId:
          type: string
        status:
          description: the HTTP or SMTP status of the receiver
          type: integer
          minimum: -9007199254740991
          maximum: 9007199254740991
        others:
          description: "a server of each other machine, and the reason if it has sent nothing"
          type: array
          items:
            type: object
            properties:
              nodeId:
                type: string
              status:
                type: integer
                minimum: -9007199254740991
                maximum: 9007199254740991
              untested:
                type: string
            required:
              - nodeId
              - untested
            additionalProperties: {}
      required:
        - format
        - nodeId
      additionalProperties: {}
    History:
      type: object
      properties:
        flows:
          type: array
          items:
            $ref: "#/components/schemas/JobHistory"
          description: "With a name: the flows that match"
        jobs:
          type: array
          items:
            $ref: "#/components/schemas/JobHistory"
          description: "With a name: the jobs that match"
        slowest:
          type: array
          items:
            $ref: "#/components/schemas/JobHistory"
          description: "Without a name: the slowest jobs"
        mostFailing:
          type: array
          items:
            $ref: "#/components/schemas/JobHistory"
          description: "Without a name: the jobs that fail most"
        flaky:
          type: array
          items:
            $ref: "#/components/schemas/JobHistory"
          description: "Without a name: the flaky jobs"
        runs:
          type: number
        names:
          type: number
        omittedRuns:
          type: number
          description: "Runs beyond the 10,000 most recently used names"
        index:
          type: number
      required:
        - flows
        - jobs
        - slowest
        - mostFailing
        - flaky
        - runs
        - names
        - omittedRuns
        - index
      additionalProperties: {}
    JobHistory:
      type: object
      properties:
        name:
          type: string
        by:
          type: string
        runs:
          type: number
          description: Finished runs; each element of an array is one
        completed:
          type: number
        failed:
          type: number
        cancelled:
          type: number
        unfinished:
          type: number
        successRate:
          description: "Completed runs among the completed and failed ones, 0 to 1"
          type:
            - number
            - "null"
        retries:
          type: number
        flaky:
          type: number
          description: Runs that completed only after a failure
        usualMillis:
          description: The median of the completed runs among the newest 500
          type:
            - number
            - "null"
        worstMillis:
          description: Null if unknown
          type:
            - number
            - "null"
        worstId:
          type:
            - string
            - "null"
        usualWaitMillis:
          description: Null if unknown
          type:
            - number
            - "null"
        worstWaitMillis:
          description: Null if unknown
          type:
            - number
            - "null"
        usualMemoryBytes:
          description: Null if unknown
          type:
            - number
            - "null"
        peakMemoryBytes:
          description: Null if unknown
          type:
            - number
            - "null"
        usualCpuMillis:
          description: Thousandths of a core
          type:
            - number
            - "null"
        throttledPercent:
          description: Null if unknown
          type:
            - number
            - "null"
        oomKills:
          type: number
        reservedMemoryBytes:
          description: Null if unknown
          type:
            - number
            - "null"
        reservedCpuMillis:
          description: Null if unknown
          type:
            - number
            - "null"
        suggestedMemoryBytes:
          description: Null if unknown
          type:
            - number
            - "null"
        suggestedCpuMillis:
          description: Null if unknown
          type:
            - number
            - "null"
        recent:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              state:
                type: string
              submittedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              durationMillis:
                description: Null if unknown
                type:
                  - number
                  - "null"
              waitMillis:
                description: Null if unknown
                type:
                  - number
                  - "null"
              retries:
                type: number
              peakMemoryBytes:
                description: Null if unknown
                type:
                  - number
                  - "null"
            required:
              - id
              - state
              - submittedAt
              - durationMillis
              - waitMillis
              - retries
              - peakMemoryBytes
            additionalProperties: {}
          description: "The newest 60 runs, oldest first"
        failedId:
          description: "The newest finished job or array, if it failed"
          type:
            - string
            - "null"
      required:
        - name
        - by
        - runs
        - completed
        - failed
        - cancelled
        - unfinished
        - successRate
        - retries
        - flaky
        - usualMillis
        - worstMillis
        - worstId
        - usualWaitMillis
        - worstWaitMillis
        - usualMemoryBytes
        - peakMemoryBytes
        - usualCpuMillis
        - throttledPercent
        - oomKills
        - reservedMemoryBytes
        - reservedCpuMillis
        - suggestedMemoryBytes
        - suggestedCpuMillis
        - recent
        - failedId
      additionalProperties: {}
    Timeline:
      type: object
      properties:
        since:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        until:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        rows:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              name:
                type: string
              state:
                type: string
                description: "A job state, or skipped"
              spans:
                type: array
                items:
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - waiting
                        - running
                    from:
                      type: string
                      format: date-time
                      pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                    to:
                      type: string
                      format: date-time
                      pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                    node:
                      type:
                        - string
                        - "null"
                    failed:
                      type: boolean
                  required:
                    - kind
                    - from
                    - to
                    - node
                    - failed
                  additionalProperties: {}
              origin:
                type: string
                description: "In a period: the name of the job's flow or schedule"
              slowest:
                type: object
                properties:
                  jobId:
                    type: string
                  index:
                    type: number
                  item:
                    type: string
                  durationMillis:
                    type: number
                required:
                  - jobId
                  - index
                  - item
                  - durationMillis
                additionalProperties: {}
                description: "For an array: the element that ran longest"
            required:
              - id
              - name
              - state
              - spans
            additionalProperties: {}
        total:
          type: number
          description: The number of jobs in the period; the longest have a row
        nodes:
          type: array
          items:
            type: object
            properties:
              node:
                type: string
              running:
                type: array
                items:
                  type: number
                description: The average number of jobs in each interval
            required:
              - node
              - running
            additionalProperties: {}
        waiting:
          type: array
          items:
            type: number
          description: The average number of jobs in each interval
        peaks:
          type: object
          properties:
            intervalMillis:
              type: number
            highest:
              type: array
              items:
                type: object
                properties:
                  of:
                    type: string
                    description: "Jobs that were waiting or running, or reserved cpuMillis or memoryBytes"
                  value:
                    type: number
                  at:
                    type: string
                    format: date-time
                    pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                required:
                  - of
                  - value
                  - at
                additionalProperties: {}
          required:
            - intervalMillis
            - highest
          additionalProperties: {}
          description: "In a period: the highest load, as averages over short intervals"
        flow:
          anyOf:
            - $ref: "#/components/schemas/Flow"
            - type: "null"
        criticalPath:
          type: array
          items:
            type: string
        index:
          type: number
      required:
        - since
        - until
        - rows
        - total
        - nodes
        - waiting
        - flow
        - criticalPath
        - index
      additionalProperties: {}
    Overview:
      type: object
      properties:
        since:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        until:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        failed:
          type: array
          items:
            $ref: "#/components/schemas/Job"
        failedTotal:
          type: number
        repairedTotal:
          type: number
          description: Failed jobs whose rerun has completed
        running:
          type: array
          items:
            $ref: "#/components/schemas/Job"
        runningTotal:
          type: number
        waiting:
          type: array
          items:
            type: object
            properties:
              job:
                anyOf:
                  - $ref: "#/components/schemas/Job"
                  - type: "null"
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              usualMillis:
                description: Null if unknown
                type:
                  - number
                  - "null"
            required:
              - job
              - since
              - usualMillis
            additionalProperties: {}
          description: Waiting for a node for over five minutes
        waitingTotal:
          type: number
        overdue:
          type: array
          items:
            type: object
            properties:
              job:
                anyOf:
                  - $ref: "#/components/schemas/Job"
                  - type: "null"
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              usualMillis:
                description: Null if unknown
                type:
                  - number
                  - "null"
            required:
              - job
              - since
              - usualMillis
            additionalProperties: {}
          description: Running for twice the usual duration and a minute longer
        overdueTotal:
          type: number
        lateSchedules:
          type: array
          items:
            type: object
            properties:
              schedule:
                type: string
              kind:
                type: string
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              detail:
                type: string
            required:
              - schedule
              - kind
              - since
              - detail
            additionalProperties: {}
        lateSchedulesTotal:
          type: number
        buckets:
          type: array
          items:
            type: object
            properties:
              from:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              submitted:
                type: number
              completed:
                type: number
              failed:
                type: number
              repaired:
                type: number
                description: How many of the failed jobs have a rerun that has completed
              cancelled:
                type: number
              running:
                type: number
                description: The average over the interval
              waiting:
                type: number
                description: The average over the interval
            required:
              - from
              - submitted
              - completed
              - failed
              - cancelled
              - running
              - waiting
            additionalProperties: {}
        index:
          type: number
      required:
        - since
        - until
        - failed
        - failedTotal
        - running
        - runningTotal
        - waiting
        - waitingTotal
        - overdue
        - overdueTotal
        - lateSchedules
        - lateSchedulesTotal
        - buckets
        - index
      additionalProperties: {}
    ScheduleRuns:
      type: object
      properties:
        steps:
          type: array
          items:
            type: string
        runs:
          type: array
          items:
            type: object
            properties:
              scheduledAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              outcome:
                type: string
              cause:
                type: string
                description: "Why the run of a schedule started, such as time, manual or backfill"
              detail:
                type: string
              state:
                type: string
                description: Empty if the run did not start
              timezone:
                type: string
                description: The time zone that its jobs were given
              failedStep:
                type: string
              retries:
                type: number
                description: "The attempts after the first, of all its jobs"
              repaired:
                type: boolean
                description: "It had failed, and a rerun or backfill has completed"
              outOfDate:
                type: string
                description: "The first steps that are out of date, separated by commas"
              missedAfter:
                type: number
                description: How many of the following times were missed too
              empty:
                type: boolean
                description: "It, or the runs that it needs, had nothing to do"
              previousResult:
                type: string
                description: The NL_PREVIOUS_RESULT of its jobs; not for other users
              storedResult:
                type: string
                description: The result that it stored for the next run
              cursorHeld:
                type: boolean
                description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
              remarks:
                type: array
                items:
                  type: object
                  properties:
                    kind:
                      type: string
                    step:
                      type: string
                    message:
                      type: string
                    remedy:
                      type: string
                  required:
                    - kind
                    - step
                    - message
                    - remedy
                  additionalProperties: {}
                description: "What the state of a scheduled run does not show, such as a step that was left out"
              emptyRuns:
                type: number
                description: "If it stands for consecutive empty runs: their number"
              emptySince:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The time of the first of those
              flow:
                type:
                  - string
                  - "null"
              startedAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              durationMillis:
                description: Null if unknown
                type:
                  - number
                  - "null"
              steps:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                    id:
                      type: string
                    state:
                      type: string
                      description: "A job state, or skipped"
                    durationMillis:
                      description: Null if unknown
                      type:
                        - number
                        - "null"
                    retries:
                      type: number
                    hasArtifacts:
                      type: boolean
                  required:
                    - name
                    - id
                    - state
                    - durationMillis
                    - retries
                  additionalProperties: {}
            required:
              - scheduledAt
              - outcome
              - detail
              - state
              - flow
              - durationMillis
              - steps
            additionalProperties: {}
          description: Oldest first
        index:
          type: number
      required:
        - steps
        - runs
        - index
      additionalProperties: {}
    ListUsageResponse:
      type: object
      properties:
        days:
          type: array
          items:
            type: object
            properties:
              day:
                type: string
                format: date
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))$"
              subject:
                type: string
                description: "such as user/alice, or team=finance"
              attempts:
                type: number
              failures:
                type: number
              coreHours:
                type: number
                description: based on the reserved amount
              gibibyteHours:
                type: number
                description: based on the reserved amount
              usedCoreHours:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              cpuMeasuredAttempts:
                type: number
                description: the attempts that usedCoreHours covers
              peakGibibyteHours:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              memoryMeasuredAttempts:
                type: number
                description: the attempts that peakGibibyteHours covers
            required:
              - day
              - subject
              - attempts
              - failures
              - coreHours
              - gibibyteHours
              - usedCoreHours
              - cpuMeasuredAttempts
              - peakGibibyteHours
              - memoryMeasuredAttempts
            additionalProperties: {}
      required:
        - days
      additionalProperties: {}
    LiveUsage:
      type: object
      properties:
        nodes:
          type: array
          items:
            type: object
            properties:
              nodeId:
                type: string
              cpuMillis:
                type: number
              memoryBytes:
                type: number
              cpuReservedMillis:
                type: number
                description: Thousandths of a core
              memoryReservedBytes:
                type: number
              cpuUsedMillis:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              memoryUsedBytes:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              diskFreeBytes:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              storeLimitBytes:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
            required:
              - nodeId
              - cpuMillis
              - memoryBytes
              - cpuReservedMillis
              - memoryReservedBytes
              - cpuUsedMillis
              - memoryUsedBytes
              - diskFreeBytes
              - storeLimitBytes
            additionalProperties: {}
        jobs:
          type: array
          items:
            type: object
            properties:
              jobId:
                type: string
              attemptId:
                type: string
              nodeId:
                type: string
              cpuReservedMillis:
                type: number
                description: Thousandths of a core
              memoryReservedBytes:
                type: number
              cpuUsedMillis:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              memoryUsedBytes:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              peakMemoryBytes:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              cpuTimeMillis:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
              throttledMillis:
                description: Null if it was not measured
                type:
                  - number
                  - "null"
            required:
              - jobId
              - attemptId
              - nodeId
              - cpuReservedMillis
              - memoryReservedBytes
              - cpuUsedMillis
              - memoryUsedBytes
              - peakMemoryBytes
              - cpuTimeMillis
              - throttledMillis
            additionalProperties: {}
        measuredAt:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
      required:
        - nodes
        - jobs
        - measuredAt
      additionalProperties: {}
    ListQuotasResponse:
      type: object
      properties:
        quotas:
          type: array
          items:
            type: object
            properties:
              user:
                type: string
                description: "a user name, or * for all users without their own quota"
              running:
                type: number
                description: maximum jobs assigned to a node or running; 0 means no limit
              jobs:
                type: number
                description: maximum unfinished jobs; 0 means no limit
              share:
                type: number
                description: relative share of a full cluster
              isOwn:
                type: boolean
                description: false for a user with jobs to whom the quota of * applies
            required:
              - user
              - running
              - jobs
              - share
              - isOwn
            additionalProperties: {}
      required:
        - quotas
      additionalProperties: {}
    SetQuotaRequest:
      type: object
      properties:
        running:
          default: 0
          type: integer
          minimum: 0
          maximum: 1000000
        jobs:
          default: 0
          type: integer
          minimum: 0
          maximum: 1000000
        share:
          default: 0
          type: integer
          minimum: 0
          maximum: 1000000
      additionalProperties: false
    SetQuotaResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    ListResourcesResponse:
      type: object
      properties:
        resources:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              amounts:
                type: array
                items:
                  type: object
                  properties:
                    node:
                      type: string
                      description: "a node's name, * for each node, or empty for the cluster"
                    amount:
                      type: number
                  required:
                    - node
                    - amount
                  additionalProperties: {}
              principal:
                type: string
                description: the user who last changed it
              project:
                description: the project that it was applied under
                type: string
              owner:
                description: "its owner, if another user changed it last"
                type: string
            required:
              - name
              - amounts
              - principal
            additionalProperties: {}
        pools:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
                description: "The name of the resource, or gpu"
              node:
                type: string
                description: Empty for the cluster
              amount:
                type: number
              used:
                type: number
              holders:
                type: array
                items:
                  type: object
                  properties:
                    jobId:
                      type: string
                    ids:
                      type: array
                      items:
                        type: string
                  required:
                    - jobId
                    - ids
                  additionalProperties: {}
            required:
              - name
              - node
              - amount
              - used
              - holders
            additionalProperties: {}
      required:
        - resources
        - pools
      additionalProperties: {}
    SetResourceRequest:
      type: object
      properties:
        changes:
          type: array
          items:
            type: object
            properties:
              node:
                default: ""
                type: string
                description: "a node's name, * for each node, or empty for the cluster"
              amount:
                anyOf:
                  - type: integer
                    minimum: 0
                    maximum: 1000000
                  - type: "null"
                description: null removes the amount
            required:
              - amount
            additionalProperties: false
        replace:
          default: false
          description: also remove the amounts that are not listed
          type: boolean
      required:
        - changes
      additionalProperties: false
    SetResourceResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    GetJobDefaultsResponse:
      type: object
      properties:
        image:
          type: string
          description: "empty for the node's default image"
        driver:
          type: string
          description: "auto, docker or process; empty for the built-in default"
        memoryBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timeoutMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        onLost:
          type: string
          description: "rerun, fail or wait; empty for the built-in default"
        lostAfterMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timezone:
          type: string
          description: for new schedules that name none; empty for none
      required:
        - image
        - driver
        - memoryBytes
        - timeoutMillis
        - onLost
        - lostAfterMillis
      additionalProperties: {}
    SetJobDefaultsRequest:
      type: object
      properties:
        image:
          type: string
          description: "empty for the node's default image"
        driver:
          type: string
          description: "auto, docker or process; empty for the built-in default"
        memoryBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timeoutMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        onLost:
          type: string
          description: "rerun, fail or wait; empty for the built-in default"
        lostAfterMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timezone:
          type: string
          description: for new schedules that name none; empty for none
      additionalProperties: false
    SetJobDefaultsResponse:
      type: object
      properties:
        image:
          type: string
          description: "empty for the node's default image"
        driver:
          type: string
          description: "auto, docker or process; empty for the built-in default"
        memoryBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timeoutMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        onLost:
          type: string
          description: "rerun, fail or wait; empty for the built-in default"
        lostAfterMillis:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 for the built-in default
        timezone:
          type: string
          description: for new schedules that name none; empty for none
      required:
        - image
        - driver
        - memoryBytes
        - timeoutMillis
        - onLost
        - lostAfterMillis
      additionalProperties: {}
    ListTemplatesResponse:
      type: object
      properties:
        templates:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              version:
                type: number
                description: 0 for a built-in template
              description:
                type: string
              parameters:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                    type:
                      type: string
                      enum:
                        - string
                        - integer
                        - number
                        - boolean
                        - choice
                        - json
                    required:
                      type: boolean
                    default:
                      type: string
                    choices:
                      type: array
                      items:
                        type: string
                    description:
                      type: string
                  required:
                    - name
                    - type
                    - required
                    - default
                    - choices
                    - description
                  additionalProperties: {}
              updatedAt:
                type: number
              principal:
                type: string
              project:
                description: the project that it was applied under
                type: string
              owner:
                description: "its owner, if another user changed it last"
                type: string
              isFlow:
                type: boolean
                description: "submit it with POST /v1/flows and `type`"
            required:
              - name
              - version
              - description
              - parameters
              - updatedAt
              - principal
              - isFlow
            additionalProperties: {}
        index:
          type: number
      required:
        - templates
        - index
      additionalProperties: {}
    GetTemplateResponse:
      type: object
      properties:
        name:
          type: string
        version:
          type: number
          description: 0 for a built-in template
        description:
          type: string
        parameters:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              type:
                type: string
                enum:
                  - string
                  - integer
                  - number
                  - boolean
                  - choice
                  - json
              required:
                type: boolean
              default:
                type: string
              choices:
                type: array
                items:
                  type: string
              description:
                type: string
            required:
              - name
              - type
              - required
              - default
              - choices
              - description
            additionalProperties: {}
        updatedAt:
          type: number
        principal:
          type: string
        project:
          description: the project that it was applied under
          type: string
        owner:
          description: "its owner, if another user changed it last"
          type: string
        isFlow:
          type: boolean
          description: "submit it with POST /v1/flows and `type`"
        definition:
          type: object
          properties: {}
          additionalProperties: {}
      required:
        - name
        - version
        - description
        - parameters
        - updatedAt
        - principal
        - isFlow
        - definition
      additionalProperties: {}
    TemplateDocument:
      type: object
      properties:
        parameters:
          description: The values that a submission can set
          type: array
          items:
            $ref: "#/components/schemas/ParameterDeclaration"
        payload:
          description: "Where a payload goes: `stdin`, or the path of a file"
          type: string
        name:
          description: Job name; does not have to be unique
          type: string
        command:
          description: "Program and arguments, as a list"
          type: array
          items:
            type: string
        run:
          description: "Shell script to run instead of `command`"
          type: string
        image:
          description: "Container image; without one, the node's default image or a process sandbox is used"
          type: string
        driver:
          description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)"
          anyOf:
            - type: string
              enum:
                - auto
                - docker
                - process
                - plain
            - $ref: "#/components/schemas/Placeholder"
        env:
          description: Environment variables; names that start with NL_ are reserved
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        resources:
          description: Resources that are reserved for the job and enforced as limits
          type: object
          properties:
            cpu:
              description: CPU cores; the smallest enforced limit is 10m (default 0.5)
              anyOf:
                - type: string
                  pattern: "^(\\d{1,9})m$|^(?:\\d{1,6}|\\d{0,6}\\.\\d{1,3})$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            memory:
              description: "Memory to reserve, also the limit (default 256Mi)"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            memory_max:
              description: "After an out-of-memory kill, run again with twice the memory, up to this size"
              anyOf:
                - type: string
                  pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
                - type: number
                - $ref: "#/components/schemas/Placeholder"
            pids:
              description: Maximum number of processes (default 128)
              anyOf:
                - type: integer
                  minimum: 1
                  maximum: 32768
                - $ref: "#/components/schemas/Placeholder"
          additionalProperties: false
        timeout:
          description: Maximum run time of each attempt (default 1h)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        start_timeout:
          description: "Maximum time to start an attempt, including the image pull (default 10m)"
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        pending_timeout:
          description: Maximum time to wait for a node before the job fails
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        kill_grace:
          description: Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        retries:
          description: "Retry policy; a number sets `count`"
          anyOf:
            - type: number
            - $ref: "#/components/schemas/Placeholder"
            - type: object
              properties:
                count:
                  description: Number of retries if the program fails (default 0)
                  anyOf:
                    - type: integer
                      minimum: 0
                      maximum: 1000
                    - $ref: "#/components/schemas/Placeholder"
                backoff:
                  description: "Delay before the first retry, doubled after each failure (default 5s)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                    - $ref: "#/components/schemas/Placeholder"
                max_backoff:
                  description: "Maximum delay; if not set, at least `backoff` (default 5m)"
                  anyOf:
                    - type: string
                      pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
                    - type: number
                      const: 0
                    - $ref: "#/components/schemas/Placeholder"
                on_exit:
                  description: Retry only after these exit codes
                  type: array
                  items:
                    anyOf:
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
                not_on_exit:
                  description: Never retry after these exit codes
                  type: array
                  items:
                    anyOf:
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
              additionalProperties: false
        on_lost:
          description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node. Without a sandbox, only an explicit `rerun` repeats the job (`nl help retries`)"
          anyOf:
            - type: string
              enum:
                - rerun
                - fail
                - wait
            - $ref: "#/components/schemas/Placeholder"
        lost_after:
          description: How long the task keeps running without contact with a leader; 15s if not set
          anyOf:
            - type: string
              pattern: ^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$
            - type: number
              const: 0
            - $ref: "#/components/schemas/Placeholder"
        once:
          description: Run at most once; never start a second attempt
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        priority:
          description: 0 to 100; higher priorities start first (default 50)
          anyOf:
            - type: integer
              minimum: 0
              maximum: 100
            - $ref: "#/components/schemas/Placeholder"
        labels:
          description: Key-value pairs for selecting and grouping jobs
          type: object
          propertyNames:
            type: string
          additionalProperties:
            type: string
        output_keep:
          description: Bytes to keep from the start and from the end of each output stream (default 32Mi)
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        entrypoint:
          description: "Overrides the entrypoint of the image; `[\"\"]` clears it"
          type: array
          items:
            type: string
        workdir:
          description: "Working directory; defaults to the image's, or /tmp"
          type: string
        user:
          description: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody"
          type: string
        network:
          description: "`none`, `bridge` (outbound, without access to the node itself) or `host`"
          anyOf:
            - type: string
              enum:
                - none
                - bridge
                - host
            - $ref: "#/components/schemas/Placeholder"
        tmp:
          description: "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        shm:
          description: "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`"
          anyOf:
            - type: string
              pattern: "^(\\d{1,15}(?:\\.\\d{1,6})?)\\s?(Ki|Mi|Gi|Ti|K|M|G|T|)B?$"
            - type: number
            - $ref: "#/components/schemas/Placeholder"
        pull:
          description: "When to pull the image: `missing`, `always` or `never`"
          anyOf:
            - type: string
              enum:
                - missing
                - always
                - never
            - $ref: "#/components/schemas/Placeholder"
        stdin:
          description: Text to pass on standard input
          anyOf:
            - type: string
            - type: object
              properties:
                base64:
                  type: string
              required:
                - base64
              additionalProperties: false
        files:
          description: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            anyOf:
              - type: string
              - type: object
                properties:
                  text:
                    type: string
                  base64:
                    type: string
                  executable:
                    anyOf:
                      - type: boolean
                      - $ref: "#/components/schemas/Placeholder"
                additionalProperties: false
        upload:
          description: "Directory to upload as /work, relative to the job file; in the REST API, its hash"
          type: string
        volumes:
          description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`"
          type: array
          items:
            type: string
        secrets:
          description: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable"
          type: array
          items:
            type: string
        outputs:
          description: "Keep what the job puts into `$NL_OUTPUTS`: with `required`, the job fails if it leaves no data there; `optional` allows that (`nl help inputs`)"
          anyOf:
            - type: string
              enum:
                - ""
                - required
                - optional
            - $ref: "#/components/schemas/Placeholder"
        artifacts:
          description: "Glob patterns of files to keep from a sandbox. With `here`, use `outputs`"
          type: array
          items:
            type: string
        result:
          description: "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help results`). With `here`, a file needs `outputs`"
          anyOf:
            - type: string
            - type: object
              properties:
                from:
                  anyOf:
                    - type: string
                      const: stdout
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - text
                        - lines
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - from
              additionalProperties: false
        devices:
          description: "Devices of the node to expose, such as /dev/fuse"
          type: array
          items:
            type: string
        gpus:
          description: "Number of GPUs to reserve, or `all`"
          type: string
        reserve:
          description: "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                anyOf:
                  - type: number
                  - $ref: "#/components/schemas/Placeholder"
                  - type: string
        require:
          description: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name"
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        prefer:
          description: Labels of nodes to use first if they have free capacity
          anyOf:
            - type: array
              items:
                type: string
            - type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
        placement:
          description: "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy"
          anyOf:
            - type: string
              enum:
                - ""
                - least-loaded
                - round-robin
                - random
                - capacity-aware
                - binpack
                - spread
            - $ref: "#/components/schemas/Placeholder"
        here:
          description: "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)"
          type: string
        machine:
          description: "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own"
          anyOf:
            - type: string
            - type: array
              items:
                type: string
                minLength: 1
        umask:
          description: "Umask of a job with `here`, such as `\"077\"`; the CLI sets its own, otherwise 022"
          type: string
        oversubscribe:
          description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        mailto:
          description: "With `here`: addresses to which the machine's sendmail sends any output"
          anyOf:
            - type: string
            - type: array
              items:
                type: string
                minLength: 1
        kill_mode:
          description: "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running"
          anyOf:
            - type: string
              enum:
                - control-group
                - process
                - stop
            - $ref: "#/components/schemas/Placeholder"
        unsafe_placeholders:
          description: Allow placeholders where an item or a parameter would run as code
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        notify:
          description: "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)"
          anyOf:
            - type: string
            - type: object
              properties:
                to:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                    - $ref: "#/components/schemas/Placeholder"
                format:
                  anyOf:
                    - type: string
                      enum:
                        - json
                        - slack
                        - mattermost
                        - discord
                        - teams
                        - google-chat
                    - $ref: "#/components/schemas/Placeholder"
                output:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                stderr:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                secret:
                  type: string
              required:
                - to
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      to:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                          - $ref: "#/components/schemas/Placeholder"
                      format:
                        anyOf:
                          - type: string
                            enum:
                              - json
                              - slack
                              - mattermost
                              - discord
                              - teams
                              - google-chat
                          - $ref: "#/components/schemas/Placeholder"
                      output:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      stderr:
                        anyOf:
                          - type: boolean
                          - $ref: "#/components/schemas/Placeholder"
                          - type: integer
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                      secret:
                        type: string
                    required:
                      - to
                    additionalProperties: false
        after:
          description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names"
          anyOf:
            - type: string
            - type: object
              properties:
                job:
                  type: string
                when:
                  anyOf:
                    - type: string
                      enum:
                        - success
                        - failure
                        - any
                        - not_failed
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - job
              additionalProperties: false
            - type: array
              items:
                anyOf:
                  - type: string
                  - type: object
                    properties:
                      job:
                        type: string
                      when:
                        anyOf:
                          - type: string
                            enum:
                              - success
                              - failure
                              - any
                              - not_failed
                          - $ref: "#/components/schemas/Placeholder"
                    required:
                      - job
                    additionalProperties: false
        array:
          description: "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`"
          anyOf:
            - type: integer
              minimum: -9007199254740991
              maximum: 9007199254740991
            - $ref: "#/components/schemas/Placeholder"
            - type: object
              properties:
                count:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                items:
                  type: array
                  items:
                    anyOf:
                      - type: string
                      - type: number
                      - $ref: "#/components/schemas/Placeholder"
                items_from:
                  type: string
                items_file:
                  type: string
                items_hash:
                  type: string
                all_nodes:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                max_parallel:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                max_failures:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                placeholders:
                  anyOf:
                    - type: boolean
                    - $ref: "#/components/schemas/Placeholder"
                columns:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                batch:
                  anyOf:
                    - type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                    - $ref: "#/components/schemas/Placeholder"
                only:
                  type: array
                  items:
                    anyOf:
                      - type: integer
                        minimum: -9007199254740991
                        maximum: 9007199254740991
                      - $ref: "#/components/schemas/Placeholder"
              additionalProperties: false
        skip_unsuited:
          description: "With `all_nodes`, run on each node that can, and leave out the others"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        concurrency:
          description: "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`"
          anyOf:
            - type: string
            - type: object
              properties:
                key:
                  type: string
                overlap:
                  anyOf:
                    - type: string
                      enum:
                        - queue
                        - replace
                        - refuse
                    - $ref: "#/components/schemas/Placeholder"
              required:
                - key
              additionalProperties: false
        description:
          description: "What the template does, for `nl template ls`"
          type: string
        approve:
          description: "Question that a user must answer with `nl approve` before the job starts"
          type: string
        allow_failure:
          description: A failure neither fails the flow nor enters the dead-letter queue
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        carry:
          description: "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        multiline_cursor:
          description: "With `carry`, a text result may have several lines (`nl help carry`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        merge_inputs:
          description: "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)"
          anyOf:
            - type: boolean
            - $ref: "#/components/schemas/Placeholder"
        empty_on_exit:
          description: "Exit code that means nothing to do: the step is skipped, and its run is empty"
          anyOf:
            - type: integer
              minimum: 0
              maximum: 255
            - $ref: "#/components/schemas/Placeholder"
        accept:
          description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)"
          anyOf:
            - type: array
              items:
                type: string
            - type: string
        defaults:
          description: "Job fields that apply to every job in `jobs` and `finally`"
          $ref: "#/components/schemas/StepDocument"
        jobs:
          description: "Jobs by name; `after` refers to these names"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
        finally:
          description: "Jobs that run after all others, whatever their outcome"
          type: object
          propertyNames:
            type: string
          additionalProperties:
            $ref: "#/components/schemas/StepDocument"
      additionalProperties: false
      description: A job or flow with parameters
    PutTemplateResponse:
      type: object
      properties:
        index:
          type: number
        version:
          type: number
        unchanged:
          type: boolean
      required:
        - index
        - version
        - unchanged
      additionalProperties: {}
    RemoveTemplateResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    SubmitTemplateResponse:
      type: object
      properties:
        id:
          type: string
        existed:
          type: boolean
      required:
        - id
        - existed
      additionalProperties: {}
    ListUsersResponse:
      type: object
      properties:
        users:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              role:
                type: string
                enum:
                  - ""
                  - admin
                  - operator
                  - submitter
                  - viewer
              disabled:
                type: boolean
            required:
              - name
              - role
              - disabled
            additionalProperties: {}
        others:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              knownFrom:
                type: string
            required:
              - name
              - knownFrom
            additionalProperties: {}
      required:
        - users
        - others
      additionalProperties: {}
    SetUserRequest:
      type: object
      properties:
        role:
          default: ""
          description: "if empty, the current value is kept"
          type: string
          enum:
            - ""
            - admin
            - operator
            - submitter
            - viewer
        disabled:
          type: boolean
      additionalProperties: false
    SetUserResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    RemoveUserResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    LogInRequest:
      type: object
      properties:
        requestPem:
          type: string
          description: "a certificate request (PKCS #10)"
      required:
        - requestPem
      additionalProperties: false
    LogInResponse:
      type: object
      properties:
        certificatePem:
          type: string
        caPem:
          type: string
        serial:
          type: string
        expiresAt:
          type: number
        user:
          type: string
        role:
          type: string
          enum:
            - ""
            - admin
            - operator
            - submitter
            - viewer
        addresses:
          type: array
          items:
            type: string
      required:
        - certificatePem
        - caPem
        - serial
        - expiresAt
        - user
        - role
        - addresses
      additionalProperties: {}
    ListCredentialsResponse:
      type: object
      properties:
        credentials:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              user:
                type: string
              person:
                type: string
              role:
                type: string
                enum:
                  - ""
                  - admin
                  - operator
                  - submitter
                  - viewer
              revoked:
                type: boolean
            required:
              - id
              - user
              - role
              - revoked
            additionalProperties: {}
      required:
        - credentials
      additionalProperties: {}
    RevokeCredentialRequest:
      type: object
      properties:
        id:
          type: string
          description: token/ID or certificate/SERIAL
      required:
        - id
      additionalProperties: false
    RevokeCredentialResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    RenewNodeResponse:
      type: object
      properties:
        nodeId:
          type: string
        serial:
          type: string
        expiresAt:
          type: number
      required:
        - nodeId
        - serial
        - expiresAt
      additionalProperties: {}
    ReloadSettingsResponse:
      type: object
      properties:
        changed:
          type: array
          items:
            type: string
        waiting:
          type: array
          items:
            type: string
      required:
        - changed
        - waiting
      additionalProperties: {}
    RotateAuthorityRequest:
      type: object
      properties:
        finish:
          type: boolean
          description: "if true, stop trusting the old CA"
      required:
        - finish
      additionalProperties: false
    RotateAuthorityResponse:
      type: object
      properties:
        fingerprint:
          type: string
        expiresAt:
          type: number
        ending:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              user:
                type: string
            required:
              - id
              - user
            additionalProperties: {}
      required:
        - fingerprint
        - expiresAt
        - ending
      additionalProperties: {}
    WhoAmIResponse:
      type: object
      properties:
        user:
          type: string
        person:
          type: string
          description: "the calling member, if the user is a team"
        shared:
          type: object
          properties:
            owners:
              type: object
              propertyNames:
                type: string
              additionalProperties:
                type: string
          required:
            - owners
          additionalProperties: {}
          description: "the schedules that are shared with the caller's teams, with their owners"
        role:
          type: string
          enum:
            - admin
            - operator
            - submitter
            - viewer
        node:
          type: string
        cluster:
          type: string
        shown:
          type: string
          enum:
            - certificate
            - token
            - session
          description: the authentication method
        shownId:
          type: string
          description: "the id to revoke; for a session, that of the certificate that created it"
        shownRole:
          type: string
          enum:
            - admin
            - operator
            - submitter
            - viewer
          description: "the role in the credential; the user's record may override it"
        expiresAt:
          type: number
          description: Unix time in milliseconds
      required:
        - user
        - role
        - node
        - cluster
        - shown
        - shownId
        - shownRole
        - expiresAt
      additionalProperties: {}
    Changes:
      type: object
      properties:
        comparisons:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              name:
                type: string
              successId:
                type: string
              successAt:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              changes:
                type: array
                items:
                  type: object
                  properties:
                    kind:
                      type: string
                      description: "command, image, image-digest, upload, variables, secrets, fields, dependencies, node"
                    count:
                      type: number
                      description: "0 if there is nothing to count, or an upload could not be read"
                    names:
                      type: array
                      items:
                        type: string
                      description: "The first 10, for a caller that may read the job's output"
                  required:
                    - kind
                    - count
                    - names
                  additionalProperties: {}
            required:
              - id
              - name
              - successId
              - successAt
              - changes
            additionalProperties: {}
          description: The failed jobs that have an earlier success
      required:
        - comparisons
      additionalProperties: {}
    ApproveJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
      required:
        - id
        - state
        - reason
      additionalProperties: {}
    RejectJobResponse:
      type: object
      properties:
        id:
          type: string
        state:
          type: string
          enum:
            - pending
            - assigned
            - running
            - completed
            - failed
            - cancelled
        reason:
          type: string
      required:
        - id
        - state
        - reason
      additionalProperties: {}
    DeliverWebhookResponse:
      type: object
      properties:
        outcome:
          type: string
          enum:
            - started
            - repeated
            - ignored
        runId:
          type: string
          description: "the id of the run's job or flow; empty if it was ignored"
      required:
        - outcome
        - runId
      additionalProperties: {}
    GetResultResponse:
      description: the JSON value that the job wrote
    PauseClusterRequest:
      type: object
      properties:
        message:
          default: ""
          description: the reason
          type: string
      additionalProperties: false
    PauseClusterResponse:
      type: object
      properties:
        index:
          type: number
        existed:
          type: boolean
          description: it was already paused
      required:
        - index
        - existed
      additionalProperties: {}
    ResumeClusterResponse:
      type: object
      properties:
        index:
          type: number
        existed:
          type: boolean
          description: it was not paused
      required:
        - index
        - existed
      additionalProperties: {}
    SetNodeReceiverRequest:
      type: object
      properties:
        to:
          default: ""
          description: "a URL, secret:NAME, mailto:ADDRESS or command"
          type: string
        format:
          type: string
          enum:
            - json
            - slack
            - mattermost
            - discord
            - teams
            - google-chat
        secret:
          default: ""
          description: the name of the secret that signs the request
          type: string
      additionalProperties: false
    SetNodeReceiverResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    GetNodeReceiverResponse:
      type: object
      properties:
        host:
          type: string
        format:
          type: string
        secret:
          type: string
        principal:
          type: string
      required:
        - host
        - format
        - secret
        - principal
      additionalProperties: {}
    ListEventsResponse:
      type: object
      properties:
        events:
          type: array
          items:
            type: object
            properties:
              at:
                type: number
              kind:
                type: string
              nodeId:
                type: string
              state:
                type: string
              text:
                type: string
            required:
              - at
              - kind
              - nodeId
              - state
              - text
            additionalProperties: {}
      required:
        - events
      additionalProperties: {}
    ReadNodeLogResponse:
      type: object
      properties:
        lines:
          type: array
          items:
            type: string
        note:
          type: string
      required:
        - lines
        - note
      additionalProperties: {}
    CheckNodeResponse:
      type: object
      properties:
        findings:
          type: array
          items:
            type: object
            properties:
              check:
                type: string
              state:
                type: string
              detail:
                type: string
              fix:
                type: string
            required:
              - check
              - state
              - detail
              - fix
            additionalProperties: {}
      required:
        - findings
      additionalProperties: {}
    ListTeamsResponse:
      type: object
      properties:
        teams:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              members:
                type: array
                items:
                  type: string
            required:
              - name
              - members
            additionalProperties: {}
      required:
        - teams
      additionalProperties: {}
    SetTeamRequest:
      type: object
      properties:
        members:
          type: array
          items:
            type: string
      required:
        - members
      additionalProperties: false
    SetTeamResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    RemoveTeamResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    SetDefaultReceiversRequest:
      type: object
      properties:
        receivers:
          type: array
          items:
            type: object
            properties:
              to:
                default: ""
                description: "a URL, secret:NAME, mailto:ADDRESS or command"
                type: string
              format:
                type: string
                enum:
                  - json
                  - slack
                  - mattermost
                  - discord
                  - teams
                  - google-chat
              secret:
                default: ""
                description: the name of the secret that signs the request
                type: string
              output:
                default: 0
                type: integer
                minimum: 0
                maximum: 50
                description: lines of output to include
            additionalProperties: false
      required:
        - receivers
      additionalProperties: false
    SetDefaultReceiversResponse:
      type: object
      properties:
        index:
          type: number
      required:
        - index
      additionalProperties: {}
    GetDefaultReceiversResponse:
      type: object
      properties:
        receivers:
          type: array
          items:
            type: object
            properties:
              to:
                type: string
              format:
                type: string
              secret:
                type: string
              output:
                type: integer
                minimum: 0
                maximum: 50
                description: lines of output to include
            required:
              - to
              - format
              - secret
              - output
            additionalProperties: {}
      required:
        - receivers
      additionalProperties: {}
    ScheduleSummaries:
      type: object
      properties:
        now:
          type: string
          format: date-time
          pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
        summaries:
          type: array
          items:
            type: object
            properties:
              schedule:
                $ref: "#/components/schemas/Schedule"
              status:
                type: string
                enum:
                  - failed
                  - late
                  - missed
                  - alert
                  - recovered
                  - repaired
                  - running
                  - pending
                  - cancelled
                  - skipped
                  - completed
                  - empty
                  - new
                  - paused
              at:
                anyOf:
                  - type: string
                    format: date-time
                    pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                  - type: "null"
                description: "The time of the run that decides the status, or of its alert"
              detail:
                type: string
              flow:
                description: "That run's flow"
                type:
                  - string
                  - "null"
              job:
                description: "That run's first job"
                type:
                  - string
                  - "null"
              cursorHeld:
                type: boolean
                description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
              marks:
                type: array
                items:
                  type: object
                  properties:
                    at:
                      type: string
                      format: date-time
                      pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                    state:
                      type: string
                    count:
                      type: number
                    cursorHeld:
                      type: boolean
                      description: "It completed, but the next run receives the same NL_PREVIOUS_RESULT again"
                  required:
                    - at
                    - state
                    - count
                  additionalProperties: {}
                description: "For each hour of the last day: its worst run, and its number of runs"
              upcoming:
                type: array
                items:
                  type: string
                  format: date-time
                  pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                description: The first time in each hour of the next day
            required:
              - schedule
              - status
              - at
              - detail
              - flow
              - job
              - marks
              - upcoming
            additionalProperties: {}
          description: "By status, then by name"
        total:
          type: number
          description: The number of schedules that match
        counts:
          type: array
          items:
            type: object
            properties:
              status:
                type: string
              count:
                type: number
            required:
              - status
              - count
            additionalProperties: {}
        late:
          type: array
          items:
            type: object
            properties:
              schedule:
                type: string
              kind:
                type: string
              since:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
              detail:
                type: string
            required:
              - schedule
              - kind
              - since
              - detail
            additionalProperties: {}
          description: "The first ten with the status late, missed or alert"
        next:
          type: array
          items:
            type: object
            properties:
              schedule:
                type: string
              at:
                type: string
                format: date-time
                pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
            required:
              - schedule
              - at
            additionalProperties: {}
          description: The next ten
        index:
          type: number
      required:
        - now
        - summaries
        - total
        - counts
        - late
        - next
        - index
      additionalProperties: {}
    GetTimeZonesResponse:
      type: object
      properties:
        version:
          type: string
        zones:
          type: array
          items:
            type: object
            properties:
              names:
                type: array
                items:
                  type: string
              bounds:
                type: array
                items:
                  type: number
                description: "the times at which each offset begins and ends, in Unix milliseconds"
              offsets:
                type: array
                items:
                  type: number
                description: milliseconds ahead of UTC
            required:
              - names
              - bounds
              - offsets
            additionalProperties: {}
      required:
        - version
        - zones
      additionalProperties: {}
    RedeemInvitationRequest:
      type: object
      properties:
        token:
          type: string
          description: the token in the link
        requestPem:
          default: ""
          description: "a certificate request (PKCS #10); without it, the response sets a session cookie"
          type: string
      required:
        - token
      additionalProperties: false
    RedeemInvitationResponse:
      type: object
      properties:
        user:
          type: string
        role:
          type: string
        teams:
          type: array
          items:
            type: string
        certificatePem:
          type: string
          description: empty for a browser session
        caPem:
          type: string
        serial:
          type: string
        expiresAt:
          type: number
        addresses:
          type: array
          items:
            type: string
      required:
        - user
        - role
        - teams
        - certificatePem
        - caPem
        - serial
        - expiresAt
        - addresses
      additionalProperties: {}
    GetLossesResponse:
      type: object
      properties:
        machines:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              nodes:
                type: array
                items:
                  type: string
              servers:
                type: array
                items:
                  type: string
              voters:
                type: array
                items:
                  type: string
              down:
                type: boolean
                description: All its nodes are down
              quorumLost:
                type: boolean
                description: The other machines have no quorum
              schedules:
                type: array
                items:
                  type: string
                description: "The schedules that can run now, but not without it"
              templates:
                type: array
                items:
                  type: string
                description: The templates with an upload that only it has
              keptFiles:
                type: array
                items:
                  type: string
                description: The schedules with a kept run whose files only it has
              notifications:
                type: boolean
                description: Notifications may stop
              signOn:
                type: boolean
                description: Single sign-on may stop
              backups:
                description: Timed backups may stop
                type: boolean
              sharesHostWith:
                type: array
                items:
                  type: string
                description: The other machines with servers that run on the same kernel
            required:
              - name
              - nodes
              - servers
              - voters
              - down
              - quorumLost
              - schedules
              - templates
              - keptFiles
              - notifications
              - signOn
              - sharesHostWith
            additionalProperties: {}
          description: Empty if the cluster has one machine
        stopped:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              reason:
                type: string
            required:
              - name
              - reason
            additionalProperties: {}
          description: The schedules that cannot run now
        differences:
          type: array
          items:
            type: object
            properties:
              setting:
                type: string
              groups:
                type: array
                items:
                  type: object
                  properties:
                    nodes:
                      type: array
                      items:
                        type: string
                  required:
                    - nodes
                  additionalProperties: {}
            required:
              - setting
              - groups
            additionalProperties: {}
          description: "The settings that differ, with the servers grouped by value"
        unpublished:
          type: array
          items:
            type: string
          description: The servers whose settings are unknown
        loopback:
          type: array
          items:
            type: string
          description: The servers with a mail server or webhook host on loopback
        adoptedKeepMillis:
          description: "The keep-jobs of a removed server, while it applies"
          type: number
      required:
        - machines
        - stopped
        - differences
        - unpublished
        - loopback
      additionalProperties: {}
    Attention:
      type: object
      properties:
        schedules:
          type: array
          items:
            type: object
            properties:
              name:
                type: string
              state:
                type: string
                description: "failed, alerting or paused"
              reason:
                type: string
              since:
                anyOf:
                  - type: string
                    format: date-time
                    pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                  - type: "null"
                description: "When the run failed, or the alert or pause began"
              job:
                anyOf:
                  - $ref: "#/components/schemas/Job"
                  - type: "null"
                description: The job that made the run fail
              alerts:
                type: array
                items:
                  type: object
                  properties:
                    schedule:
                      type: string
                    kind:
                      type: string
                    since:
                      type: string
                      format: date-time
                      pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                    detail:
                      type: string
                  required:
                    - schedule
                    - kind
                    - since
                    - detail
                  additionalProperties: {}
              paused:
                type: boolean
              pausedUntil:
                anyOf:
                  - type: string
                    format: date-time
                    pattern: "^(?:(?:\\d\\d[2468][048]|\\d\\d[13579][26]|\\d\\d0[48]|[02468][048]00|[13579][26]00)-02-29|\\d{4}-(?:(?:0[13578]|1[02])-(?:0[1-9]|[12]\\d|3[01])|(?:0[469]|11)-(?:0[1-9]|[12]\\d|30)|(?:02)-(?:0[1-9]|1\\d|2[0-8])))T(?:(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?(?:Z))$"
                  - type: "null"
              timezone:
                type: string
            required:
              - name
              - state
              - reason
              - since
              - job
              - alerts
              - paused
              - pausedUntil
              - timezone
            additionalProperties: {}
        schedulesTotal:
          type: number
          description: Failed or alerting schedules
        pausedTotal:
          type: number
          description: Other schedules that are paused
        jobs:
          type: array
          items:
            $ref: "#/components/schemas/Job"
          description: One job for each other failed run that has not been repaired
        jobsTotal:
          type: number
        index:
          type: number
      required:
        - schedules
        - schedulesTotal
        - pausedTotal
        - jobs
        - jobsTotal
        - index
      additionalProperties: {}
    CertifyTokenRequest:
      type: object
      properties:
        requestPem:
          type: string
          description: "a certificate request (PKCS #10)"
      required:
        - requestPem
      additionalProperties: false
    CertifyTokenResponse:
      type: object
      properties:
        certificatePem:
          type: string
        caPem:
          type: string
        serial:
          type: string
        expiresAt:
          type: number
        user:
          type: string
        role:
          type: string
          enum:
            - ""
            - admin
            - operator
            - submitter
            - viewer
        addresses:
          type: array
          items:
            type: string
      required:
        - certificatePem
        - caPem
        - serial
        - expiresAt
        - user
        - role
        - addresses
      additionalProperties: {}
    SelectJobsResponse:
      type: object
      properties:
        kind:
          type: string
          enum:
            - job
            - flow
            - schedule
        id:
          type: string
          description: "the id of the job, or of the run's newest flow; empty while a run waits"
        state:
          type: string
          description: "the state of the job or run, with its reruns counted"
        hasFlow:
          type: boolean
          description: true if id is the id of a flow
        hasFailedRun:
          type: boolean
          description: "for a job: its run has failed, and has not been repaired"
        run:
          anyOf:
            - type: object
              properties:
                flow:
                  anyOf:
                    - $ref: "#/components/schemas/Flow"
                    - type: "null"
                steps:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                      after:
                        type: array
                        items:
                          type: string
                      finally:
                        type: boolean
                      allowFailure:
                        type: boolean
                      outOfDate:
                        type: object
                        properties:
                          becauseOf:
                            type: array
                            items:
                              type: string
                            description: "The dependencies that have run again, or are out of date themselves"
                          wasForced:
                            type: boolean
                            description: "It ran before they had completed, and must run again"
                        required:
                          - becauseOf
                          - wasForced
                        additionalProperties: {}
                      job:
                        anyOf:
                          - $ref: "#/components/schemas/Job"
                          - type: "null"
                    required:
                      - name
                      - after
                      - finally
                      - allowFailure
                      - job
                    additionalProperties: {}
                index:
                  type: number
              required:
                - flow
                - steps
                - index
              additionalProperties: {}
            - type: "null"
          description: the run with its steps; null for a job
        jobs:
          type: array
          items:
            $ref: "#/components/schemas/Job"
          description: "the job, or the latest job of each step, newest first"
        nextCursor:
          type: string
          description: empty on the last page
      required:
        - kind
        - id
        - state
        - hasFlow
        - hasFailedRun
        - run
        - jobs
        - nextCursor
      additionalProperties: {}
    GetJobActionsResponse:
      type: object
      properties:
        jobs:
          type: array
          items:
            type: object
            properties:
              id:
                type: string
              cancelIds:
                type: array
                items:
                  type: string
                description: the unfinished jobs; empty if it has finished
              rerunId:
                type: string
                description: the job to rerun
              keepsElements:
                type: boolean
                description: "rerun it with onlyFailed, to keep its completed elements"
              flowId:
                type: string
                description: "for a step: the newest flow of its run"
              continuesRun:
                type: boolean
                description: rerunning that flow with onlyFailed would continue its run
              unfinishedRerunId:
                description: "its latest rerun, which has not finished"
                type: string
              completedRerunId:
                description: the rerun that has repaired this job
                type: string
            required:
              - id
              - cancelIds
              - rerunId
              - keepsElements
              - flowId
              - continuesRun
            additionalProperties: {}
      required:
        - jobs
      additionalProperties: {}
    ConfirmBudgetResponse:
      type: object
      properties:
        index:
          type: number
        existed:
          type: boolean
          description: it was already confirmed
      required:
        - index
        - existed
      additionalProperties: {}
