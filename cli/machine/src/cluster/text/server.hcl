
server {
  enabled = true

  # The agent learns the present servers by itself, and remembers them.
  server_join { retry_join = @servers@ }

  # Only machines that have joined become nodes.
  client_introduction { enforcement = "strict" }

  # The leader writes the backups to its own disk. Copy them elsewhere, and keep the key apart from them.
  snapshot_key_file = @backup_key_file@
  snapshot_schedule {
    interval = "1h"
    retain   = 24
    path     = @backup_dir@
  }
}
