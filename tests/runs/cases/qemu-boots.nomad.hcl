# A virtual machine boots from an image in its task's directory, and is stopped. Its boot sector writes "ok" to a port.
# then: until t/local/said ok
# then: cat t/local/said
# then: stop
# ignore: *.stdout
# ignore: *.stderr
job "qemu-boots" {
  group "g" {
    task "image" {
      driver = "raw_exec"

      lifecycle {
        hook = "prestart"
      }

      config {
        command = "sh"
        args = ["-c", <<-END
          mkdir -p ../t/local && cd ../t/local
          printf '\260o\346\351\260k\346\351\364\353\375' > disk.img
          truncate -s 510 disk.img
          printf '\125\252' >> disk.img
        END
        ]
      }
    }

    task "t" {
      driver = "qemu"

      config {
        image_path = "local/disk.img"
        args       = ["-debugcon", "file:local/said", "-nic", "none"]
      }
    }
  }
}
