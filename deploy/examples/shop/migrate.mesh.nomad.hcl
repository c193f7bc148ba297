# The mesh has one set of names for all namespaces. Give each namespace its own prefix.
variable "prefix" { default = "shop" }

job "migrate" {
  type = "batch"

  group "migrate" {
    # A failed migration waits for a person.
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    network { mode = "bridge" }
    service {
      name = "${var.prefix}-migrate"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "${var.prefix}-db"
              local_bind_port  = 5432
            }
          }
        }
      }
    }

    task "psql" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env = { PGHOST = "127.0.0.1", PGDATABASE = "postgres", PGUSER = "${secret.db.user}", PGPASSWORD = "${secret.db.password}" }
      config {
        image = "postgres:17"
        args  = ["psql", "-c", "ALTER TABLE orders ADD COLUMN IF NOT EXISTS placed timestamptz DEFAULT now()"]
      }
    }
  }
}
