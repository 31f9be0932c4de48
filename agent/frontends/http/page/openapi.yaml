openapi: 3.0.3
info:
  title: muster
  version: "1"
  description: >-
    Read-only access to one agent's view of the cluster. Keys may be added but never change, so clients
    should ignore unknown keys. Names and tags are bytes. Invalid UTF-8 is replaced, and the original bytes
    are returned in base64 under the same key with the suffix `_base64`. On `http_socket`,
    `GET /v1/commands` describes the commands that it also serves.
paths:
  /v1/members:
    get:
      summary: List current or past members, or wait for a change
      parameters:
        - {name: index, in: query, description: "Wait until the view's index exceeds this value", schema: {type: integer, minimum: 0}}
        - {name: wait, in: query, description: "Timeout for `index` (default 30s, maximum 5m), after which the current view is returned", schema: {type: string}}
        - {name: at, in: query, description: "Return past members: a change number, a timestamp (RFC 3339), a date, a time of day or an age (10m)", schema: {type: string}}
        - {name: name, in: query, description: "Only the member with this name", schema: {type: string}}
        - {name: status, in: query, description: "Only members with this status; several may be separated by commas", schema: {type: string, enum: [alive, suspect, leaving, left, failed]}}
        - {name: drained, in: query, description: "Only drained members, or only the others", schema: {type: boolean}}
        - {name: tag.KEY, in: query, description: "Only members whose tag KEY has this value; may be given for several keys", schema: {type: string}}
      responses:
        "200": {description: Members, content: {application/json: {schema: {$ref: "#/components/schemas/Members"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/data:
    get:
      summary: List the members' keys and values, or wait for a change
      description: Returns 503 until the agent has joined. A page has about 1 MiB.
      parameters:
        - {name: index, in: query, description: "Wait until the view's index exceeds this value", schema: {type: integer, minimum: 0}}
        - {name: wait, in: query, description: "Timeout for `index` (default 30s, maximum 5m)", schema: {type: string}}
        - {name: member, in: query, description: "Only this member", schema: {type: string}}
        - {name: key, in: query, description: "Only this key", schema: {type: string}}
        - {name: prefix, in: query, description: "Only keys that start with this text", schema: {type: string}}
        - {name: from, in: query, description: "The previous page's `next`", schema: {type: string}}
      responses:
        "200": {description: Member data, content: {application/json: {schema: {$ref: "#/components/schemas/Data"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/services:
    get:
      summary: List the instances of services, or wait for a change
      description: Returns 503 until the agent has joined.
      parameters:
        - {name: index, in: query, description: "Wait until the view's index exceeds this value", schema: {type: integer, minimum: 0}}
        - {name: wait, in: query, description: "Timeout for `index` (default 30s, maximum 5m), after which the current instances are returned", schema: {type: string}}
        - {name: name, in: query, description: "Only instances of this service", schema: {type: string}}
        - {name: healthy, in: query, description: "Only healthy instances, or only the others", schema: {type: boolean}}
        - {name: tag.KEY, in: query, description: "Only instances on members whose tag KEY has this value; a missing tag counts as empty", schema: {type: string}}
        - {name: instance_tag, in: query, description: "Only instances with all of these tags, separated by commas", schema: {type: string}}
        - {name: meta.KEY, in: query, description: "Only instances whose meta KEY has this value; a missing key counts as empty", schema: {type: string}}
      responses:
        "200": {description: Instances, content: {application/json: {schema: {$ref: "#/components/schemas/Services"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/sd:
    get:
      summary: List all instances as targets for Prometheus's HTTP service discovery
      description: Returns 503 until the agent has joined.
      parameters:
        - {name: service, in: query, description: "Only instances of this service", schema: {type: string}}
        - {name: tag.KEY, in: query, description: "Only instances on members whose tag KEY has this value; a missing tag counts as empty", schema: {type: string}}
        - {name: instance_tag, in: query, description: "Only instances with all of these tags, separated by commas", schema: {type: string}}
        - {name: meta.KEY, in: query, description: "Only instances whose meta KEY has this value; a missing key counts as empty", schema: {type: string}}
      responses:
        "200": {description: One target group per instance, content: {application/json: {schema: {$ref: "#/components/schemas/TargetGroups"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/leader:
    get:
      summary: Get the leader and the voters
      parameters:
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: The leader, content: {application/json: {schema: {$ref: "#/components/schemas/Leader"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/locks:
    get:
      summary: List the holders and waiters of locks
      description: >-
        The list comes from the leader and may be a second old. Returns 503 if no leader responds. If the cluster cannot
        have locks, the list is empty and `reason` says why.
      parameters:
        - {name: name, in: query, description: "Only this lock", schema: {type: string}}
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: Locks, content: {application/json: {schema: {$ref: "#/components/schemas/Locks"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/jobs:
    get:
      summary: List the jobs of `muster once`, with their last period
      description: The list may be 5 seconds old. Failures are reported as for /v1/locks.
      parameters:
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: Jobs, content: {application/json: {schema: {$ref: "#/components/schemas/Jobs"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/kv:
    get:
      summary: List the shared settings, or wait for a change
      description: Only the Unix socket serves this path, and TCP returns 404. Returns 503 until the agent has the settings.
      parameters:
        - {name: prefix, in: query, description: "Only keys that start with this text", schema: {type: string}}
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: Settings, content: {application/json: {schema: {$ref: "#/components/schemas/Settings"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/coordinates:
    get:
      summary: List network coordinates and estimated round-trip times
      responses:
        "200": {description: Coordinates, content: {application/json: {schema: {$ref: "#/components/schemas/Coordinates"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/trace:
    get:
      summary: List this agent's recent traces, newest first
      responses:
        "200": {description: Traces, content: {application/json: {schema: {$ref: "#/components/schemas/Traces"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/ring:
    get:
      summary: Get a consistent-hash ring
      parameters:
        - {name: ring, in: query, description: "Ring name; defaults to the ring `default`", schema: {type: string}}
        - {name: at, in: query, description: "Return a past ring: a change number, a timestamp (RFC 3339), a date, a time of day or an age (10m)", schema: {type: string}}
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: The ring, content: {application/json: {schema: {$ref: "#/components/schemas/Ring"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/ring/status:
    get:
      summary: Check which agents use the same ring; queries the cluster at most every 5 s
      parameters:
        - {name: ring, in: query, description: "Ring name; defaults to the ring `default`", schema: {type: string}}
      responses:
        "200": {description: Ring agreement, content: {application/json: {schema: {$ref: "#/components/schemas/RingStatus"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/ring/owners:
    get:
      summary: List the members that own a key, the primary first
      parameters:
        - {name: key, in: query, required: true, description: "The key", schema: {type: string}}
        - {name: "n", in: query, description: "Number of owners; defaults to the ring's replicas", schema: {type: integer, minimum: 1, maximum: 100}}
        - {name: addresses, in: query, description: "Also list the owners' addresses", schema: {type: boolean}}
        - {name: distinct_zones, in: query, description: "Prefer owners in different zones", schema: {type: boolean}}
        - {name: ring, in: query, description: "Ring name, as for `/v1/ring`", schema: {type: string}}
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: Owners, content: {application/json: {schema: {$ref: "#/components/schemas/Owners"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/pick:
    get:
      summary: Pick healthy instances of a service, the best first
      description: Returns 404 if none matches, and 503 until the agent has joined.
      parameters:
        - {name: name, in: query, required: true, description: "The service", schema: {type: string}}
        - {name: by, in: query, description: "Defaults to round-robin", schema: {type: string, enum: [round-robin, random, nearest]}}
        - {name: key, in: query, description: "Pick by hashing this key, instead of `by`", schema: {type: string}}
        - {name: "n", in: query, description: "Maximum number of instances (default 1)", schema: {type: integer, minimum: 1, maximum: 100}}
        - {name: tag.KEY, in: query, description: "As for `/v1/services`", schema: {type: string}}
        - {name: instance_tag, in: query, description: "As for `/v1/services`", schema: {type: string}}
        - {name: meta.KEY, in: query, description: "As for `/v1/services`", schema: {type: string}}
      responses:
        "200": {description: Picks, content: {application/json: {schema: {$ref: "#/components/schemas/Picks"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/doctor:
    get:
      summary: List the findings of `muster doctor`, without their evidence
      parameters:
        - {name: notes, in: query, description: "Also return the notes, without the output of hooks", schema: {type: boolean}}
      responses:
        "200": {description: Findings, content: {application/json: {schema: {$ref: "#/components/schemas/Findings"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/hosts:
    get:
      summary: List the invited hosts and the other members, and who has the current key
      parameters:
        - $ref: "#/components/parameters/Index"
        - $ref: "#/components/parameters/Wait"
      responses:
        "200": {description: Hosts, content: {application/json: {schema: {$ref: "#/components/schemas/Hosts"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/history:
    get:
      summary: List the changes that this agent recorded
      parameters:
        - {name: from, in: query, description: "Number of the first change", schema: {type: integer, minimum: 0}}
        - {name: since, in: query, description: "Only changes since this timestamp, date, time of day or age", schema: {type: string}}
        - {name: until, in: query, description: "Only changes up to this timestamp, date, time of day or age", schema: {type: string}}
        - {name: member, in: query, schema: {type: string}}
        - {name: limit, in: query, description: "Maximum number of changes, at most 1000", schema: {type: integer, minimum: 0}}
      responses:
        "200": {description: Changes in order, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/explain:
    get:
      summary: Explain a member's status and suggest what to do
      parameters:
        - {name: member, in: query, required: true, schema: {type: string}}
      responses:
        "200": {description: The explanation, content: {application/json: {schema: {$ref: "#/components/schemas/Story"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/info:
    get:
      summary: Get this agent's statistics, as in `muster info`
      responses:
        "200": {description: Statistics, content: {application/json: {schema: {$ref: "#/components/schemas/Info"}}}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/watch:
    get:
      summary: Stream changes as server-sent events
      description: >-
        Each event has the change's event name, a `Change` as its data, and the id `JOURNAL:SEQ`. Send
        `Last-Event-ID` to resume after that change. Expired changes are reported as a `gap` event whose data is an
        `ExpiredChanges`. A stream that has no event to send gets an `id` without data.
      parameters:
        - {name: from, in: query, description: "Number of the first change; 0 is the oldest; defaults to new changes only", schema: {type: integer, minimum: 0}}
        - {name: "on", in: query, description: "Event filter, as in a hook's `on`: member-failed, user:deploy", schema: {type: string}}
      responses:
        "200": {description: Events, content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Refused"}
  /healthz/live: {get: {summary: Check that the event loop responds, responses: {"200": {$ref: "#/components/responses/Well"}, "503": {$ref: "#/components/responses/Unwell"}}}}
  /healthz/ready: {get: {summary: Check that the agent has joined and is neither leaving nor drained nor held out, responses: {"200": {$ref: "#/components/responses/Well"}, "503": {$ref: "#/components/responses/Unwell"}}}}
  /healthz/startup: {get: {summary: "Check that the agent has joined or has tried for a minute", responses: {"200": {$ref: "#/components/responses/Well"}, "503": {$ref: "#/components/responses/Unwell"}}}}
  /metrics: {get: {summary: "Get metrics in the Prometheus text format", responses: {"200": {description: Metrics, content: {text/plain: {schema: {type: string}}}}}}}
components:
  parameters:
    Index: {name: index, in: query, description: "Wait until the response has another index. Returns 503 if 1,000 requests are already waiting.", schema: {type: integer, minimum: 0}}
    Wait: {name: wait, in: query, description: "Timeout for `index` (default 30s, maximum 5m), after which the current answer is returned", schema: {type: string}}
  responses:
    Refused: {description: The request failed, content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
    Well: {description: The check passed, content: {text/plain: {schema: {type: string}}}}
    Unwell: {description: "The check failed; the body gives the reason", content: {text/plain: {schema: {type: string}}}}
  schemas:
    Error:
      type: object
      required: [error]
      properties: {error: {type: string}, error_base64: {type: string}}
    Tags: {type: object, additionalProperties: {type: string}}
    Base64Pairs: {type: object, additionalProperties: {type: string}, description: "The pairs that are not UTF-8, with key and value in base64"}
    Fingerprint: {type: string, pattern: "^[0-9a-f]{16}$"}
    Index: {type: integer, format: int64, minimum: 1, description: "A 53-bit hash of the answer without its countdowns, for the parameter `index`. A past ring has none."}
    Settings:
      type: object
      required: [entries, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        entries:
          type: array
          description: Sorted by key
          items:
            type: object
            required: [key, value, writer, time]
            properties:
              key: {type: string}
              value: {type: string}
              value_base64: {type: string}
              writer: {type: string, description: "The member on which it was written"}
              writer_base64: {type: string}
              time: {type: string, format: date-time, description: "Of the write, by the writer's clock"}
    Member:
      type: object
      required: [name, addr, port, status, tags, incarnation, since, held_out, drained, protocol]
      properties:
        name: {type: string}
        name_base64: {type: string}
        addr: {type: string}
        port: {type: integer}
        status: {type: string, enum: [alive, suspect, leaving, left, failed]}
        tags: {$ref: "#/components/schemas/Tags"}
        tags_base64: {$ref: "#/components/schemas/Base64Pairs"}
        incarnation: {type: integer}
        since: {type: string, format: date-time}
        held_out:
          type: object
          nullable: true
          required: [until]
          properties: {until: {type: string, nullable: true}}
        drained: {type: boolean}
        protocol:
          type: object
          required: [min, max, version]
          properties: {min: {type: integer}, max: {type: integer}, version: {type: integer}}
    Members:
      type: object
      required: [index, members]
      properties:
        index: {type: integer}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
        leader:
          type: object
          description: "With `at`: the leader that this agent reported then. Absent if it has no record of that."
          required: [name, term]
          properties:
            name: {type: string, nullable: true, description: "Null if the agent knew of no leader"}
            name_base64: {type: string}
            term: {type: integer, nullable: true}
        downtime:
          type: object
          description: "With a time in `at`: the agent went down in this period, and the members are those from before it"
          required: [from, until, exact]
          properties:
            from: {type: string, format: date-time}
            until: {type: string, format: date-time}
            exact: {type: boolean, description: "False after a crash, which may have happened at any time in the period"}
        starting: {type: boolean, description: "With `at`: present if the agent was still looking for its cluster, and so did not know which members were alive"}
    Instance:
      type: object
      required: [service, id, member, addr, port, weight, healthy, reason, suspect]
      properties:
        service: {type: string}
        id: {type: string, description: "Empty if the instance has none"}
        member: {type: string}
        member_base64: {type: string}
        addr: {type: string}
        port: {type: integer}
        weight: {type: integer, minimum: 0, maximum: 100}
        healthy: {type: boolean}
        reason: {type: string, nullable: true, enum: [held-out, failed, leaving, drained, down, zero-weight, unresolved, no-port, unreachable, null], description: "Why the instance is unhealthy"}
        suspect: {type: boolean}
        tags: {type: object, nullable: true, additionalProperties: {type: string}, description: "Null only in `/v1/pick`"}
        tags_base64: {$ref: "#/components/schemas/Base64Pairs"}
        check: {type: object, nullable: true, description: "Always null: only `muster services --local` shows checks"}
        instance_tags: {type: array, items: {type: string}}
        meta: {$ref: "#/components/schemas/Tags"}
        meta_base64: {$ref: "#/components/schemas/Base64Pairs"}
        extra: {type: boolean, description: "Rings and picks by key ignore it"}
        undescribed: {type: boolean, description: "Its tags and meta have not arrived"}
        backup: {type: boolean, description: "It is healthy, but prefer_tag selects other instances"}
        reserve: {type: boolean, description: "It counts as healthy only if no other instance matches"}
        drained: {type: boolean, description: "Present if the instance itself is drained, which has the reason `down`"}
    Services:
      type: object
      required: [index, instances]
      properties:
        index: {type: integer}
        instances: {type: array, items: {$ref: "#/components/schemas/Instance"}}
        incomplete: {type: array, items: {type: string}, description: "Members whose instances may be missing"}
        doubted: {type: array, items: {type: string}, description: "Lost members that may only be cut off from this agent"}
    Picks:
      type: object
      required: [instances]
      properties:
        instances: {type: array, items: {$ref: "#/components/schemas/Instance"}}
        ignored_extras: {type: integer, description: "Healthy extra instances that a pick by key did not consider"}
        incomplete: {type: boolean, description: "Some members' instances may be missing"}
    Owners:
      type: object
      required: [ring, fingerprint, key, owners, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        ring: {type: string}
        fingerprint: {$ref: "#/components/schemas/Fingerprint"}
        key: {type: string}
        key_base64: {type: string}
        owners: {type: array, items: {type: string}}
        addresses: {type: array, items: {type: string}, description: "If requested: IP:PORT in a ring with a service, and else the IP"}
    Hosts:
      type: object
      required: [enrolled, self, key, key_changes, hosts, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        enrolled: {type: boolean, description: "False if this agent has no identity. It then lists no hosts."}
        self: {type: string}
        self_base64: {type: string}
        key: {type: string, nullable: true, description: "The fingerprint of the gossip key"}
        key_changes: {type: integer}
        hosts:
          type: array
          items:
            type: object
            required: [name, state, status, key, answered]
            properties:
              name: {type: string}
              name_base64: {type: string}
              state: {type: string, enum: [current, changing, saving, behind, conflict, unknown, unlisted, evicted]}
              status: {type: string, nullable: true, description: "The member's status"}
              key: {type: string, nullable: true}
              answered: {type: boolean, description: "The host has answered this agent in the last 3 s"}
    Findings:
      type: object
      required: [findings]
      properties:
        findings:
          type: array
          items:
            type: object
            required: [finding, remedy]
            properties:
              finding: {type: string}
              finding_base64: {type: string}
              remedy: {type: string}
              remedy_base64: {type: string}
        notes: {type: array, items: {type: string}, description: "Only with `notes=true`"}
    Locks:
      type: object
      required: [locks, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        locks: {type: array, items: {$ref: "#/components/schemas/Lock"}, description: "Sorted by name"}
        reason: {type: string, description: "Why the cluster cannot have locks, and what to do"}
        reason_base64: {type: string}
        code: {type: string, enum: [no-voters, locks-unsupported], description: "Present together with `reason`"}
    Data:
      type: object
      required: [index, members, next]
      properties:
        index: {type: integer}
        next: {type: string, nullable: true, description: "Null on the last page"}
        next_base64: {type: string}
        members:
          type: array
          description: Those that have a selected key or are stale, sorted by name
          items:
            type: object
            required: [member, status, stale, data]
            properties:
              member: {type: string}
              member_base64: {type: string}
              status: {type: string}
              stale: {type: boolean, description: "The member's latest data has not arrived"}
              data: {type: object, additionalProperties: {type: string}}
              data_base64: {$ref: "#/components/schemas/Base64Pairs"}
    Jobs:
      type: object
      required: [jobs, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        jobs:
          type: array
          items:
            type: object
            required: [id, name, member, start, end, exit_code]
            properties:
              id: {type: string, description: "12 hex digits, derived from the name"}
              name: {type: string, nullable: true, description: "Null if unknown"}
              name_base64: {type: string}
              member: {type: string, nullable: true, description: "The member that claimed the period; null if unknown"}
              member_base64: {type: string}
              start: {type: string, format: date-time}
              end: {type: string, format: date-time}
              exit_code: {type: integer, nullable: true, description: "Of that period's run; null until it has been reported"}
        reason: {type: string}
        reason_base64: {type: string}
        code: {type: string, enum: [no-voters, locks-unsupported]}
    Lock:
      type: object
      required: [name, limit, holders, waiters]
      properties:
        name: {type: string}
        name_base64: {type: string}
        limit: {type: integer}
        holders:
          type: array
          description: Sorted by slot
          items:
            type: object
            required: [member, slot, token, ttl_ms, kept, age_ms, revoked]
            properties:
              member: {type: string}
              member_base64: {type: string}
              slot: {type: integer}
              token: {type: string, description: "The fencing token, a decimal number of up to 64 bits"}
              ttl_ms: {type: integer, description: "The length of the lease; 0 for a kept hold"}
              kept: {type: boolean}
              age_ms: {type: integer, nullable: true, description: "The time since the grant; null if the leader does not know it"}
              revoked: {type: boolean}
        waiters:
          type: array
          description: In the order of arrival
          items:
            type: object
            required: [member, place, age_ms]
            properties:
              member: {type: string}
              member_base64: {type: string}
              place: {type: string, description: "A decimal number of up to 64 bits; lower places are served first"}
              age_ms: {type: integer, nullable: true, description: "The time since it began to wait"}
    TargetGroups:
      type: array
      items:
        type: object
        required: [targets, labels]
        properties:
          targets: {type: array, items: {type: string}, minItems: 1, maxItems: 1}
          labels:
            type: object
            required: [__meta_muster_service, __meta_muster_id, __meta_muster_member, __meta_muster_healthy]
            additionalProperties: {type: string}
    Leader:
      type: object
      required: [mode, fenced, leader, addr, self, term, lease_ms, needed, reachable, voters, cluster_id, age_ms, index]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        mode: {type: string, enum: [quorum, view, "off"]}
        fenced: {type: boolean}
        leader: {type: string, nullable: true}
        leader_base64: {type: string}
        reason: {type: string}
        reason_base64: {type: string}
        addr: {type: string, nullable: true}
        self: {type: boolean}
        term: {type: integer, nullable: true}
        lease_ms: {type: integer}
        needed: {type: integer}
        reachable: {type: integer}
        voters:
          type: array
          items:
            type: object
            required: [name, reachable]
            properties: {name: {type: string}, name_base64: {type: string}, reachable: {type: boolean}}
        cluster_id: {type: string, nullable: true}
        age_ms: {type: integer}
        conflict:
          type: array
          description: The leaders of other sets of voters in the same cluster, if there are any
          items:
            type: object
            required: [cluster_id, leader, term]
            properties:
              cluster_id: {type: string}
              leader: {type: string, nullable: true}
              leader_base64: {type: string}
              term: {type: integer}
    Coordinates:
      type: object
      required: [node, members]
      properties:
        node: {type: string}
        node_base64: {type: string}
        members:
          type: array
          items:
            type: object
            required: [name, vec, height, adjustment, error, place_ms, rtt_ms]
            properties:
              name: {type: string}
              name_base64: {type: string}
              vec: {type: array, items: {type: number}, minItems: 8, maxItems: 8}
              height: {type: number}
              adjustment: {type: number}
              error: {type: number}
              place_ms: {type: array, nullable: true, items: {type: number}, minItems: 2, maxItems: 2, description: "Position on a two-dimensional map: x and y"}
              rtt_ms: {type: number, nullable: true}
    Traces:
      type: object
      required: [traces]
      properties:
        traces:
          type: array
          items:
            type: object
            required: [time, members]
            properties:
              time: {type: string, format: date-time}
              members:
                type: array
                items:
                  type: object
                  required: [member, from, by_serf, after_ms, depth, sending]
                  properties:
                    member: {type: string}
                    member_base64: {type: string}
                    from: {type: string, nullable: true}
                    from_base64: {type: string}
                    by_serf: {type: boolean}
                    after_ms: {type: number, nullable: true, minimum: 0}
                    depth: {type: integer, minimum: 0}
                    sending: {type: integer, minimum: 1}
    Ring:
      type: object
      required: [ring, fingerprint, since, algorithm, vnodes, replicas, pending, pending_ms, held_out, moving, joining, leaving, members]
      properties:
        index: {$ref: "#/components/schemas/Index"}
        ring: {type: string}
        fingerprint: {$ref: "#/components/schemas/Fingerprint"}
        approximate: {type: boolean, description: "Present if a past ring differs from the one that the agent used then"}
        starting: {type: boolean, description: "Present if a past ring is empty because the agent was still looking for its cluster"}
        since: {type: string, format: date-time, nullable: true, description: "Null for a past ring"}
        algorithm: {type: string}
        vnodes: {type: integer}
        replicas: {type: integer}
        pending: {type: string, nullable: true}
        pending_ms: {type: integer, nullable: true}
        held_out: {type: array, items: {type: string}}
        moving: {type: number, nullable: true, minimum: 0, maximum: 1}
        joining: {type: array, items: {type: string}}
        leaving: {type: array, items: {type: string}}
        members:
          type: array
          items:
            type: object
            required: [name, weight, bad_weight, zone, share, held_out]
            properties:
              name: {type: string}
              name_base64: {type: string}
              weight: {type: integer}
              bad_weight: {type: boolean}
              zone: {type: string}
              zone_base64: {type: string}
              share: {type: number, minimum: 0, maximum: 1}
              held_out: {type: boolean}
    RingStatus:
      type: object
      required: [ring, fingerprint, pending, pending_ms, agree, differ, silent]
      properties:
        ring: {type: string}
        fingerprint: {$ref: "#/components/schemas/Fingerprint"}
        pending: {type: string, nullable: true}
        pending_ms: {type: integer, nullable: true}
        agree: {type: array, items: {type: string}}
        differ:
          type: array
          items:
            type: object
            required: [name, fingerprint, pending, pending_ms, held, held_more, error]
            properties:
              name: {type: string}
              name_base64: {type: string}
              fingerprint: {type: string, nullable: true, description: "Null if the member has no such ring"}
              pending: {type: string, nullable: true}
              pending_ms: {type: integer, nullable: true}
              held: {type: array, items: {type: string}}
              held_more: {type: integer}
              error: {type: string, nullable: true}
              error_base64: {type: string}
        silent: {type: array, items: {type: string}}
    Change:
      type: object
      description: >-
        The optional keys depend on `event`. Member events are those whose name starts with `member-`. They also have
        the member's `tags`, and `tags_before` if the tags changed. Leader events are leader-acquired, leader-lost,
        new-leader, quorum-lost and quorum-regained.
      required: [seq, time, event, health]
      properties:
        seq: {type: integer}
        time: {type: string, format: date-time}
        event:
          type: string
          enum: [start, member-join, member-leave, member-failed, member-update, member-reap, member-suspect, member-cleared,
                 conflict, user, leader-acquired, leader-lost, new-leader, quorum-lost, quorum-regained, ring-changed, gap,
                 members-missing, members-back, service-up, service-down, lock-acquired, lock-released, lock-lost,
                 lock-kept, job-claimed, job-skipped, service-tags, kv-changed, unfenced-leader, host-readmitted]
        health: {type: integer, description: "Rates this agent's own trouble with probing other members, and is 0 if it has none"}
        member: {type: string, description: "Member, service and job events, conflict, start: the member's name"}
        member_base64: {type: string}
        from: {type: string, enum: [none, alive, suspect, left, failed], description: "Member events: the previous state"}
        to: {type: string, enum: [none, alive, suspect, left, failed], description: "Member events: the new state"}
        incarnation: {type: integer, format: int64, description: "Member events: the member's incarnation"}
        addr: {type: string, description: "Member events: the member's IP address"}
        port: {type: integer, description: "Member events: the member's gossip port"}
        tags: {$ref: "#/components/schemas/Tags"}
        tags_base64: {$ref: "#/components/schemas/Base64Pairs"}
        tags_before: {$ref: "#/components/schemas/Tags"}
        tags_before_base64: {$ref: "#/components/schemas/Base64Pairs"}
        cause:
          type: object
          description: "Member events: how this agent learned of the change"
          required: [kind, others]
          properties:
            kind: {type: string, description: "For example probe-failed, timed-out or restart"}
            by: {type: string, description: "The member that reported it, if known"}
            by_base64: {type: string}
            others: {type: array, items: {type: string}, description: "The members that confirmed it"}
        new_leader: {type: string, description: "Member events without voters: the member that leads as a result"}
        new_leader_base64: {type: string}
        voter_majority: {type: boolean, description: "Member events on an agent that does not vote: whether most voters are alive, if the event changed that"}
        version: {type: string, description: "start: the agent's version"}
        other: {type: string, description: "conflict: the address and port of the host that claims the member's name"}
        name: {type: string, description: "user: the event's name"}
        name_base64: {type: string}
        payload: {type: string, nullable: true, description: "user: the payload, or null if it is empty"}
        payload_base64: {type: string}
        ltime: {type: integer, format: int64, description: "user: the event's Lamport time"}
        leader: {type: string, description: "Leader events, unfenced-leader: the leader's name, which may be empty"}
        leader_base64: {type: string}
        term: {type: integer, format: int64, description: "Leader events: the term"}
        alive: {type: integer, description: "members-missing, members-back: the number of reachable members"}
        known: {type: integer, description: "members-missing, members-back: the number of known members"}
        host: {type: string, description: "host-readmitted: the host's name"}
        host_base64: {type: string}
        keys: {type: array, items: {type: string}, description: "kv-changed: up to 32 settings whose values changed"}
        hook: {type: string, description: "gap: the hook's name, if only that hook missed the events"}
        lost: {type: integer, description: "gap: the number of lost events"}
        service: {type: string, description: "Service events: the service's name"}
        id: {type: string, description: "Service events: the instance's ID, which may be empty"}
        address: {type: string, description: "service-up, service-down: the instance's address and port"}
        drained: {type: boolean, description: "service-down: the instance or its member was drained"}
        change: {type: string, description: "service-tags: the added and removed tags, such as `+primary -replica`"}
        change_base64: {type: string}
        lock: {type: string, description: "Lock events: the lock's name"}
        lock_base64: {type: string}
        token: {type: string, description: "Lock events: the fencing token, in decimal"}
        slot: {type: integer, description: "Lock events: the slot"}
        job: {type: string, description: "Job events: the job's name"}
        job_base64: {type: string}
        period: {type: integer, description: "Job events: the period's start, in seconds since 1970"}
        ring: {type: string, description: "ring-changed: the ring's name"}
        before: {type: string, description: "ring-changed: the previous fingerprint"}
        after: {type: string, description: "ring-changed: the new fingerprint"}
        removed: {type: array, items: {type: string}, description: "ring-changed: members that left the ring"}
        added: {type: array, items: {type: string}, description: "ring-changed: members that entered the ring"}
        updated: {type: array, items: {type: string}, description: "ring-changed: members whose weight or zone changed"}
        omitted: {type: integer, description: "ring-changed: changed members beyond the 8 that the three lists name. lock-acquired: earlier holds that were not recorded. kv-changed: changed settings beyond those in `keys`."}
        reason:
          type: string
          enum: [missed-events, down, drained, zero-weight, failed, left, removed, moved, expired, unavailable, revoked, unlocked, restart]
          description: "gap: missed-events if the agent missed user events. service-down: why the instance is unavailable. Lock events: how the hold ended. Leader events, unfenced-leader: restart if a restarted agent repeats the event."
    ExpiredChanges:
      type: object
      required: [gap]
      properties:
        gap:
          type: object
          description: The numbers of the changes that `/v1/watch` can no longer send
          required: [from, to]
          properties:
            from: {type: integer}
            to: {type: integer, nullable: true, description: "Null if the journal was replaced. Less than `from` if nothing is lost, but new changes are delayed until the agent can store them."}
    History:
      type: object
      required: [oldest, newest, next, more, changes]
      properties:
        oldest: {type: integer}
        newest: {type: integer}
        next: {type: integer}
        more: {type: boolean}
        changes: {type: array, items: {$ref: "#/components/schemas/Change"}}
    Story:
      type: object
      required: [member, status, since, sentences, evidence]
      properties:
        member: {type: string}
        member_base64: {type: string}
        status: {type: string, enum: [alive, suspect, leaving, left, failed, none]}
        since: {type: string, format: date-time}
        sentences: {type: array, items: {type: string}}
        evidence: {type: array, items: {$ref: "#/components/schemas/Change"}}
    NumberSection: {type: object, additionalProperties: {type: integer, format: int64}}
    TextSection: {type: object, additionalProperties: {type: string}}
    MixedSection:
      type: object
      description: A value that reads as a decimal number is an integer, and any other value is a string.
      additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}
    Info:
      type: object
      required: [node, version, index, members, rejected, health, warnings]
      properties:
        node: {type: string}
        node_base64: {type: string}
        version: {type: string}
        index: {type: integer}
        members: {type: object, additionalProperties: {type: integer}}
        rejected: {type: object, additionalProperties: {type: integer}}
        health: {type: integer}
        warnings: {type: array, items: {type: string}}
        absent_hosts: {$ref: "#/components/schemas/MixedSection"}
        address: {$ref: "#/components/schemas/TextSection"}
        agent: {$ref: "#/components/schemas/TextSection"}
        api: {$ref: "#/components/schemas/MixedSection"}
        changes: {$ref: "#/components/schemas/NumberSection"}
        data: {$ref: "#/components/schemas/NumberSection"}
        event_handlers: {$ref: "#/components/schemas/TextSection"}
        events: {$ref: "#/components/schemas/NumberSection"}
        hosts: {$ref: "#/components/schemas/MixedSection"}
        journal: {$ref: "#/components/schemas/MixedSection"}
        kv: {$ref: "#/components/schemas/MixedSection"}
        life: {$ref: "#/components/schemas/TextSection"}
        locks: {$ref: "#/components/schemas/NumberSection"}
        loop: {$ref: "#/components/schemas/NumberSection"}
        messages: {$ref: "#/components/schemas/NumberSection"}
        packets: {$ref: "#/components/schemas/NumberSection"}
        probing: {$ref: "#/components/schemas/MixedSection"}
        repair: {$ref: "#/components/schemas/NumberSection"}
        ring_changes: {$ref: "#/components/schemas/NumberSection"}
        ring_fingerprints: {$ref: "#/components/schemas/TextSection"}
        ring_members: {$ref: "#/components/schemas/NumberSection"}
        round_trips: {$ref: "#/components/schemas/NumberSection"}
        runtime: {$ref: "#/components/schemas/MixedSection"}
        serf: {$ref: "#/components/schemas/MixedSection"}
        services: {$ref: "#/components/schemas/NumberSection"}
        store: {$ref: "#/components/schemas/MixedSection"}
        streams: {$ref: "#/components/schemas/NumberSection"}
        tags: {$ref: "#/components/schemas/TextSection"}
        view: {$ref: "#/components/schemas/TextSection"}
