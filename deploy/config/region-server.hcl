# The only server of a region. Its region and its name come from the command line.
data_dir  = "/var/lib/drover"
bind_addr = "0.0.0.0"

# A web page could point a name of its own at the published port. With this key, only these and the agent's own are served.
trusted_hosts = ["localhost"]

server {
  enabled          = true
  bootstrap_expect = 1

  # Joining a server of another region federates the two.
  server_join {
    retry_join = ["server-east", "server-west"]
  }
}

# The cluster has no Consul.
discovery {
  find_consul = false
}
