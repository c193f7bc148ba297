# One agent that is server and client, to try Drover on this machine. It has neither TLS nor access control.
# For a real cluster, do not start it, and run "sudo drover cluster init" instead.
data_dir  = "/var/lib/drover"
bind_addr = "127.0.0.1"

# Each user who may call this agent can run tasks on the machine. Add your name to use "drover" without sudo.
trusted_users = ["root"]

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true
}
