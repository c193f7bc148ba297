# A worker ends after this many items, as many do to give leaked memory back.
variable "max_items" { default = 1000 }

job "worker" {
  group "worker" {
    count = 2
    # With this, `operator rebalance` parts two workers that an outage has put on one machine.
    spread { attribute = "${node.unique.id}" }
    update { auto_revert = true }
    # After the status 0, the task starts again at once, and that counts as no crash.
    restart { clean_exit_is_normal = true }
    network { mode = "bridge" }

    task "worker" {
      driver = "docker"
      user   = "nobody"
      env { MAX_ITEMS = var.max_items }
      # Put your own image here. The sample borrows a shell, wget and redis-cli from this one.
      config {
        image   = "redis:8-alpine"
        command = "sh"
        args    = ["-c", file("worker.sh")]
      }
      # This is the time that a worker has to finish its item.
      kill_timeout = "30s"
      resources { memory = 64 }
    }
  }
}
