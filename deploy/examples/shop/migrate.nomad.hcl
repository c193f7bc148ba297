variable "db_port" { default = 5432 }

job "migrate" {
  type = "batch"

  group "migrate" {
    # A failed migration waits for a person.
    restart { attempts = 0 }
    reschedule { attempts = 0 }

    task "psql" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env = { PGHOST = "db", PGPORT = var.db_port, PGDATABASE = "postgres", PGUSER = "${secret.db.user}", PGPASSWORD = "${secret.db.password}" }
      config {
        image = "postgres:17"
        args  = ["psql", "-c", "ALTER TABLE orders ADD COLUMN IF NOT EXISTS placed timestamptz DEFAULT now()"]
      }
    }
  }
}
