job "greeting" {
  type = "batch"

  parameterized {
    meta_required = ["name"]
  }

  task "greet" {
    driver = "raw_exec"

    config {
      command = "/bin/echo"
      args    = ["Hello, ${NOMAD_META_name}"]
    }
  }
}
