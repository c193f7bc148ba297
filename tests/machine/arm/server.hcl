# The server outside of the ARM machine. An emulated node may be silent for long.
advertise {
  http = "10.0.2.2"
  rpc  = "10.0.2.2"
  serf = "10.0.2.2"
}

discovery {
  find_consul = false
}

server {
  enabled          = true
  bootstrap_expect = 1
  heartbeat_grace  = "2m"
}
