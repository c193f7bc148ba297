# deploy/chaos puts a relay on the usual port, which makes links slow or cuts them.
addresses {
  rpc = "127.0.0.1"
}

ports {
  rpc = 4657
}

advertise {
  rpc = "{{ GetDefaultInterfaces | attr \"address\" }}:4647"
}

# All callers come from the relay's address.
limits {
  rpc_max_conns_per_client = 0
}
