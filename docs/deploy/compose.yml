# Three nodes on one machine, for development and tests: docs/reference/deployment.md says how to start them.

name: vlot

x-options: &options
  VLOT_REQUIREPASS: ${VLOT_REQUIREPASS:?set it to the password for clients}
  # The nodes need one of these. The token, from `vlot token`, also encrypts their links.
  VLOT_CLUSTER_TOKEN: ${VLOT_CLUSTER_TOKEN:-}
  VLOT_CLUSTER_PASSWORD: ${VLOT_CLUSTER_PASSWORD:-}
  VLOT_JOIN: vlot-1:6379,vlot-2:6379,vlot-3:6379
  VLOT_BOOTSTRAP_EXPECT: "3"
  VLOT_FOLLOWER_MODE: standalone
  VLOT_CLUSTER_ENABLED: "no"
  VLOT_AUTO_STANDALONE: "yes"
  # Half of mem_limit.
  VLOT_MAXMEMORY: 512mb

x-node: &node
  # Built from the Containerfile. An image of that name in a public registry is not this one.
  image: vlot
  pull_policy: never
  # Interpolation cannot require one of two variables in all versions of Compose.
  entrypoint:
    - sh
    - -c
    - |
      if [ -z "$$VLOT_CLUSTER_TOKEN$$VLOT_CLUSTER_TOKEN_FILE$$VLOT_CLUSTER_PASSWORD" ]; then
        echo "vlot: the nodes have no secret for their links. Set VLOT_CLUSTER_TOKEN to the output of: vlot token" >&2
        exit 2
      fi
      exec vlot "$$@"
    - vlot
  restart: unless-stopped
  # A leader needs time to transfer leadership and to drain its clients.
  stop_grace_period: 60s
  mem_limit: 1g
  ulimits:
    nofile: 65535
    # Lets a large node lock its code in memory.
    memlock: 268435456
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, vlot, wait, "127.0.0.1:6379", --timeout, "3"]
    interval: 10s
    timeout: 10s
    start_period: 60s

services:
  vlot-1:
    <<: *node
    environment:
      <<: *options
      VLOT_ADDR: vlot-1:6379
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:9121:9121"]
    volumes: ["data-1:/data"]

  vlot-2:
    <<: *node
    environment:
      <<: *options
      VLOT_ADDR: vlot-2:6379
    ports: ["127.0.0.1:6380:6379", "127.0.0.1:9122:9121"]
    volumes: ["data-2:/data"]

  vlot-3:
    <<: *node
    environment:
      <<: *options
      VLOT_ADDR: vlot-3:6379
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:9123:9121"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:
