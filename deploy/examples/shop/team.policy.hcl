# The developers deploy and debug in production. They cannot remove its volumes or its password.
namespace "default" {
  policy       = "read"
  capabilities = ["submit-job", "scale-job", "read-logs", "alloc-exec", "alloc-lifecycle", "host-volume-create"]
}

namespace "staging" {
  policy = "write"
  variables {
    path "*" { capabilities = ["read", "list", "write", "destroy"] }
  }
}

node { policy = "read" }
