# One of everything around a container, as people combine it.
job "shop" {
  update {
    canary           = 1
    min_healthy_time = "500ms"
    healthy_deadline = "50s"
  }

  group "web" {
    count = 2

    network {
      mode = "bridge"
      port "http" {
        to = 8080
      }
    }

    volume "goods" {
      type      = "host"
      source    = "goods"
      read_only = true
    }

    service {
      name = "shop"
      port = "http"
      tags = ["traefik.enable=true", "traefik.http.routers.shop.rule=PathPrefix(`/`)"]

      check {
        type     = "http"
        path     = "/version"
        interval = "1s"
        timeout  = "5s"
      }
    }

    task "server" {
      driver = "docker"
      # The server does not end when it is asked to.
      kill_timeout = "500ms"

      config {
        image   = "IMAGE"
        command = "sh"
        args    = ["-c", "cp /goods/apples /alloc/data/; exec httpd -f -p 8080 -h /local"]
      }

      artifact {
        source      = "ARTIFACTS/pictures.tar.gz"
        destination = "local/pictures"
      }

      volume_mount {
        volume      = "goods"
        destination = "/goods"
      }

      template {
        destination = "local/version"
        data        = "VERSION at {{ env \"NOMAD_ADDR_http\" }}"
      }

      template {
        destination = "local/greeting"
        change_mode = "noop"
        data        = "{{ with nomadVar \"nomad/jobs/shop\" }}{{ .greeting }}{{ end }}"
      }

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
