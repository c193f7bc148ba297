variable "face" {
  type    = string
  default = "a"
}
job "faces" {
  update { min_healthy_time = "50ms" }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["900"]
      }
      resources {
        cpu    = 20
        memory = 20
      }
      env { FACE = var.face }
    }
  }
}
