# Two regions, east and west, with one server and one client agent each. docs/start/compose.md shows how to use them.
# Valid for docker-compose 1.29 and for docker compose. The HTTP API of the servers is published on loopback.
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
  healthcheck:
    test: ["CMD", "/bin/busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:4646/v1/agent/health?type=client"]
    interval: 5s
    timeout: 5s
    retries: 30

services:
  server-east:
    <<: *server
    # Only one service builds the image that all of them use. An argument without a value comes from the environment.
    build:
      context: .
      dockerfile: deploy/docker/source.Dockerfile
      args: [DROVER_PROFILE, DROVER_RUST_IMAGE, DROVER_BUSYBOX_IMAGE, CARGO_BUILD_JOBS]
    hostname: server-east
    command: ["agent", "-config", "/etc/drover/region-server.hcl", "-region", "east", "-node", "server-east"]
    ports: ["127.0.0.1:${DROVER_HTTP1:-14646}:4646"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - server-east:/var/lib/drover
  client-east:
    <<: *client
    hostname: client-east
    command: ["agent", "-config", "/etc/drover/region-client.hcl", "-region", "east", "-node", "client-east", "-servers", "server-east"]
    depends_on: [server-east]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - client-east:/var/lib/drover
  server-west:
    <<: *server
    hostname: server-west
    command: ["agent", "-config", "/etc/drover/region-server.hcl", "-region", "west", "-node", "server-west"]
    ports: ["127.0.0.1:${DROVER_HTTP2:-24646}:4646"]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - server-west:/var/lib/drover
  client-west:
    <<: *client
    hostname: client-west
    command: ["agent", "-config", "/etc/drover/region-client.hcl", "-region", "west", "-node", "client-west", "-servers", "server-west"]
    depends_on: [server-west]
    volumes:
      - ./deploy/config:/etc/drover:ro
      - client-west:/var/lib/drover

volumes:
  server-east:
  client-east:
  server-west:
  client-west:
