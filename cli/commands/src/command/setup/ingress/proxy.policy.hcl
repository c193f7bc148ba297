namespace "ingress" {
  variables {
    path "allow" { capabilities = ["read"] }
    path "account" { capabilities = ["read", "write"] }
    path "certs/*" { capabilities = ["read", "write", "destroy"] }
    path "orders/*" { capabilities = ["read", "write", "destroy"] }
    path "reports/*" { capabilities = ["read", "write", "destroy"] }
    # A proxy of release 0.5.0 reads this until it is replaced.
    path "challenge" { capabilities = ["read"] }
  }
}
