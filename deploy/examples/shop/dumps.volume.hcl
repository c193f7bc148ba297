type = "host"
name = "dumps"
capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}
