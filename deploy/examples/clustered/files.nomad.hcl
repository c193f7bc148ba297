job "files" {
  group "files" {
    # There is never a second one, and it stays with its data.
    protected = true
    disconnect { replace = false }
    volume "data" { create = true }
    # An update stops the only instance first, so a broken version must not stay.
    update { auto_revert = true }

    network {
      mode = "bridge"
      port "http" { static = 8000 }
    }
    service {
      name = "files"
      port = "http"
      check {
        type     = "http"
        path     = "/cgi-bin/files?health"
        interval = "10s"
        timeout  = "5s"
      }
    }

    task "files" {
      driver = "docker"
      user   = "nobody"
      # Put your own image here. The sample is BusyBox's web server with one script.
      config {
        image   = "busybox:1"
        command = "httpd"
        args    = ["-f", "-p", "8000", "-h", "/local"]
      }
      template {
        data        = file("files.sh")
        destination = "local/cgi-bin/files"
        perms       = "755"
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
      # As a container's first process, this server ignores the other signals.
      kill_signal = "SIGKILL"
      resources { memory = 64 }
    }
  }
}
