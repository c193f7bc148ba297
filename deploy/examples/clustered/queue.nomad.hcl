job "queue" {
  group "queue" {
    # There is never a second one, and it stays with its data.
    protected = true
    disconnect { replace = false }
    volume "data" { create = true }
    update { auto_revert = true }

    network {
      mode = "bridge"
      port "redis" { static = 6379 }
    }
    service {
      name = "queue"
      port = "redis"
      # A TCP check would also pass for a server that hangs.
      check {
        type     = "script"
        task     = "redis"
        command  = "redis-cli"
        args     = ["-e", "ping"]
        interval = "10s"
        timeout  = "5s"
      }
    }

    task "redis" {
      driver = "docker"
      user   = "nobody"
      # An item is on the disk before Redis acknowledges it.
      config {
        image   = "redis:8-alpine"
        command = "redis-server"
        args    = ["--dir", "/data", "--appendonly", "yes", "--appendfsync", "always", "--protected-mode", "no"]
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
      resources { memory = 128 }
    }
  }
}
