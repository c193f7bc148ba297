variable "host" { default = "shop.example.com" }
variable "title" { default = "Shop" }
# A short name gives no port, so this one is fixed. Give each namespace its own.
variable "db_port" { default = 5432 }

job "shop" {
  group "db" {
    # There is never a second one, and it stays with its data.
    protected = true
    disconnect { replace = false }
    volume "data" {
      type        = "host"
      source      = "db"
      access_mode = "single-node-single-writer"
    }
    network {
      port "sql" { static = var.db_port }
    }

    task "postgres" {
      driver      = "docker"
      kill_signal = "SIGINT"
      env         = { PGUSER = "postgres", PGPORT = var.db_port, POSTGRES_INITDB_ARGS = "--auth-host=scram-sha-256" }
      identity { env = true }
      config {
        image = "postgres:17"
        ports = ["sql"]
        # An empty directory gets a database only if this task can create the variable with its password, and that
        # works once. So a lost disk or a failed copy gives an error, not an empty shop. The image has Perl, but no curl.
        args = ["perl", "-MIO::Socket", "-e", <<-PERL
          unless (-s "$ENV{PGDATA}/PG_VERSION") {
            $body = sprintf '{"Items":{"user":"postgres","password":"%s"}}', $ENV{POSTGRES_PASSWORD} = unpack 'H*', `head -c16 /dev/urandom`;
            $head = "PUT /v1/var/nomad/jobs/shop?cas=0&namespace=$ENV{NOMAD_NAMESPACE} HTTP/1.0\r\nX-Nomad-Token: $ENV{NOMAD_TOKEN}";
            ($api = IO::Socket::UNIX->new('/secrets/api.sock'))->print("$head\r\nContent-Length: ", length $body, "\r\n\r\n$body");
            ($_ = <$api>) =~ / 200 / or die / 409 / ? "The volume is empty, but the shop once had data.\n" : "Cannot store the password: $_";
          }
          exec 'docker-entrypoint.sh', 'postgres';
        PERL
        ]
      }
      volume_mount {
        volume      = "data"
        destination = "/var/lib/postgresql/data"
      }
      service {
        name = "db"
        port = "sql"
        check {
          type     = "script"
          command  = "pg_isready"
          interval = "5s"
          timeout  = "5s"
        }
      }
    }
  }

  group "web" {
    count          = 2
    shutdown_delay = "5s"
    update { auto_revert = true }
    network {
      port "http" { to = 8080 }
    }
    service {
      name = "web"
      port = "http"
      tags = ["https=${var.host}"]
      check {
        type     = "http"
        path     = "/health"
        interval = "5s"
        timeout  = "5s"
      }
    }

    task "web" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env = { TITLE = var.title, PGHOST = "db", PGPORT = var.db_port, PGDATABASE = "postgres", PGUSER = "${secret.db.user}", PGPASSWORD = "${secret.db.password}" }
      # Put your own image here. The sample borrows Perl and psql from this one.
      config {
        image = "postgres:17"
        ports = ["http"]
        args  = ["perl", "-e", file("app.pl")]
      }
    }
  }
}
