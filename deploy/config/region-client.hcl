# A client agent that runs plain processes. Its region and its server come from the command line.
data_dir  = "/var/lib/drover"
bind_addr = "0.0.0.0"

trusted_hosts = ["localhost"]

client {
  enabled = true
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

# The cluster has no Consul.
discovery {
  find_consul = false
}
