# Adds TLS, ACLs, introduction tokens and the audit log to docker-compose.yml. `deploy/compose-secure` creates the
# certificates and starts it. Each container gets only the key of its role.
version: "3.8"

x-agent: &agent
  environment:
    NOMAD_ADDR: https://127.0.0.1:4646
    NOMAD_CACERT: /etc/drover-tls/ca.pem
  healthcheck:
    test: ["CMD-SHELL", "drover operator api -X GET /v1/agent/health </dev/null | grep -q '\"ok\":true'"]

x-server: &server
  <<: *agent
  command: ["agent", "-config", "/etc/drover/server.hcl", "-config", "/etc/drover/secure.hcl"]
  volumes: ["${DROVER_SECRETS:-./deploy/secrets}/server:/etc/drover-tls:ro"]

x-client: &client
  <<: *agent
  command: ["agent", "-config", "/etc/drover/client.hcl", "-config", "/etc/drover/secure.hcl"]
  volumes: ["${DROVER_SECRETS:-./deploy/secrets}/client:/etc/drover-tls:ro"]

services:
  server1: *server
  server2: *server
  server3: *server
  client1: *client
  client2: *client
  client3: *client
  client4:
    <<: *client
    command: ["-config", "/etc/drover/secure.hcl"]
    environment:
      NOMAD_ADDR: https://127.0.0.1:${DROVER_HTTP4:-15646}
      NOMAD_CACERT: /etc/drover-tls/ca.pem
