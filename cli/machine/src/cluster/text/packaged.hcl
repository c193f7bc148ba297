# One agent that is server and client: a cluster of one machine.
data_dir  = "/var/lib/drover"
bind_addr = "127.0.0.1"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true
}
