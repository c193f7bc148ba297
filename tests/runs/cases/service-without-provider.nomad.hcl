# A service that names no provider is in the catalogue without any Consul. Nomad places no such job: the outcome was
# recorded with the provider "nomad".
# then: http /v1/service/without-provider
job "service-without-provider" {
  group "g" {
    network {
      port "http" {}
    }

    service {
      name = "without-provider"
      port = "http"
      tags = ["web"]
    }

    task "t" {
      driver = "raw_exec"

      config {
        command = "sleep"
        args    = ["600"]
      }
    }
  }
}
