# What the cases expect of the agent. Drover and Nomad both read it.
disable_update_check = true

ports {
  http = 18646
  rpc  = 18647
  serf = 18648
}

consul {
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}

client {
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist"     = "raw_exec,java,qemu"
  }
}

plugin "qemu" {}
