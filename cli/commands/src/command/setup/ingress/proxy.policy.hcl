namespace "ingress" {
  variables {
    path "allow" { capabilities = ["read"] }
    path "challenge" { capabilities = ["read"] }
    path "certs/*" { capabilities = ["read"] }
  }
}
