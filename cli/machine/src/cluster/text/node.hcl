
client {
  enabled   = true
  node_pool = @node_pool@
  servers   = @servers@

  # A task's port is published only on this address, unless the port says host_network = "public".
  network_interface                  = @task_address@
  bind_wildcard_default_host_network = false
  host_network "public" { cidr = @public_range@ }

  # This stays free for the system and the agent.
  reserved {
    cpu    = @reserved_mhz@ # MHz
    memory = @reserved_mb@ # MB

    reserved_ports = @agent_ports@
  }

  # A job chooses QEMU's arguments, and reaches the whole machine with them.
  options { "driver.denylist" = "qemu" }
}

# What is turned off below would give jobs root on this machine, and on a server the whole cluster.
plugin "raw_exec" {
  config { enabled = false }
}

plugin "docker" {
  config {
    allow_privileged = false
    volumes { enabled = false }
  }
}

plugin "nomad-driver-podman" {
  config {
    allow_privileged = false
    volumes { enabled = false }
    allow_caps = [
      "audit_write", "chown", "dac_override", "fowner", "fsetid", "kill", "mknod",
      "net_bind_service", "setfcap", "setgid", "setpcap", "setuid", "sys_chroot",
    ]
  }
}
