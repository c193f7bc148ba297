type = "host"
name = "db"
capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}
