# "drover cluster init" or "drover cluster join" has written this file, and neither changes it again.
# Edit it, or add files beside it. Then run "drover config validate" on this directory, and restart the agent.

name       = @name@
region     = @region@
datacenter = @datacenter@
data_dir   = @data_dir@

# The address at which the other machines reach this one.
bind_addr = @address@
# When the machine loses one of these addresses, the agent takes the new one of that device.
follow_addresses = @follow_addresses@
addresses {
  http = @http_addresses@
}
ports {
  http = @http_port@
  rpc  = @rpc_port@
  serf = @serf_port@
}

# The cluster issues and renews this machine's certificate. The keys are in the folder "cluster" of data_dir.
tls {
  managed          = true
  additional_names = @additional_names@ # Further names and addresses under which users reach a server.
}

acl { enabled = true }

# The log is in the folder "audit" of data_dir, with one file a day, or more on a busy day. It stays below 1 GB.
audit {
  enabled = true
  sink "file" {
    rotate_bytes     = 30000000
    rotate_max_files = 30
  }
  filter "probes" { endpoints = ["/v1/agent/health", "/v1/metrics"] }
}

# Only the metrics that name a job need a token.
telemetry {
  prometheus_metrics         = true
  publish_node_metrics       = true
  publish_allocation_metrics = true
}

discovery {
  dns_port    = @dns_port@ # DNS for services, on a node's loopback and its tasks' bridge; 0 turns it off.
  find_consul = false # A Consul on this machine is used only if a "consul" block names it.
  short_names = true # A task finds the service "db" of its namespace under the name "db".
}
