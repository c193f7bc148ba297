# Each `drover job dispatch -meta name=NAME import` is one run. Two work at a time, and the others wait in order.
job "import" {
  type = "batch"
  parameterized {
    meta_required = ["name"]
    max_running   = 2
  }

  group "import" {
    network { mode = "bridge" }

    task "import" {
      driver = "docker"
      user   = "nobody"
      # Put your own image here. The sample takes a minute, and then gives the workers an item.
      config {
        image   = "redis:8-alpine"
        command = "sh"
        args    = ["-ec", "sleep 60; redis-cli -e -h queue rpush items \"$NOMAD_META_name\""]
      }
      resources { memory = 32 }
    }
  }
}
