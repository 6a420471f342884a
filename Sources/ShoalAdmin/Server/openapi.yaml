openapi: 3.0.3
info:
  title: Shoal agent
  version: 0.7.0
  license: {name: MIT}
  description: >-
    The HTTP API of a Shoal agent. Durations are seconds unless noted. Later releases only add routes, parameters and
    fields, so ignore unknown fields. Unknown parameters are refused. On loopback, GET requests need no token, except
    for stores, locks, durable topics and backups. Tokens and versions need 64-bit integers, which JavaScript's numbers
    are not.
servers: [{url: "http://127.0.0.1:7947"}]
security: [{token: []}]

paths:
  /v1/members:
    get:
      operationId: listMembers
      tags: [Members]
      summary: Lists the known members.
      description: The live ones come first. Pages are sorted by id, and each but the last has a nextPageToken.
      parameters:
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/trusted"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/ifNoneMatch"
        - {name: status, in: query, schema: {type: array, items: {type: string, enum: [alive, suspect, dead, left, failed]}}, description: Only members with one of these statuses.}
        - {name: available, in: query, schema: {type: boolean}, description: "Only the members that should get calls, or only the others."}
        - {name: after, in: query, schema: {type: string}, description: "A known version. With wait, the answer comes when the list has another one."}
      responses:
        "200": {description: OK, headers: {ETag: {$ref: "#/components/headers/ETag"}}, content: {application/json: {schema: {$ref: "#/components/schemas/MemberList"}}}}
        "304": {description: The list still has the known version., headers: {ETag: {$ref: "#/components/headers/ETag"}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}:
    get:
      operationId: explainMember
      tags: [Members]
      summary: Explains a member's status.
      description: The answer has the evidence, and for a live member its health check and its drain.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Explanation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/metadata:
    get:
      operationId: getMetadata
      tags: [Members]
      summary: Returns a member's metadata.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/drain:
    get:
      operationId: getMemberDrain
      tags: [Members]
      summary: Returns the progress of a member's drain.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: drainMember
      tags: [Members]
      summary: Drains a member.
      description: It then gets no calls, and hands its work over.
      parameters:
        - $ref: "#/components/parameters/member"
        - $ref: "#/components/parameters/timeout"
        - $ref: "#/components/parameters/reason"
        - $ref: "#/components/parameters/persist"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/undrain:
    post:
      operationId: undrainMember
      tags: [Members]
      summary: Ends a member's drain.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/evict:
    post:
      operationId: evictMember
      tags: [Members]
      summary: Removes a member permanently.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Eviction"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/pool:
    get:
      operationId: getPool
      tags: [Members]
      summary: "Returns the members that should get calls, and the owners of a key."
      parameters:
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/ifNoneMatch"
        - {name: key, in: query, schema: {type: string}, description: A key whose owners the answer ranks.}
        - {name: after, in: query, schema: {type: string}, description: "A known version. With wait, the answer comes when the pool has another one."}
      responses:
        "200": {description: OK, headers: {ETag: {$ref: "#/components/headers/ETag"}}, content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        "304": {description: The pool still has the known version., headers: {ETag: {$ref: "#/components/headers/ETag"}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/pick:
    get:
      operationId: pickMember
      tags: [Members]
      summary: Chooses an available member.
      description: "The headers Shoal-Member, Shoal-Address, Shoal-Service, Shoal-Doubtful and Shoal-Held repeat the answer for proxies."
      parameters:
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/trusted"
        - {name: pool, in: query, schema: {type: boolean}, description: "Chooses among the members of the pool, also if they are only held."}
        - {name: rule, in: query, schema: {type: string, enum: [weighted, nearest, consistent]}, description: "Default weighted. consistent needs a key, and the others take none."}
        - {name: key, in: query, schema: {type: string}, description: Gets the same member while that is available.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Member"}}}}
        "503": {description: No member is available., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/self:
    get:
      operationId: getSelf
      tags: [Members]
      summary: "Returns the agent's own record, versions and counters."
      description: With a quorum, the answer has the cluster's UID.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Self"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/details:
    get:
      operationId: getDetails
      tags: [Members]
      summary: "Asks up to 100 members for their load, clocks and memory."
      description: The answer also counts their actors.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Details"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/rtt:
    get:
      operationId: measureRoundTrips
      tags: [Members]
      summary: Measures the round trips between zones.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/RoundTrips"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/incident:
    get:
      operationId: getIncident
      tags: [Members]
      summary: "Collects what members have seen, and names the outage and its likely causes."
      description: It looks back for up to a week.
      parameters:
        - {name: since, in: query, schema: {type: number, minimum: 1, maximum: 604800, default: 3600}, description: How far to look back.}
        - {name: until, in: query, schema: {type: number, minimum: 0, maximum: 604800, default: 0}, description: How many seconds ago the examined time ends.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Incident"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/trace:
    post:
      operationId: traceGossip
      tags: [Members]
      summary: "Gossips a test update, and tells when it reached each member."
      parameters:
        - {name: sample, in: query, schema: {type: integer, minimum: 1, maximum: 5000, default: 500}, description: The most members that are asked.}
        - {name: timeout, in: query, schema: {type: number, minimum: 1, maximum: 120, default: 10}, description: How long to wait for the update.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Trace"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/tags:
    post:
      operationId: setTags
      tags: [Members]
      summary: Changes the agent's tags.
      parameters:
        - {name: set, in: query, required: true, schema: {type: array, items: {type: string}}, example: ["zone=a"], description: "KEY=VALUE. An empty value removes the tag."}
        - {name: persist, in: query, schema: {type: boolean}, description: "Whether the changes outlast reloads and restarts. Needs a state file."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Tags"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/reload:
    post:
      operationId: reload
      tags: [Members]
      summary: Reloads the configuration file.
      description: The answer names the changes that were applied, and those that are waiting for a restart.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Reload"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/join:
    post:
      operationId: join
      tags: [Members]
      summary: Adds a seed node.
      description: The agent joins the cluster of the member at that address.
      parameters:
        - {name: seed, in: query, required: true, schema: {type: string}, description: "HOST:PORT."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Join"}}}}
        "409": {description: The two are not one cluster within 10 s., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/log:
    get:
      operationId: getLogTopics
      tags: [Members]
      summary: Returns the debug topics that are on.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/LogTopics"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setLogTopics
      tags: [Members]
      summary: Replaces the debug topics.
      parameters:
        - {name: topic, in: query, schema: {type: array, items: {type: string, enum: [probes, gossip, repair, messages, stores]}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/LogTopics"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/leave:
    post:
      operationId: leave
      tags: [Members]
      summary: "Leaves the cluster gracefully, and stops the agent."
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Leave"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/health:
    get:
      operationId: getHealth
      tags: [Health]
      summary: "Reports the cluster's health, with causes and remedies."
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Health"}}}}
        default: {$ref: "#/components/responses/Error"}
  /live:
    get:
      operationId: getLiveness
      tags: [Health]
      summary: Tells whether the agent's event loop responds.
      security: []
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Probe"}}}}
        "503": {description: It does not., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /ready:
    get:
      operationId: getReadiness
      tags: [Health]
      summary: Tells whether the agent should get traffic.
      security: []
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Probe"}}}}
        "503": {description: It should not., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /safe:
    get:
      operationId: getSafety
      tags: [Health]
      summary: "Tells whether any single member, or the named one, can restart."
      security: []
      parameters:
        - {name: member, in: query, schema: {type: string}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Probe"}}}}
        "503": {description: It cannot., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [Health]
      summary: Returns the metrics in Prometheus' text format.
      responses:
        "200": {description: OK, content: {text/plain: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /:
    get:
      operationId: getPage
      tags: [Health]
      summary: Serves the live status page.
      security: []
      responses:
        "200": {description: OK, content: {text/html: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/access:
    get:
      operationId: getAccess
      tags: [Health]
      summary: Returns the role of the request's token.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Access"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/openapi.yaml:
    get:
      operationId: getDescription
      tags: [Health]
      summary: Returns this description.
      responses:
        "200": {description: OK, content: {application/yaml: {schema: {type: object}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/history:
    get:
      operationId: getHistory
      tags: [Events]
      summary: Returns the events of the last 24 hours.
      description: That includes events from before this agent started.
      parameters:
        - {name: after, in: query, schema: {type: integer, format: int64, minimum: 0}, description: "Only events after this time, in milliseconds since 1970."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/events:
    get:
      operationId: watchEvents
      tags: [Events]
      summary: "Streams all members, and then each event."
      parameters:
        - {name: pageSize, in: query, schema: {type: integer, minimum: 1}, description: Splits the first event into several.}
      responses:
        "200": {description: Each event has this JSON as its data., content: {text/event-stream: {schema: {$ref: "#/components/schemas/Event"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/coordinator:
    get:
      operationId: getCoordinator
      tags: [Coordination]
      summary: "Returns the coordinator (leader), and the agent's own election state."
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Coordinator"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/coordinator/history:
    get:
      operationId: getTerms
      tags: [Coordination]
      summary: Lists the recent terms.
      description: The oldest comes first.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Terms"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/drain:
    get:
      operationId: getDrain
      tags: [Coordination]
      summary: Returns the progress of the agent's drain.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: drain
      tags: [Coordination]
      summary: Drains the agent.
      parameters:
        - $ref: "#/components/parameters/timeout"
        - $ref: "#/components/parameters/reason"
        - $ref: "#/components/parameters/persist"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/undrain:
    post:
      operationId: undrain
      tags: [Coordination]
      summary: Ends the agent's drain.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/abdicate:
    post:
      operationId: stepDown
      tags: [Coordination]
      summary: "Steps down, and returns at the next term, or after 10 s."
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/StepDown"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/elect:
    post:
      operationId: elect
      tags: [Coordination]
      summary: "Forces an election, and returns at the next term."
      description: It returns after 10 s at the latest.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Election"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/messages:
    post:
      operationId: send
      tags: [Messages]
      summary: Sends the body to a member.
      parameters:
        - $ref: "#/components/parameters/member"
        - {name: acknowledged, in: query, schema: {type: boolean}, description: Waits up to 5 s for the member's acknowledgement.}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Sent"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/ping:
    post:
      operationId: ping
      tags: [Messages]
      summary: "Measures a round trip over UDP, and one over the message channel."
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Ping"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/broadcast:
    post:
      operationId: broadcast
      tags: [Messages]
      summary: "Sends the body to all other members, or publishes it."
      description: The answer tells which members have acknowledged it.
      parameters:
        - $ref: "#/components/parameters/order"
        - $ref: "#/components/parameters/causal"
        - $ref: "#/components/parameters/total"
        - {name: topic, in: query, schema: {type: string}}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Broadcast"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/listen:
    post:
      operationId: listen
      tags: [Messages]
      summary: "Streams a line for each message, and an empty line after 5 s without one."
      description: With topics, order must match the publisher's.
      parameters:
        - $ref: "#/components/parameters/order"
        - $ref: "#/components/parameters/causal"
        - $ref: "#/components/parameters/total"
        - {name: topic, in: query, schema: {type: array, items: {type: string}}, description: "Listens to topics instead; at most 16, with the filters."}
        - {name: filter, in: query, schema: {type: array, items: {type: string}}, description: Topics with wildcards.}
        - {name: local, in: query, schema: {type: boolean}, description: Includes the agent's own publications.}
      responses:
        "200": {description: Each line has this JSON., content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/Message"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/placement:
    get:
      operationId: getPlacement
      tags: [Placement]
      summary: "Returns the partition map, with its version as ETag."
      parameters:
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/ifNoneMatch"
        - {name: after, in: query, schema: {type: string}, description: "A known ETag, without quotes. With wait, the answer comes with the next map."}
        - {name: addresses, in: query, schema: {type: boolean}, description: Makes the ETag change with the members' addresses too.}
      responses:
        "200": {description: OK, headers: {ETag: {$ref: "#/components/headers/ETag"}}, content: {application/json: {schema: {$ref: "#/components/schemas/Placement"}}}}
        "304": {description: The map still has the known version., headers: {ETag: {$ref: "#/components/headers/ETag"}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/placement/{key}:
    get:
      operationId: findKey
      tags: [Placement]
      summary: Returns a key's partition and replicas.
      description: The owner comes first.
      parameters:
        - $ref: "#/components/parameters/key"
        - {name: store, in: query, schema: {type: string}, description: "The key's store, if that has a home region."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/KeyPlacement"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/stores:
    get:
      operationId: listStores
      tags: [Stores]
      summary: Lists the stores that have entries.
      description: This reads all entries of the cluster, so it takes as long as a backup.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/StoreList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/stores/{store}/entries:
    get:
      operationId: listEntries
      tags: [Stores]
      summary: "Lists entries, sorted by key."
      description: "Pages are unsorted and faster, and end at about 4 MB."
      parameters:
        - $ref: "#/components/parameters/store"
        - $ref: "#/components/parameters/under"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/pageToken"
        - {name: values, in: query, schema: {type: boolean}, description: Includes the values.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/EntryList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/stores/{store}/entries/{key}:
    get:
      operationId: getEntry
      tags: [Stores]
      summary: "Returns a value, with its version as ETag, and its remaining TTL as Shoal-Time-Left."
      parameters:
        - $ref: "#/components/parameters/store"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/confirmation"
        - $ref: "#/components/parameters/ifNoneMatch"
        - {name: from, in: query, schema: {type: string, enum: [owner, nearest]}, description: Default owner. The nearest replica may be stale.}
      responses:
        "200": {description: OK, headers: {ETag: {$ref: "#/components/headers/ETag"}, Shoal-Time-Left: {schema: {type: number}, description: "The entry's remaining TTL, if it has one."}}, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: The entry still has the known version., headers: {ETag: {$ref: "#/components/headers/ETag"}}}
        "404": {description: There is no such entry., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: setEntry
      tags: [Stores]
      summary: "Writes the body, of up to 1 MiB, as a value."
      parameters:
        - $ref: "#/components/parameters/store"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/confirmation"
        - $ref: "#/components/parameters/ifMatch"
        - $ref: "#/components/parameters/ifNoneMatch"
        - {name: ttl, in: query, schema: {type: number, minimum: 0, exclusiveMinimum: true, maximum: 1000000000, exclusiveMaximum: true}, description: The entry expires after this time.}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "204": {description: The write is acknowledged. The ETag is its version., headers: {ETag: {$ref: "#/components/headers/ETag"}}}
        "412": {description: The condition has failed., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        "507": {description: The owner's memory for stores is full., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: removeEntry
      tags: [Stores]
      summary: "Removes an entry, if it exists."
      parameters:
        - $ref: "#/components/parameters/store"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/confirmation"
        - $ref: "#/components/parameters/ifMatch"
        - $ref: "#/components/parameters/ifNoneMatch"
      responses:
        "204": {description: The entry is gone.}
        "412": {description: The condition has failed., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/stores/{store}/changes:
    get:
      operationId: watchEntries
      tags: [Stores]
      summary: "Streams all entries, and then each change."
      parameters:
        - $ref: "#/components/parameters/store"
        - $ref: "#/components/parameters/under"
      responses:
        "200": {description: Each event has this JSON as its data., content: {text/event-stream: {schema: {$ref: "#/components/schemas/Change"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/backup:
    get:
      operationId: backUp
      tags: [Recovery]
      summary: Streams a backup file.
      description: "If the backup fails on the way, the connection breaks off."
      responses:
        "200": {description: OK, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/restore:
    post:
      operationId: beginRestore
      tags: [Recovery]
      summary: Begins a restore.
      description: Check the whole file first, as shoal restore does.
      parameters:
        - $ref: "#/components/parameters/backup"
        - {name: version, in: query, required: true, schema: {type: integer, format: int64, minimum: 0}, description: From the backup's last block.}
        - {name: epoch, in: query, required: true, schema: {type: integer, format: int64, minimum: 0}, description: From the backup's last block.}
      responses:
        "204": {description: The restore has begun.}
        "409": {description: A store has entries., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/restore/entries:
    post:
      operationId: restoreEntries
      tags: [Recovery]
      summary: "Loads the content of one block of entries, of up to 2 MiB."
      parameters:
        - $ref: "#/components/parameters/backup"
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Restored"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/restore/end:
    post:
      operationId: endRestore
      tags: [Recovery]
      summary: Ends a restore.
      parameters:
        - $ref: "#/components/parameters/backup"
      responses:
        "204": {description: The restore is complete.}
        default: {$ref: "#/components/responses/Error"}
  /v1/recovery:
    get:
      operationId: getRecovery
      tags: [Recovery]
      summary: "Reports what the cluster has lost, or waits for."
      description: That covers voters, partitions, and the files with entries that were set aside.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Recovery"}}}}
        "404": {description: "The agent has no placement, and names an agent with placement. If the quorum is lost, it returns the report instead.", content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/recovery/accept-data-loss:
    post:
      operationId: acceptDataLoss
      tags: [Recovery]
      summary: Goes on without the lost members and their data.
      description: The answer is the report of losses, or 409 if a step fails.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Recovery"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/recovery/acknowledge:
    post:
      operationId: acknowledgeLosses
      tags: [Recovery]
      summary: Ends the report of losses.
      description: The answer is the report of losses, or 409 if a step fails.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Recovery"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/locks:
    get:
      operationId: listLocks
      tags: [Locks]
      summary: Lists the locks that are held.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/LockList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/locks/{name}:
    get:
      operationId: getLock
      tags: [Locks]
      summary: "Tells who holds a lock, and since when."
      parameters:
        - $ref: "#/components/parameters/lock"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Lock"}}}}
        "404": {description: The lock is free., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: takeLock
      tags: [Locks]
      summary: "Takes a lock, or with a token renews it."
      description: The answer has the fencing token and timeLeft.
      parameters:
        - $ref: "#/components/parameters/lock"
        - $ref: "#/components/parameters/wait"
        - {name: lease, in: query, schema: {type: number, minimum: 1, maximum: 86400, default: 10}}
        - {name: token, in: query, schema: {type: integer, format: int64, minimum: 0}, description: The token that came with the lock.}
        - {name: Shoal-Holder, in: header, schema: {type: string}, description: "What operators see of the holder; cut to 200 bytes."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Grant"}}}}
        "409": {description: The holder has lost the lock., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        "423": {description: Another client holds the lock., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: releaseLock
      tags: [Locks]
      summary: Releases a lock.
      parameters:
        - $ref: "#/components/parameters/lock"
        - $ref: "#/components/parameters/token"
      responses:
        "204": {description: The lock is free.}
        "409": {description: The holder had lost the lock., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/limits/{name}/take:
    post:
      operationId: takeLimit
      tags: [Limits]
      summary: Counts one use if a rate limit allows it.
      description: A refusal has retryAfter, and the header Retry-After.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: api}
        - {name: limit, in: query, required: true, schema: {type: integer, format: int64, minimum: 1}, description: The uses in each span.}
        - {name: per, in: query, required: true, schema: {type: number, minimum: 1, maximum: 1000000000}, description: The span.}
        - {name: key, in: query, schema: {type: string}, description: Each key has a limit of its own.}
        - {name: algorithm, in: query, schema: {type: string, enum: [token-bucket, sliding-window]}, description: Default token-bucket.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Decision"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/jobs/{scheduler}/{id}:
    put:
      operationId: scheduleJob
      tags: [Jobs]
      summary: Schedules the body as a job.
      description: "It replaces a job with that id, but a recurring one keeps its due time, so each program can schedule it at its start. A worker that runs the replaced job goes on."
      parameters:
        - $ref: "#/components/parameters/scheduler"
        - $ref: "#/components/parameters/job"
        - {name: after, in: query, schema: {type: number, minimum: 0, maximum: 1000000000, default: 0}, description: The time until it is due.}
        - {name: every, in: query, schema: {type: number, minimum: 1, maximum: 1000000000}, description: Makes it recur.}
      requestBody: {required: true, content: {application/json: {schema: {}}}}
      responses:
        "204": {description: The job is scheduled.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteJob
      tags: [Jobs]
      summary: Deletes a job.
      parameters:
        - $ref: "#/components/parameters/scheduler"
        - $ref: "#/components/parameters/job"
      responses:
        "204": {description: The job is gone.}
        default: {$ref: "#/components/responses/Error"}
  /v1/jobs/{scheduler}/take:
    post:
      operationId: takeJob
      tags: [Jobs]
      summary: Returns a job that is due.
      parameters:
        - $ref: "#/components/parameters/scheduler"
        - $ref: "#/components/parameters/wait"
        - {name: lease, in: query, schema: {type: number, minimum: 1, maximum: 86400, default: 60}, description: "After this time, other workers can take the job."}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        "204": {description: No job became due in time.}
        default: {$ref: "#/components/responses/Error"}
  /v1/jobs/{scheduler}/{id}/renew:
    post:
      operationId: renewJob
      tags: [Jobs]
      summary: "Begins a job's lease anew, and returns the worker's next token."
      description: The new token replaces the old one.
      parameters:
        - $ref: "#/components/parameters/scheduler"
        - $ref: "#/components/parameters/job"
        - $ref: "#/components/parameters/token"
        - {name: lease, in: query, schema: {type: number, minimum: 1, maximum: 86400, default: 60}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/JobToken"}}}}
        "409": {description: The worker no longer has the job., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/jobs/{scheduler}/{id}/done:
    post:
      operationId: finishJob
      tags: [Jobs]
      summary: Marks a job as done.
      parameters:
        - $ref: "#/components/parameters/scheduler"
        - $ref: "#/components/parameters/job"
        - $ref: "#/components/parameters/token"
      responses:
        "204": {description: The job is done.}
        "409": {description: The worker no longer has the job., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics:
    get:
      operationId: listTopics
      tags: [Durable topics]
      summary: Lists the durable topics.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/TopicList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}:
    get:
      operationId: getTopic
      tags: [Durable topics]
      summary: "Returns what a topic holds, and how far its consumers are."
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Topic"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: setRetention
      tags: [Durable topics]
      summary: Replaces a topic's retention.
      description: It limits the publications by number, size and age. Without bytes, the size limit is 16 MiB.
      parameters:
        - $ref: "#/components/parameters/topic"
        - {name: count, in: query, schema: {type: integer, format: int64, minimum: 1}}
        - {name: bytes, in: query, schema: {type: integer, format: int64, minimum: 1, default: 16777216}}
        - {name: age, in: query, schema: {type: number, minimum: 1, maximum: 1000000000}}
      responses:
        "204": {description: The retention applies.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteTopic
      tags: [Durable topics]
      summary: Deletes a topic and its consumers.
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "204": {description: The topic is gone.}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/publications:
    post:
      operationId: publish
      tags: [Durable topics]
      summary: "Appends the body, of up to 512 KiB."
      description: The answer has its offset.
      parameters:
        - $ref: "#/components/parameters/topic"
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Offset"}}}}
        default: {$ref: "#/components/responses/Error"}
    get:
      operationId: readTopic
      tags: [Durable topics]
      summary: Reads publications without a consumer.
      parameters:
        - $ref: "#/components/parameters/topic"
        - {name: from, in: query, schema: {type: integer, format: int64, minimum: 1, default: 1}, description: The first offset.}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Publications"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/consumers/{consumer}/fetch:
    post:
      operationId: fetchBatch
      tags: [Durable topics]
      summary: Returns a consumer's next batch.
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/consumer"
        - $ref: "#/components/parameters/wait"
        - {name: batchSize, in: query, schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: lease, in: query, schema: {type: number, minimum: 1, maximum: 86400}, description: "After this time, other workers can get the batch."}
        - {name: maxInFlight, in: query, schema: {type: integer, minimum: 1, maximum: 1000}, description: The batches that workers may have at once.}
        - {name: deadLetterTopic, in: query, schema: {type: string}, description: Gets the publications that have failed maxAttempts times.}
        - {name: maxAttempts, in: query, schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: retryDelay, in: query, schema: {type: number, minimum: 0, maximum: 60}, description: The first pause after a released batch.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}}
        "204": {description: Nothing was published in time.}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/consumers/{consumer}/ack:
    post:
      operationId: acknowledgeBatch
      tags: [Durable topics]
      summary: Marks a batch as done.
      description: It is safe to repeat, at any agent.
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/consumer"
        - $ref: "#/components/parameters/batch"
      responses:
        "204": {description: The batch is done.}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/consumers/{consumer}/release:
    post:
      operationId: releaseBatch
      tags: [Durable topics]
      summary: Gives a batch back before its lease ends.
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/consumer"
        - $ref: "#/components/parameters/batch"
      responses:
        "204": {description: Other workers can get the batch.}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/consumers/{consumer}/renew:
    post:
      operationId: renewBatch
      tags: [Durable topics]
      summary: Begins a batch's lease anew.
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/consumer"
        - $ref: "#/components/parameters/batch"
        - {name: lease, in: query, schema: {type: number, minimum: 1, maximum: 86400}}
      responses:
        "204": {description: The lease is renewed.}
        "409": {description: The worker no longer has the batch., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/topics/{topic}/consumers/{consumer}:
    delete:
      operationId: deleteConsumer
      tags: [Durable topics]
      summary: Forgets a consumer's position.
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/consumer"
      responses:
        "204": {description: The consumer is gone.}
        default: {$ref: "#/components/responses/Error"}
  /v1/keys:
    get:
      operationId: listKeys
      tags: [Keys]
      summary: Lists the cluster's encryption keys.
      description: The answer has their IDs, and the members that have not acknowledged them.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Keys"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: installKey
      tags: [Keys]
      summary: Makes all members accept the key in the body.
      requestBody: {required: true, content: {text/plain: {schema: {type: string}}, application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Keys"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/keys/{id}/use:
    post:
      operationId: useKey
      tags: [Keys]
      summary: Makes all members encrypt with a key.
      parameters:
        - $ref: "#/components/parameters/keyID"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Keys"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/keys/{id}/remove:
    post:
      operationId: removeKey
      tags: [Keys]
      summary: Makes all members reject a key.
      parameters:
        - $ref: "#/components/parameters/keyID"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Keys"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/identities:
    get:
      operationId: listIdentities
      tags: [Identities]
      summary: Lists the members' certificates.
      description: The answer also says whether identities are required, and which members are not ready.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Identities"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/identities/require:
    post:
      operationId: requireIdentities
      tags: [Identities]
      summary: Makes all members refuse processes without an identity.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Identities"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/identities/accept:
    post:
      operationId: acceptIdentities
      tags: [Identities]
      summary: Makes all members admit processes without an identity again.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Identities"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/bans:
    get:
      operationId: listBans
      tags: [Identities]
      summary: Lists the bans.
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Bans"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: applySignedBan
      tags: [Identities]
      summary: Applies the file from shoal ca ban or shoal ca unban.
      requestBody: {required: true, content: {text/plain: {schema: {type: string}}, application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Bans"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/ban:
    post:
      operationId: ban
      tags: [Identities]
      summary: Bans the name of a member or client.
      parameters:
        - $ref: "#/components/parameters/member"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Bans"}}}}
        default: {$ref: "#/components/responses/Error"}
  /v1/members/{name}/unban:
    post:
      operationId: unban
      tags: [Identities]
      summary: Lifts a ban.
      parameters:
        - $ref: "#/components/parameters/member"
        - {name: onlyNew, in: query, schema: {type: boolean}, description: Keeps the certificates from before the ban refused.}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Bans"}}}}
        default: {$ref: "#/components/responses/Error"}

components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  headers:
    ETag: {schema: {type: string}, description: "The version in quotes, as If-Match and If-None-Match take it."}
  responses:
    Error:
      description: >-
        400 invalid input; 401 no valid token; 403 the token's role, the origin or the Host is not allowed; 404 not found;
        409 refused; 413 the body is too long; 429 too many streams; 501 the agent has no stores; 503 try again; 504
        timed out.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  parameters:
    member: {name: name, in: path, required: true, schema: {type: string}, example: b, description: "Of a member: its name, or at least the first eight digits of its ID."}
    store: {name: store, in: path, required: true, schema: {type: string}, example: settings, description: "1 to 128 bytes without a slash."}
    key: {name: key, in: path, required: true, schema: {type: string}, example: colour, description: "Up to 512 bytes. It may contain slashes; a first, last or doubled one must be written as %2F."}
    lock: {name: name, in: path, required: true, schema: {type: string}, example: report}
    scheduler: {name: scheduler, in: path, required: true, schema: {type: string}, example: mail}
    job: {name: id, in: path, required: true, schema: {type: string}, example: welcome, description: "Of a job: any name but take."}
    topic: {name: topic, in: path, required: true, schema: {type: string}, example: orders, description: "1 to 200 bytes without a slash."}
    consumer: {name: consumer, in: path, required: true, schema: {type: string}, example: billing}
    keyID: {name: id, in: path, required: true, schema: {type: string}, description: An encryption key's ID.}
    wait: {name: wait, in: query, schema: {type: number, minimum: 0, maximum: 60}, description: "The longest wait, up to 60. Default none."}
    pageSize: {name: pageSize, in: query, schema: {type: integer, minimum: 1}, description: Returns one page of at most this size.}
    pageToken: {name: pageToken, in: query, schema: {type: string}, description: "The nextPageToken of the page before, from any agent."}
    under: {name: under, in: query, schema: {type: string}, description: Only keys with this prefix.}
    tag: {name: tag, in: query, schema: {type: array, items: {type: string}}, description: "KEY=VALUE. Only members with all of these tags."}
    trusted: {name: trusted, in: query, schema: {type: boolean}, description: Ignores failures that no other member confirms.}
    confirmation: {name: confirmation, in: query, schema: {type: string, enum: [all, majority, owner]}, description: The replicas that must acknowledge. Default all. A read cannot have owner.}
    ifMatch: {name: If-Match, in: header, schema: {type: string}, description: "A version in quotes, for a compare-and-set."}
    ifNoneMatch: {name: If-None-Match, in: header, schema: {type: string}, description: "A known version in quotes, or * for any."}
    token: {name: token, in: query, required: true, schema: {type: integer, format: int64, minimum: 0}, description: The token that came with the lock or job.}
    batch: {name: token, in: query, required: true, schema: {type: string}, description: The token that came with the batch.}
    backup: {name: id, in: query, required: true, schema: {type: integer, format: int64, minimum: 0}, description: The ID in the backup's first block.}
    timeout: {name: timeout, in: query, schema: {type: number, minimum: 0, maximum: 3600, default: 30}, description: How long it may stay coordinator while fencing tokens are in use.}
    reason: {name: reason, in: query, schema: {type: string}, description: A note for other operators.}
    persist: {name: persist, in: query, schema: {type: boolean}, description: Makes the drain last through restarts.}
    order: {name: order, in: query, schema: {type: string, enum: [fifo, causal, total, latest]}, description: The topic's order. Default fifo.}
    causal: {name: causal, in: query, schema: {type: boolean}, description: "The former spelling of order=causal."}
    total: {name: total, in: query, schema: {type: boolean}, description: "The former spelling of order=total."}
  schemas:
    Error:
      type: object
      description: The body of every answer that is not a success.
      required: [error]
      properties:
        error: {type: string, description: "What went wrong, and what to do."}
        notJoined: {type: boolean, description: True while the agent has not joined its cluster.}
        mayBeApplied: {type: boolean, description: Whether a failed write to a store may have taken effect.}
    Probe:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [ok]}
        partitions: {type: string, enum: [unknown], description: Only from agents before 0.7 that cannot know the state of the partitions.}
    Member:
      type: object
      description: One process of the cluster. Later releases may add values to its lists of names.
      required: [name, id, address, status, responsive, available, incarnation, seniority, role, flags, eligible, tags, metadataVersion, self]
      properties:
        name: {type: string}
        id: {type: string, description: "The process's NodeID, 32 hexadecimal digits. It differs after a restart."}
        address: {type: string, description: "HOST:PORT, at which other members reach it."}
        status: {type: string, description: "alive, suspect, dead or left."}
        leaveReason: {type: string, description: "Why a member has left, such as evicted."}
        responsive: {type: boolean, description: "False while it does not answer the agent, also before it is suspected."}
        available: {type: boolean, description: "Whether it is alive, responsive, healthy and not drained."}
        impairments: {type: array, items: {type: string}, description: "What fails, of service, starting, disk, packetLoss and tcp."}
        drained: {type: boolean, description: "Comes with impairments, and says whether an operator has drained it too."}
        incarnation: {type: integer, format: int64, description: Rises when the member refutes a suspicion or changes its record.}
        seniority: {type: integer, format: int64, description: Its place in the order of joining. The lowest is the oldest.}
        role: {type: string, description: member or observer.}
        quorumRole: {type: string, description: "server or worker, if it has declared one."}
        flags: {type: array, items: {type: string}, description: "Any of notEligible, draining, abdicated and leaving."}
        eligible: {type: boolean, description: Whether it may become the coordinator.}
        tags: {type: object, additionalProperties: {type: string}}
        metadataVersion: {type: integer, format: int64}
        release: {type: string, description: Its release of Shoal.}
        self: {type: boolean, description: Whether this is the agent that answers.}
    Pool:
      type: object
      required: [members, held, doubtful, version, agent]
      properties:
        members: {type: array, items: {$ref: "#/components/schemas/Member"}, description: "The members that should get calls, whatever their status. Sorted by name."}
        held: {type: boolean, description: "Whether too few members are available, so that the pool keeps those that served last."}
        doubtful: {type: boolean, description: Whether the agent sees failures that are not confirmed.}
        owners: {type: array, items: {$ref: "#/components/schemas/Member"}, description: The owner of the key and its successors. Absent without a key.}
        version: {type: string, description: Changes with the pool.}
        agent: {type: string, description: The id of the agent that has answered.}
        unknownFor: {type: number, description: "For an empty pool at an agent that has just started: the seconds for which it may lack members that served last."}
        withdrawn: {type: array, items: {type: string}, description: "With unknownFor: the names of the members that are drained or evicted."}
    RolePool:
      type: object
      required: [role, size, available, held, checked, failing, drained, dead, down]
      properties:
        role: {type: string, description: A value of the tag role.}
        size: {type: integer, description: "The members that live, have died or are held."}
        available: {type: integer}
        held: {type: boolean}
        checked: {type: boolean, description: Whether members have a health check.}
        failing: {type: array, items: {type: string}, description: The undrained members whose check fails or has not passed yet.}
        drained: {type: array, items: {type: string}}
        dead: {type: array, items: {type: string}}
        down: {type: boolean, description: Whether failures have left no member that passes its check.}
        lastGood: {type: string, description: The only member that passes its check while others fail theirs.}
    MemberList:
      type: object
      required: [members, fingerprint, converged, isolated]
      properties:
        members: {type: array, items: {$ref: "#/components/schemas/Member"}, description: "The live members first, each part sorted by name. A page is sorted by id."}
        fingerprint: {type: string, description: A hash of the live members. Agents with the same list have the same one.}
        converged: {type: boolean, description: Whether the peers that the agent last heard from have the same list.}
        isolated: {type: boolean, description: Whether the agent hears no other member.}
        doubtful: {type: boolean, description: True if no other member confirms a failure that the agent sees.}
        panic: {type: boolean, description: "True if too few members are healthy, so that impaired ones are listed as available."}
        panicThreshold: {type: number, description: "The agent's setting, as a share of 0 to 1."}
        version: {type: string, description: Changes with the listed members. Pages have none.}
        nextPageToken: {type: string, description: Absent on the last page.}
    MemberRef:
      type: object
      required: [id]
      properties:
        id: {type: string}
        name: {type: string, description: Absent if the agent has forgotten it.}
    Explanation:
      type: object
      required: [now, records]
      properties:
        now: {type: integer, format: int64, description: "The agent's clock, in milliseconds since 1970, as all times here."}
        records: {type: array, items: {$ref: "#/components/schemas/MemberRecord"}, description: "All processes with this name, the newest first."}
    MemberRecord:
      type: object
      required: [member, statusSince, suspectedHere]
      properties:
        member: {$ref: "#/components/schemas/Member"}
        statusSince: {type: integer, format: int64}
        suspectedAt: {type: integer, format: int64, description: When the agent learned of the latest suspicion.}
        suspicionMilliseconds: {type: integer, format: int64, description: How long that suspicion has lasted.}
        suspectedHere: {type: boolean, description: Whether the agent suspects the member now.}
        decidedHere: {type: boolean, description: Whether the agent has declared the death itself.}
        evidence: {$ref: "#/components/schemas/Evidence"}
        detour: {$ref: "#/components/schemas/Detour"}
        connectsItselfSince: {type: integer, format: int64, description: "Since when the member takes no TCP connection from the agent, and connects to it instead."}
        cut: {type: string, description: The cut between regions that hides the member.}
        check: {$ref: "#/components/schemas/Check"}
        drain: {$ref: "#/components/schemas/DrainNote"}
    Evidence:
      type: object
      required: [accuser, witnesses, paths]
      properties:
        accuser: {$ref: "#/components/schemas/MemberRef"}
        witnesses: {type: array, items: {$ref: "#/components/schemas/MemberRef"}}
        paths: {type: array, items: {type: string}, description: "How the member failed to answer, of direct, indirect, stream, refused, stalled, alone and region."}
    Detour:
      type: object
      description: The way around a broken link.
      required: [since]
      properties:
        helper: {$ref: "#/components/schemas/MemberRef"}
        since: {type: integer, format: int64}
    Check:
      type: object
      description: The results of a member's health check since its start.
      required: [runs, failures]
      properties:
        runs: {type: integer, format: int64}
        failures: {type: integer, format: int64}
        lastFailure: {type: string}
        lastFailureAt: {type: integer, format: int64}
    DrainNote:
      type: object
      required: [persists]
      properties:
        reason: {type: string}
        persists: {type: boolean, description: Whether the drain lasts through restarts.}
    Self:
      type: object
      required: [member, state, cluster, bound, versions, fingerprint, converged, isolated, counters]
      properties:
        member: {$ref: "#/components/schemas/Member"}
        state: {type: string, description: "idle, joining, admitted, leaving or stopped."}
        cluster: {type: string}
        clusterUID: {type: string, description: "The unique ID of a cluster with a quorum, after its first election."}
        bound: {type: string, description: The address on which the agent listens for members.}
        versions: {$ref: "#/components/schemas/Versions"}
        fingerprint: {type: string}
        converged: {type: boolean}
        isolated: {type: boolean}
        counters: {type: object, additionalProperties: {type: integer, format: int64}}
    Versions:
      type: object
      required: [shoal, protocolLowest, protocolHighest]
      properties:
        shoal: {type: string}
        protocolLowest: {type: integer}
        protocolHighest: {type: integer}
    Details:
      type: object
      required: [members]
      properties:
        members: {type: array, items: {$ref: "#/components/schemas/MemberDetails"}}
    MemberDetails:
      type: object
      required: [id, name, started, clockOffset, roundTrip]
      properties:
        id: {type: string}
        name: {type: string}
        started: {type: integer, format: int64, description: Milliseconds since 1970.}
        clockOffset: {type: number, description: "The member's clock minus the agent's, in milliseconds."}
        roundTrip: {type: number, description: Milliseconds.}
        fingerprint: {type: string}
        storeBytes: {type: integer, format: int64}
        storeLimit: {type: integer, format: int64}
        partitions: {type: integer, description: The partitions that it owns.}
        load: {$ref: "#/components/schemas/Load"}
        actors: {type: array, items: {$ref: "#/components/schemas/Actors"}}
    Load:
      type: object
      required: [openCalls]
      properties:
        cpu: {type: number, description: "1 is one busy core."}
        memoryBytes: {type: integer, format: int64}
        openCalls: {type: integer}
    Actors:
      type: object
      description: The actors of one type in a process.
      required: [type, running, busy, slow]
      properties:
        type: {type: string}
        running: {type: integer}
        busy: {type: integer}
        slow: {type: array, items: {$ref: "#/components/schemas/SlowMethod"}}
    SlowMethod:
      type: object
      required: [name, count, longest, age]
      properties:
        name: {type: string}
        count: {type: integer}
        longest: {type: number}
        age: {type: number, description: Seconds since the latest slow call.}
    RoundTrips:
      type: object
      required: [places, omitted, lost]
      properties:
        places: {type: array, items: {$ref: "#/components/schemas/Place"}}
        omitted: {type: integer, description: The number of regions that are left out.}
        lost: {type: array, items: {type: string}, description: The regions that were declared dead.}
    Place:
      type: object
      description: "A zone, or a whole region if there are many zones."
      required: [members, milliseconds]
      properties:
        region: {type: string}
        zone: {type: string}
        members: {type: integer}
        measuredBy: {type: string}
        milliseconds: {type: array, items: {type: number, nullable: true}, description: "The round trip to each of the places; null without an answer."}
    Incident:
      type: object
      description: Times are seconds since start.
      required: [start, seconds, causes, deaths, failovers, names, voters, settings, notReplayed, histories, missing]
      properties:
        start: {type: integer, format: int64, description: Milliseconds since 1970.}
        seconds: {type: number}
        until: {type: number, description: The end of the time that the outage and the causes cover.}
        reporter: {type: string, description: The member that has asked the others.}
        outage: {$ref: "#/components/schemas/Outage"}
        unexplained: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}, description: The times without a coordinator that no cause explains.}
        unreached: {type: array, items: {type: string}, description: "The members that may run, but could not be asked."}
        causes: {type: array, items: {$ref: "#/components/schemas/Cause"}}
        processes: {type: array, items: {$ref: "#/components/schemas/IncidentProcess"}, description: Oldest first.}
        inherited: {type: array, items: {$ref: "#/components/schemas/Observation"}, description: "The agent's history of events, for the time before all other records."}
        deaths: {type: array, items: {type: string}}
        failovers: {type: array, items: {type: string}, description: The coordinators that took over.}
        names: {type: array, items: {type: string}}
        voters: {type: array, items: {type: string}}
        settings: {type: array, items: {type: string}, description: The settings that differ from the default.}
        notReplayed: {type: array, items: {type: string}, description: The parts of the cluster that a replay lacks.}
        histories: {type: array, items: {$ref: "#/components/schemas/Observations"}}
        missing: {type: array, items: {$ref: "#/components/schemas/Absentee"}, description: The members whose observations are missing.}
    Outage:
      type: object
      description: Absent if the agent reaches neither a quorum nor most members.
      required: [withoutCoordinator, withTwoCoordinators, wrongViews, terms, deaths, failovers]
      properties:
        withoutCoordinator: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}}
        withoutTerm: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}, description: "When no member held a term, by the members' own records."}
        withTwoCoordinators: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}}
        wrongViews: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}, description: When most member lists were wrong.}
        terms: {type: array, items: {$ref: "#/components/schemas/OutageSpan"}, description: When a coordinator acted.}
        deaths: {type: array, items: {$ref: "#/components/schemas/OutageEvent"}}
        failovers: {type: array, items: {$ref: "#/components/schemas/OutageEvent"}}
    OutageSpan:
      type: object
      required: [start, end]
      properties:
        start: {type: number}
        end: {type: number}
        name: {type: string, description: The coordinator of a term.}
    OutageEvent:
      type: object
      required: [time, name]
      properties:
        time: {type: number}
        name: {type: string}
    IncidentProcess:
      type: object
      required: [name, id, status, since]
      properties:
        name: {type: string}
        id: {type: string}
        status: {type: string}
        since: {type: number, description: Since when it has its status.}
        zone: {type: string}
        role: {type: string, description: worker or notEligible.}
        pool: {type: string, description: Its tag role.}
    Cause:
      type: object
      required: [kind, members, start, evidence, fault]
      properties:
        kind: {type: string, description: "crash, pause, freeze, partition, loss, leave, restart or unknown."}
        members: {type: array, items: {type: string}}
        start: {type: number}
        end: {type: number}
        evidence: {type: string}
        fault: {type: string, description: "The nearest fault of shoal-bench run that needs no details; lose 0% if there is none."}
        details: {type: array, items: {type: string}, description: "Of inbound, outbound, rejecting, separately, link, udp, tcp, slow, delay, disk, check, pool and mismatch."}
        zone: {type: string, description: The zone that has exactly these members.}
        pool: {type: string, description: The tag role of an empty pool.}
        overlapsOutage: {type: boolean, description: Whether it was in effect while users could notice an outage.}
    Observations:
      type: object
      description: What one member has seen.
      required: [name, id, started, completeFrom, roundTrip, uncertainty, observations]
      properties:
        name: {type: string}
        id: {type: string}
        started: {type: number}
        completeFrom: {type: number}
        coordinator: {type: string, description: The coordinator before the first observation.}
        roundTrip: {type: number}
        uncertainty: {type: number, description: The largest error of its times.}
        hasProbes: {type: boolean, description: True if it records the results of its own probes.}
        observations: {type: array, items: {$ref: "#/components/schemas/Observation"}}
    Observation:
      type: object
      required: [time, kind, roundTrip]
      properties:
        time: {type: number}
        kind: {type: string, description: "suspected, cleared, died, left, replaced, coordinator, isolated, stalled, lostPings, restarted, late, missed, bypassed, heard, silence, withoutUDP, withoutTCP, slowAnswers, diskFailed, checkFailed, starting, rejected or other."}
        name: {type: string, description: The member that it is about.}
        id: {type: string}
        isWorker: {type: boolean, description: True if that member is a worker.}
        paths: {type: integer}
        witnesses: {type: integer}
        seconds: {type: number, description: The length.}
        count: {type: integer, description: "The number of lost pings, slow answers, late timers or probes."}
        endedAfter: {type: number, description: The seconds until a fault was over.}
        differs: {type: string, description: What a rejected peer differs in.}
        isAnswered: {type: boolean, description: True if an answer has ended the failed probes.}
        losses: {type: array, items: {$ref: "#/components/schemas/LostPing"}}
        roundTrip: {type: number}
    LostPing:
      type: object
      required: [name, after]
      properties:
        name: {type: string, description: The target.}
        after: {type: number, description: Seconds since the time of the observation.}
        seconds: {type: number, description: How long a slow answer took.}
    Absentee:
      type: object
      required: [name, reason]
      properties:
        name: {type: string}
        reason: {type: string}
    Trace:
      type: object
      required: [origin, others, members]
      properties:
        origin: {type: string}
        others: {type: integer, description: The number of other live members.}
        members: {type: array, items: {$ref: "#/components/schemas/TracedMember"}, description: In the order in which the update reached them.}
    TracedMember:
      type: object
      required: [id, name]
      properties:
        id: {type: string}
        name: {type: string}
        seconds: {type: number}
        uncertainty: {type: number}
        from: {type: string, description: The member that passed the update on.}
        way: {type: string, description: "tree, gossip, piggyback or anti-entropy."}
        gap: {type: string, description: "Why there is no time, of notReached, noAnswer, left and olderRelease."}
    Drain:
      type: object
      required: [name, draining]
      properties:
        name: {type: string}
        draining: {type: boolean}
        coordinating: {type: boolean, description: "Only in answers of /v1/drain and /v1/undrain, as the next four fields."}
        openTokens: {type: integer, description: The fencing tokens in use that it has issued as coordinator.}
        secondsLeft: {type: number, description: The longest time for which it may still coordinate.}
        reason: {type: string}
        persists: {type: boolean}
        handover: {$ref: "#/components/schemas/Handover"}
    Handover:
      type: object
      description: What a draining member has yet to hand over.
      required: [partitions, vote, pending]
      properties:
        partitions: {type: integer}
        vote: {type: boolean}
        pending: {type: boolean, description: "False when others have taken over, or none can."}
        keepsVote: {type: boolean, description: "True if the member goes on voting, because no other member can take its vote."}
    Eviction:
      type: object
      required: [name, id, status]
      properties:
        name: {type: string}
        id: {type: string}
        status: {type: string, description: The status before the eviction.}
    Tags:
      type: object
      required: [name, tags]
      properties:
        name: {type: string}
        tags: {type: object, additionalProperties: {type: string}}
    Reload:
      type: object
      required: [name, applied, waiting]
      properties:
        name: {type: string}
        applied: {type: array, items: {type: string}, description: The changed settings that hold now.}
        waiting: {type: array, items: {type: string}, description: The changed settings that need a restart.}
    Join:
      type: object
      required: [name, seed]
      properties:
        name: {type: string}
        seed: {$ref: "#/components/schemas/Member"}
    Leave:
      type: object
      required: [name, left]
      properties:
        name: {type: string}
        left: {type: boolean}
    LogTopics:
      type: object
      required: [name, topics]
      properties:
        name: {type: string}
        topics: {type: array, items: {type: string}}
    Access:
      type: object
      required: [role]
      properties:
        role: {type: string, enum: [read, operate, admin]}
    Health:
      type: object
      required: [level, summary, findings]
      properties:
        level: {type: string, description: "well (healthy), degraded or failing."}
        summary: {type: string}
        findings: {type: array, items: {$ref: "#/components/schemas/Finding"}, description: The worst first.}
        pools: {type: array, items: {$ref: "#/components/schemas/RolePool"}, description: One for each value of the tag role. Absent without that tag.}
    Finding:
      type: object
      required: [level, cause, effect, remedy]
      properties:
        level: {type: string}
        cause: {type: string}
        effect: {type: string}
        remedy: {type: string}
    History:
      type: object
      required: [since, events]
      properties:
        since: {type: integer, format: int64, description: "From when on events are known, in milliseconds since 1970."}
        events: {type: array, items: {$ref: "#/components/schemas/Event"}}
    Event:
      type: object
      required: [time, kind]
      properties:
        time: {type: integer, format: int64, description: Milliseconds since 1970.}
        kind: {type: string, description: "members, status, joined, updated, suspected, died, silent, answers, recovered, left, forgotten, admitted, isolated, isolation ended, join failed, coordinator, health, rebalancing or rebalancing ended."}
        member: {$ref: "#/components/schemas/Member"}
        formerAddress: {type: string, description: In the first event after a member has moved.}
        why: {type: string, description: "The evidence or the reason, for people."}
        paths: {type: integer, description: "For a suspicion or a death, the bits of Evidence.Paths."}
        coordinator: {$ref: "#/components/schemas/Term"}
        rebalancing: {$ref: "#/components/schemas/Rebalancing"}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}, description: "In the kind members, as the next two fields."}
        history: {type: array, items: {$ref: "#/components/schemas/Event"}}
        more: {type: boolean, description: True if another event of this kind follows.}
        node: {type: string, description: "The agent's name. In the kind status, as all further fields."}
        cluster: {type: string}
        fingerprint: {type: string}
        converged: {type: boolean}
        isolated: {type: boolean}
        doubtful: {type: boolean}
        health: {$ref: "#/components/schemas/Health"}
        packetsPerSecond: {type: integer, format: int64}
        bytesPerSecond: {type: integer, format: int64}
        seats: {type: array, items: {$ref: "#/components/schemas/Voter"}}
        partitions: {$ref: "#/components/schemas/PartitionCounts"}
        stores: {$ref: "#/components/schemas/StoreMemory"}
        risks: {$ref: "#/components/schemas/RestartRisks"}
    Rebalancing:
      type: object
      required: [partitions, causes]
      properties:
        partitions: {type: integer}
        seconds: {type: number, description: "How long the move took, once it has ended."}
        causes: {type: array, items: {$ref: "#/components/schemas/MemberChange"}}
    MemberChange:
      type: object
      required: [name, change]
      properties:
        name: {type: string}
        change: {type: string, description: "joined, returned, left, died, silent or drained."}
    Voter:
      type: object
      required: [present]
      properties:
        name: {type: string}
        present: {type: boolean}
    PartitionCounts:
      type: object
      required: [count, copies, incomplete, lost]
      properties:
        count: {type: integer}
        copies: {type: integer}
        wantedCopies: {type: integer, description: "The configured replicas. `copies` is lower while too few members have placement."}
        incomplete: {type: integer, description: Under-replicated partitions.}
        lost: {type: integer, description: Partitions that cannot be read or written.}
    StoreMemory:
      type: object
      required: [bytes, limit]
      properties:
        bytes: {type: integer, format: int64}
        limit: {type: integer, format: int64}
    RestartRisks:
      type: object
      required: [members]
      properties:
        all: {type: string, description: Why no member should be restarted now.}
        members: {type: object, additionalProperties: {type: string}, description: "Why single members should not, by name."}
    Term:
      type: object
      description: A coordinator's term.
      required: [epoch, id, name, reason]
      properties:
        epoch: {type: integer, format: int64}
        id: {type: string}
        name: {type: string}
        reason: {type: string, description: "Why it began, such as first, died or abdicated."}
    Coordinator:
      type: object
      required: [coordinator, node, self, state, policy, quorum]
      properties:
        coordinator: {allOf: [{$ref: "#/components/schemas/Term"}], nullable: true}
        node: {type: string, description: The agent's name.}
        self: {type: boolean, description: Whether the agent is the coordinator.}
        state: {type: string, description: "inactive, isolated, noneEligible, noQuorum, following, settling, confirming or coordinating."}
        policy: {type: string}
        quorum: {allOf: [{$ref: "#/components/schemas/Quorum"}], nullable: true}
    Quorum:
      type: object
      required: [seats, majority]
      properties:
        seats: {type: integer, description: The number of voters.}
        majority: {type: integer, description: The votes that a coordinator needs.}
        granted: {type: integer, description: "The votes that the agent has, while it coordinates or tries to."}
        leaseSeconds: {type: number}
        present: {type: array, items: {type: string}}
        missing: {type: array, items: {type: string}}
    Terms:
      type: object
      required: [reigns]
      properties:
        reigns: {type: array, items: {$ref: "#/components/schemas/PastTerm"}, description: The oldest first.}
    PastTerm:
      type: object
      required: [reign, from]
      properties:
        reign: {$ref: "#/components/schemas/Term"}
        from: {type: integer, format: int64, description: Milliseconds since 1970.}
        until: {type: integer, format: int64}
        end: {type: string, description: Why it ended.}
    StepDown:
      type: object
      required: [name]
      properties:
        name: {type: string}
        coordinator: {$ref: "#/components/schemas/Term"}
    Election:
      type: object
      required: [reign]
      properties:
        reign: {$ref: "#/components/schemas/Term"}
    Sent:
      type: object
      required: [receiver, acknowledged, correlation]
      properties:
        receiver: {$ref: "#/components/schemas/MemberRef"}
        acknowledged: {type: boolean}
        correlation: {type: string, description: The ID that logs and spans of this message share.}
    Broadcast:
      type: object
      required: [acknowledged, missing, complete, correlation]
      properties:
        acknowledged: {type: array, items: {$ref: "#/components/schemas/MemberRef"}}
        missing: {type: array, items: {$ref: "#/components/schemas/MissingReceiver"}}
        complete: {type: boolean}
        correlation: {type: string}
    MissingReceiver:
      type: object
      required: [node, code, reason]
      properties:
        node: {$ref: "#/components/schemas/MemberRef"}
        code: {type: string, description: Such as timedOut.}
        reason: {type: string}
    Ping:
      type: object
      required: [member, udp, channel]
      properties:
        member: {$ref: "#/components/schemas/MemberRef"}
        udp: {$ref: "#/components/schemas/PingAnswer"}
        channel: {$ref: "#/components/schemas/PingAnswer"}
    PingAnswer:
      type: object
      properties:
        nanoseconds: {type: integer, format: int64}
        error: {type: string}
    Message:
      type: object
      required: [sender, time, bytes, text, correlation, missed, lost]
      properties:
        sender: {$ref: "#/components/schemas/MemberRef"}
        time: {type: integer, format: int64, description: Milliseconds since 1970.}
        topic: {type: string}
        bytes: {type: integer, description: The length of the whole message.}
        text: {type: string, description: "Its first 64 KiB. If they are not UTF-8, other bytes than printable ASCII are escaped."}
        base64: {type: string, description: "Its first 64 KiB, if they are not UTF-8."}
        correlation: {type: string}
        missed: {type: integer, format: int64, description: The publisher's messages that the agent has missed just before.}
        lost: {type: integer, format: int64, description: "The messages that were dropped just before, because the listener was slow."}
        position: {type: string, description: "EPOCH/NUMBER, in a topic of total order."}
        orderBroken: {type: string, description: The last position before a gap in that order.}
    Placement:
      type: object
      required: [version, members, partitions]
      properties:
        version: {type: string}
        hash: {type: string, description: The name of the hash function for keys.}
        members: {type: array, items: {type: string}, description: NodeIDs. Partitions refer to them by index.}
        nodes: {type: array, items: {$ref: "#/components/schemas/PlacedMember"}, description: In the order of members.}
        partitions: {type: array, items: {$ref: "#/components/schemas/Partition"}}
        homes: {type: array, items: {$ref: "#/components/schemas/Home"}, description: The partitions of stores with a home region.}
    PlacedMember:
      type: object
      properties:
        name: {type: string}
        address: {type: string}
        service: {type: string, description: Its tag service.}
    Partition:
      type: object
      required: [holders]
      properties:
        holders: {type: array, items: {type: integer}, description: "The members with a replica, the owner first."}
        moves: {type: array, items: {$ref: "#/components/schemas/Move"}}
    Move:
      type: object
      required: [target]
      properties:
        target: {type: integer}
        source: {type: integer}
    Home:
      type: object
      required: [region, bound, stores, partitions]
      properties:
        region: {type: string}
        bound: {type: boolean, description: "Whether all replicas are in the region, and not only the owners."}
        stores: {type: array, items: {type: string}}
        partitions: {type: array, items: {$ref: "#/components/schemas/Partition"}}
    KeyPlacement:
      type: object
      required: [key, partition, version, holders]
      properties:
        key: {type: string}
        hash: {type: string}
        partition: {type: integer}
        version: {type: string}
        holders: {type: array, items: {$ref: "#/components/schemas/Replica"}, description: "The live members with a complete replica, the owner first."}
    Replica:
      type: object
      required: [id, name, address]
      properties:
        id: {type: string}
        name: {type: string}
        address: {type: string}
        service: {type: string}
    StoreList:
      type: object
      required: [stores]
      properties:
        stores: {type: array, items: {$ref: "#/components/schemas/StoreSize"}}
    StoreSize:
      type: object
      required: [name, entries, bytes]
      properties:
        name: {type: string}
        entries: {type: integer, format: int64}
        bytes: {type: integer, format: int64, description: "The length of its keys and values, without replicas."}
    EntryList:
      type: object
      required: [entries]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/Entry"}}
        nextPageToken: {type: string, description: Absent on the last page.}
    Entry:
      type: object
      required: [key, version, bytes]
      properties:
        key: {type: string}
        version: {type: integer, format: int64}
        bytes: {type: integer, description: The length of the value.}
        timeLeft: {type: number, description: Its remaining TTL.}
        text: {type: string, description: "With values=true, the value if it is UTF-8."}
        base64: {type: string, description: "With values=true, the value if it is not."}
    Change:
      type: object
      required: [kind]
      properties:
        kind: {type: string, description: "set or removed; complete after the existing entries; stale while an owner does not answer, and then fresh."}
        key: {type: string}
        version: {type: integer, format: int64}
        timeLeft: {type: number}
        text: {type: string, description: "The value, if it is UTF-8."}
        base64: {type: string, description: "The value, if it is not."}
    Restored:
      type: object
      required: [entries]
      properties:
        entries: {type: integer, description: The entries that had not expired.}
    Recovery:
      type: object
      required: [name, waiting, awaited, replaced, awaitedVoters, restarted, setAside, setAsideElsewhere]
      properties:
        name: {type: string}
        waiting: {type: integer, description: The partitions that wait for absent members.}
        awaited: {type: array, items: {type: string}, description: The members for which they wait.}
        replaced: {type: array, items: {type: string}, description: "Further such members that run, but with other store files."}
        awaitedVoters: {type: array, items: {type: string}, description: "The absent voters, while there is no partition map."}
        restarted: {type: array, items: {type: integer}, description: "The partitions that have restarted with a possible loss, until it is acknowledged."}
        setAside: {type: array, items: {type: string}, description: The agent's recovery files.}
        setAsideElsewhere: {type: array, items: {type: string}, description: The other members that have some.}
        rollbackFile: {type: string}
        lostVoters: {type: array, items: {type: string}, description: "The absent voters, if they leave no majority."}
        blankVoters: {type: array, items: {type: string}, description: "The present voters with empty disks or new votes, if the quorum is lost."}
        alone: {type: boolean, description: "True if the agent has restarted, remembers a quorum, and finds no other member."}
        placedAt: {type: string, description: "An agent to ask about partitions, if this one has no placement."}
    Grant:
      type: object
      required: [token, timeLeft]
      properties:
        token: {type: integer, format: int64, description: "The fencing token. It is higher than those of all earlier holders, and stays at a renewal."}
        timeLeft: {type: number, description: How long the holder may work without a renewal.}
        warning: {type: string, description: "With an agent's first lock, if the cluster has no quorum."}
    LockList:
      type: object
      required: [locks]
      properties:
        locks: {type: array, items: {$ref: "#/components/schemas/Lock"}}
    Lock:
      type: object
      description: Locks that were taken or renewed at a member of 0.5 may lack fields.
      required: [name]
      properties:
        name: {type: string}
        token: {type: integer, format: int64}
        since: {type: integer, format: int64, description: "When it was taken, in milliseconds since 1970."}
        member: {type: string, description: The member at which it was taken.}
        holder: {type: string, description: The header Shoal-Holder of the request that took it.}
        timeLeft: {type: number, description: "Time until others can take it, unless it is renewed."}
    Decision:
      type: object
      required: [allowed]
      properties:
        allowed: {type: boolean}
        retryAfter: {type: number}
    Job:
      type: object
      required: [id, job, token]
      properties:
        id: {type: string}
        job: {description: "The job's JSON, as it was submitted."}
        token: {type: integer, format: int64, description: The fencing token of this run.}
    JobToken:
      type: object
      required: [token]
      properties:
        token: {type: integer, format: int64, description: "The token for the next renewal, and for done."}
    TopicList:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {type: string}}
    Topic:
      type: object
      required: [firstOffset, nextOffset, bytes, retention, consumers]
      properties:
        firstOffset: {type: integer, format: int64}
        nextOffset: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        retention: {$ref: "#/components/schemas/Retention"}
        consumers: {type: object, additionalProperties: {type: integer, format: int64}, description: The first offset that each consumer has not acknowledged.}
    Retention:
      type: object
      required: [bytes]
      properties:
        count: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        age: {type: number}
    Offset:
      type: object
      required: [offset]
      properties:
        offset: {type: integer, format: int64}
    Publications:
      type: object
      required: [publications]
      properties:
        publications: {type: array, items: {$ref: "#/components/schemas/Publication"}}
    Publication:
      type: object
      required: [offset, time]
      properties:
        offset: {type: integer, format: int64}
        time: {type: integer, format: int64, description: Milliseconds since 1970.}
        text: {type: string, description: "The body, if it is UTF-8."}
        base64: {type: string, description: "The body, if it is not."}
    Batch:
      type: object
      required: [publications, token, reset]
      properties:
        publications: {type: array, items: {$ref: "#/components/schemas/Publication"}}
        token: {type: string}
        reset: {type: boolean, description: "Whether the consumer has started over, because the topic has lost data and uses offsets again."}
        missed: {$ref: "#/components/schemas/Missed"}
    Missed:
      type: object
      description: The offsets that the retention dropped before the consumer read them.
      required: [first, last]
      properties:
        first: {type: integer, format: int64}
        last: {type: integer, format: int64}
    Keys:
      type: object
      description: The IDs of the cluster's encryption keys.
      required: [accepted, sealing, unconfirmed, dead]
      properties:
        accepted: {type: array, items: {type: string}}
        sealing: {type: string, description: The key that encrypts.}
        unconfirmed: {type: array, items: {type: string}, description: The live members that have not acknowledged these keys.}
        dead: {type: array, items: {type: string}, description: The dead members. Each can return only while one of its keys is accepted.}
    Identities:
      type: object
      required: [required, certificates, unready]
      properties:
        required: {type: boolean}
        certificates: {type: array, items: {$ref: "#/components/schemas/Certificate"}}
        unready: {type: array, items: {$ref: "#/components/schemas/Absentee"}, description: The members that are not ready for required identities.}
    Certificate:
      type: object
      required: [name, ca, validUntil]
      properties:
        name: {type: string}
        ca: {type: string}
        validUntil: {type: string, description: ISO 8601.}
    Bans:
      type: object
      required: [bans, unconfirmed]
      properties:
        bans: {type: array, items: {$ref: "#/components/schemas/Ban"}}
        unconfirmed: {type: array, items: {type: string}, description: The live members that have not acknowledged the change.}
    Ban:
      type: object
      required: [name, since, allowsNewCertificates, signed]
      properties:
        name: {type: string}
        since: {type: string, description: ISO 8601.}
        allowsNewCertificates: {type: boolean}
        signed: {type: boolean, description: Whether a CA has signed it.}
