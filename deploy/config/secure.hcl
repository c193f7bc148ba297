# What docker-compose.secure.yml adds to every agent. HTTPS asks for no certificate, so that a browser needs only a token.
tls {
  http                   = true
  rpc                    = true
  verify_server_hostname = true

  ca_file   = "/etc/drover-tls/ca.pem"
  cert_file = "/etc/drover-tls/cert.pem"
  key_file  = "/etc/drover-tls/key.pem"
}

acl {
  enabled = true
}

server {
  client_introduction {
    enforcement = "strict"
  }
}

audit {
  enabled = true

  sink "file" {
    rotate_bytes     = 50000000
    rotate_max_files = 3
  }

  filter "probes" {
    endpoints = ["/v1/agent/health", "/v1/metrics"]
  }
}
