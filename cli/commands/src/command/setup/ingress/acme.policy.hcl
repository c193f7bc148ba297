namespace "ingress" {
  variables {
    path "allow" { capabilities = ["read"] }
    path "account" { capabilities = ["read", "write"] }
    path "challenge" { capabilities = ["read", "write", "destroy"] }
    path "certs/*" { capabilities = ["list", "read", "write", "destroy"] }
    path "orders/*" { capabilities = ["list", "read", "write", "destroy"] }
  }
}
