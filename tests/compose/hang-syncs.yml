# Laid over docker-compose.yml by tests/compose/hang-syncs: syncs of the servers wait while /tmp/hang-syncs exists.
version: "3.8"

x-hang: &hang
  environment:
    LD_PRELOAD: /chaos/host.so
  volumes:
    - ${DROVER_CHAOS_DIR}:/chaos:ro

services:
  server1: *hang
  server2: *hang
  server3: *hang
