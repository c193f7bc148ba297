//! `job init`: create an example job file.

mod job_template;

use crate::args::General;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion};
use crate::flags;

const EXAMPLE: &str = r#"# A job runs groups of tasks; each group is placed on one node as a whole.
job "example" {
  # service runs until it is stopped, batch until it is done, system once on every node.
  type = "service"

  group "greeter" {
    # The number of instances of this group.
    count = 1

    # Update one instance at a time. Each must be healthy for min_healthy_time before the next.
    update {
      max_parallel     = 1
      min_healthy_time = "2s"
    }

    task "greet" {
      # A container. Without Docker, write "raw_exec" for a plain process of the node, and delete the line with the image.
      driver = "docker"

      config {
        # The first process of a container ignores signals that it does not handle, so this one traps them.
        image   = "@image@"
        command = "/bin/sh"
        args    = ["-c", "trap exit INT TERM; while true; do echo \"$GREETING from $NOMAD_ALLOC_NAME\"; sleep 5 & wait; done"]
      }

      env {
        GREETING = "Hello"
      }

      # CPU in MHz and memory in MiB.
      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
"#;

flags! {
    #[derive(Debug)]
    struct JobInit {
        general: General,
        /// Write a file without comments
        short: bool,
        /// Write a service mesh example (not supported)
        connect: bool,
        /// Name of a template stored in a variable
        template: Option<String> = value("name"),
        /// List the templates stored in variables
        list_templates: bool,
        /// File to write; example.nomad.hcl unless given.
        filename: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("init", "Create an example job file", run)
        .usage("[options] [<filename>]")
        .example("-short web.nomad.hcl")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <filename>"))
        .alias("init")
        .completes(Completion::Nothing)
}

async fn run(args: &JobInit, console: Console) -> Result<u8, Failure> {
    if args.connect {
        return Err(Failure::new(
            "job init -connect is not supported: the guide to the service mesh has an example",
        ));
    }
    if args.list_templates {
        return job_template::list(&args.general, console).await;
    }
    let template = match args.template.as_deref().filter(|name| !name.is_empty()) {
        Some(name) => Some(job_template::text(&args.general, name).await?),
        None => None,
    };
    let name = args.filename.as_deref().filter(|name| !name.is_empty()).unwrap_or("example.nomad.hcl");
    let failed = |e: std::io::Error| match e.kind() {
        std::io::ErrorKind::AlreadyExists => Failure::new(format!("Job '{name}' already exists")),
        _ => Failure::new(format!("Failed to write '{name}': {e}")),
    };
    let example = || {
        let lines = EXAMPLE.lines().filter(|line| !args.short || !line.trim_start().starts_with('#'));
        lines.map(|line| line.replace("@image@", api::default_images::EXAMPLE) + "\n").collect()
    };
    let text: String = template.unwrap_or_else(example);
    crate::user_file::create(name, text.as_bytes()).map_err(failed)?;
    console.line(format!("Example job file written to {name}"));
    Ok(0)
}
