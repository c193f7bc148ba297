# What deploy/chaos adds to docker-compose.yml: each server runs behind a relay, which the image has as /bin/chaos.
version: "3.8"

x-relayed: &relayed
  entrypoint: ["/bin/sh", "-c", "chaos --relay & exec drover \"$$@\" -config /etc/drover/behind-relay.hcl", "-"]

services:
  server1: *relayed
  server2: *relayed
  server3: *relayed
