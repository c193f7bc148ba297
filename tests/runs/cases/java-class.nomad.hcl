# A Java program gets its options, arguments and environment, and its exit code is the task's.
job "java-class" {
  type = "batch"

  group "g" {
    restart {
      attempts = 0
    }

    reschedule {
      attempts = 0
    }

    task "t" {
      driver = "java"

      config {
        class       = "local/Hello.java"
        jvm_options = ["-Xmx64m", "-Dgreeting=hello"]
        args        = ["one two", "${NOMAD_GROUP_NAME}"]
      }

      template {
        destination = "local/Hello.java"
        data        = <<-END
          public class Hello {
            public static void main(String[] args) {
              System.out.println(System.getProperty("greeting") + " " + String.join("|", args));
              System.out.println(System.getenv("NOMAD_TASK_DIR"));
              System.exit(3);
            }
          }
        END
      }
    }
  }
}
