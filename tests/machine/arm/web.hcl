# It is healthy once its check reaches it through the bridge.
job "web" {
  constraint {
    attribute = "${attr.cpu.arch}"
    value     = "arm64"
  }

  group "web" {
    update {
      min_healthy_time = "1s"
    }

    network {
      mode = "bridge"
      port "http" {
        to = 8080
      }
    }

    service {
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/index.html"
        interval = "2s"
        timeout  = "10s"
      }
    }

    task "web" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo hello >/local/index.html; exec httpd -f -p 8080 -h /local"]
      }
      resources {
        cpu    = 100
        memory = 32
      }
    }
  }
}
