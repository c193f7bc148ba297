
client {
  enabled   = true
  node_pool = @node_pool@
  servers   = @servers@

  # A task's port is open only on this address, unless the port says host_network = "public".
  network_interface = @task_address@
  host_network "public" { cidr = @public_range@ }

  # This stays free for the system and the agent.
  reserved {
    cpu    = @reserved_mhz@ # MHz
    memory = @reserved_mb@ # MB

    reserved_ports = @agent_ports@
  }
}

# This offers the driver "podman" if the machine has Podman.
plugin "nomad-driver-podman" {}
