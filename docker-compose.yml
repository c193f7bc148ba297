# Three servers and three or four client agents. `docker compose up` builds the image from the sources if there is none.
# `deploy/cluster up` makes it from a binary of this machine instead, and pulls nothing.
# Valid for docker-compose 1.29 and for docker compose. The HTTP API of the servers is published on loopback.
# The cluster has no ACLs, so its containers restart after a crash, but not when the machine boots.
version: "3.8"

x-server: &server
  image: ${DROVER_IMAGE:-drover:dev}
  pull_policy: never
  restart: on-failure
  init: true
  healthcheck:
    test: ["CMD", "/bin/busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:4646/v1/agent/health?type=server"]
    interval: 5s
    timeout: 5s
    retries: 30

x-client: &client
  image: ${DROVER_IMAGE:-drover:dev}
  pull_policy: never
  restart: on-failure
  init: true
  depends_on: [server1, server2, server3]
  healthcheck:
    test: ["CMD", "/bin/busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:4646/v1/agent/health?type=client"]
    interval: 5s
    timeout: 5s
    retries: 30

# client4 has the machine's Docker engine and runs containers. Its tasks are containers of the
# machine, so it lives in the machine's network, and its volume has the same path here as there. SYS_ADMIN lets it keep
# secrets in memory, which the machine sees too (rshared). Docker Desktop and rootless Docker cannot run it, so it starts
# only with DROVER_DOCKER=1, which `deploy/cluster` sets on other engines.
x-client4: &client4
  image: ${DROVER_IMAGE:-drover:dev}
  pull_policy: never
  restart: on-failure
  init: true
  scale: ${DROVER_DOCKER:-0}
  network_mode: host
  cap_add: [SYS_ADMIN]
  security_opt: ["apparmor:unconfined", "label:disable"]
  environment:
    DATA: ${DROVER_DOCKER_ROOT:-/var/lib/docker}/volumes/${COMPOSE_PROJECT_NAME:-drover}_client4/_data
    HTTP: ${DROVER_HTTP4:-15646}
    INTERFACE: ${DROVER_INTERFACE:-docker0}
    NETWORK: ${COMPOSE_PROJECT_NAME:-drover}_default
    PUBLISHED: ${DROVER_HTTP1:-14646},${DROVER_HTTP2:-24646},${DROVER_HTTP3:-34646}
    RPC1: ${DROVER_RPC1:-14647}
    RPC2: ${DROVER_RPC2:-24647}
  volumes:
    - ./deploy/config:/etc/drover:ro
    - client4:/var/lib/drover
    - type: bind
      source: ${DROVER_DOCKER_ROOT:-/var/lib/docker}/volumes/${COMPOSE_PROJECT_NAME:-drover}_client4/_data
      target: ${DROVER_DOCKER_ROOT:-/var/lib/docker}/volumes/${COMPOSE_PROJECT_NAME:-drover}_client4/_data
      bind:
        propagation: rshared
    - type: bind
      source: ${DROVER_DOCKER_SOCKET:-/var/run/docker.sock}
      target: /var/run/docker.sock

services:
  server1:
    <<: *server
    # Only one service builds the image that all of them use. An argument without a value comes from the environment.
    build:
      context: .
      dockerfile: deploy/docker/source.Dockerfile
      args: [DROVER_PROFILE, DROVER_RUST_IMAGE, DROVER_BUSYBOX_IMAGE, CARGO_BUILD_JOBS]
    hostname: server1
    command: ["agent", "-config", "/etc/drover/server.hcl", "-node", "server1"]
    ports: ["127.0.0.1:${DROVER_HTTP1:-14646}:4646", "127.0.0.1:${DROVER_RPC1:-14647}:4647"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - server1:/var/lib/drover
  server2:
    <<: *server
    hostname: server2
    command: ["agent", "-config", "/etc/drover/server.hcl", "-node", "server2"]
    ports: ["127.0.0.1:${DROVER_HTTP2:-24646}:4646", "127.0.0.1:${DROVER_RPC2:-24647}:4647"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - server2:/var/lib/drover
  server3:
    <<: *server
    hostname: server3
    command: ["agent", "-config", "/etc/drover/server.hcl", "-node", "server3"]
    ports: ["127.0.0.1:${DROVER_HTTP3:-34646}:4646"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - server3:/var/lib/drover
  client1:
    <<: *client
    hostname: client1
    command: ["agent", "-config", "/etc/drover/client.hcl", "-node", "client1"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - client1:/var/lib/drover
  client2:
    <<: *client
    hostname: client2
    command: ["agent", "-config", "/etc/drover/client.hcl", "-node", "client2"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - client2:/var/lib/drover
  client3:
    <<: *client
    hostname: client3
    command: ["agent", "-config", "/etc/drover/client.hcl", "-node", "client3"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - client3:/var/lib/drover
  client4:
    <<: *client4
    entrypoint: ["/bin/sh", "/etc/drover/client4", "agent"]
    # Compose ends what depends on another service first.
    depends_on: [server1, server2, server3, client4-tasks]
    healthcheck:
      test: ["CMD-SHELL", "wget -q -O /dev/null http://127.0.0.1:$$HTTP/v1/agent/health?type=client"]
      interval: 5s
      timeout: 5s
      retries: 30
  client4-tasks:
    <<: *client4
    entrypoint: ["/bin/sh", "/etc/drover/client4", "tasks"]

volumes:
  server1:
  server2:
  server3:
  client1:
  client2:
  client3:
  client4:
    name: ${COMPOSE_PROJECT_NAME:-drover}_client4

networks:
  default:
    name: ${COMPOSE_PROJECT_NAME:-drover}_default
