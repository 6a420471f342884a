# Three servers and a worker on one machine, for a first look. Generate a cluster key first:
#   export SHOAL_KEY=$(docker run --rm shoal keygen)
#   docker compose --file packaging/compose.yaml up --detach
#   docker compose --file packaging/compose.yaml exec a /usr/bin/shoal members
x-agent: &agent
  image: shoal:latest
  restart: on-failure
  stop_grace_period: 60s
  environment: &settings
    SHOAL_KEY: ${SHOAL_KEY:?make one with "docker run --rm shoal keygen"}
    SHOAL_SEED: a:7946, b:7946, c:7946
    SHOAL_EXPECTED_SIZE: 3
    SHOAL_STATE: /var/lib/shoal/state
  healthcheck:
    test: [CMD, /usr/bin/shoal, members]

# Each agent uses its host name as its member name.
services:
  a: {<<: *agent, hostname: a, volumes: ["a:/var/lib/shoal"]}
  b: {<<: *agent, hostname: b, volumes: ["b:/var/lib/shoal"]}
  c: {<<: *agent, hostname: c, volumes: ["c:/var/lib/shoal"]}
  # Add more by "up --scale worker=5". Further servers get SHOAL_JOIN_ONLY too, so that they never start a second cluster.
  worker: {<<: *agent, environment: {<<: *settings, SHOAL_ROLE: worker, SHOAL_JOIN_ONLY: "true"}}

volumes: {a: {}, b: {}, c: {}}
