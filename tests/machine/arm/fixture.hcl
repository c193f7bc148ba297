# The server of a fixture, whose old contents must not be collected.
name      = "server0"
bind_addr = "127.0.0.1"

discovery {
  find_consul = false
}

server {
  enabled          = true
  bootstrap_expect = 1
  heartbeat_grace  = "2m"
  job_gc_threshold = "876000h"
}
