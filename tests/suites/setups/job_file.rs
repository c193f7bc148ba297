//! Job files with one group `g` and one `raw_exec` task `t`, and the blocks that tests add to them.

use serde_json::json;

pub(crate) const NO_RESTART: &str = "restart {\n attempts = 0\n mode = \"fail\"\n}\n";
/// Rescheduling after the shortest delay that a job may ask for.
pub(crate) const SOON: &str =
    "reschedule {\n delay = \"5s\"\n delay_function = \"constant\"\n unlimited = true\n}\n";
pub(crate) const NEVER: &str = "reschedule {\n attempts = 0\n unlimited = false\n}\n";
/// A port `p` with a check that fails unless the task listens there.
pub(crate) const CHECK: &str = r#"network {
  port "p" {}
}
service {
  name     = "x"
  provider = "nomad"
  port     = "p"
  address  = "127.0.0.1"
  check {
    type     = "tcp"
    interval = "1s"
    timeout  = "1s"
  }
}
"#;

/// A job file. Each method returns a changed copy, so that a test derives the versions of a job from each other.
#[derive(Debug, Clone)]
pub(crate) struct JobFile {
    pub(crate) id: &'static str,
    kind: &'static str,
    job_blocks: String,
    group_blocks: String,
    task_blocks: String,
    driver_options: String,
    migrates: bool,
    count: u64,
    script: String,
    release: u64,
}

pub(crate) fn service(id: &'static str) -> JobFile {
    of_type("service", id)
}

pub(crate) fn of_type(kind: &'static str, id: &'static str) -> JobFile {
    let (job_blocks, group_blocks, task_blocks) = Default::default();
    JobFile {
        id,
        kind,
        job_blocks,
        group_blocks,
        task_blocks,
        driver_options: String::new(),
        migrates: false,
        count: 1,
        script: "exec sleep 3600".to_owned(),
        release: 0,
    }
}

impl JobFile {
    /// Adds a block to the group.
    pub(crate) fn with(&self, block: impl AsRef<str>) -> JobFile {
        JobFile { group_blocks: format!("{}{}\n", self.group_blocks, block.as_ref()), ..self.clone() }
    }

    /// Adds a block to the job.
    pub(crate) fn with_on_job(&self, block: impl AsRef<str>) -> JobFile {
        JobFile { job_blocks: format!("{}{}\n", self.job_blocks, block.as_ref()), ..self.clone() }
    }

    /// Adds a block to the task.
    pub(crate) fn with_on_task(&self, block: impl AsRef<str>) -> JobFile {
        JobFile { task_blocks: format!("{}{}\n", self.task_blocks, block.as_ref()), ..self.clone() }
    }

    /// Adds a key to the task's `config`.
    pub(crate) fn with_option(&self, key: &str) -> JobFile {
        JobFile { driver_options: format!("{}{key}\n", self.driver_options), ..self.clone() }
    }

    /// Sets `migrate` of the group's disk.
    pub(crate) fn migrating(&self) -> JobFile {
        JobFile { migrates: true, ..self.clone() }
    }

    pub(crate) fn count(&self, count: u64) -> JobFile {
        JobFile { count, ..self.clone() }
    }

    /// Sets the task's shell script.
    pub(crate) fn runs(&self, script: impl Into<String>) -> JobFile {
        JobFile { script: script.into(), ..self.clone() }
    }

    /// Changes the task's environment, so that an update replaces the allocations.
    pub(crate) fn changed(&self) -> JobFile {
        JobFile { release: self.release + 1, ..self.clone() }
    }

    pub(crate) fn text(&self) -> String {
        let JobFile {
            id,
            kind,
            job_blocks,
            group_blocks,
            task_blocks,
            driver_options,
            migrates,
            count,
            script,
            release,
        } = self;
        let small_logs = block("logs", "max_files = 1, max_file_size = 1");
        let logs = if task_blocks.contains("logs {") { "" } else { &small_logs };
        let disk = if *migrates { "\nsize = 10\nmigrate = true\n" } else { "size = 10" };
        let script = json!(script);
        format!(
            r#"job "{id}" {{
  type = "{kind}"
  {job_blocks}
  group "g" {{
    count = {count}
    {group_blocks}
    ephemeral_disk {{ {disk} }}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", {script}]
        {driver_options}
      }}
      env {{ RELEASE = "{release}" }}
      {logs}
      {task_blocks}
      resources {{
        cpu    = 20
        memory = 32
      }}
    }}
  }}
}}
"#
        )
    }
}

/// A block from its keys, which are separated by a comma and a blank.
pub(crate) fn block(name: &str, keys: &str) -> String {
    format!("{name} {{\n{}\n}}\n", keys.replace(", ", "\n"))
}

/// An `update` block that finds a running task healthy quickly, unless `keys` say otherwise.
pub(crate) fn update(keys: &str) -> String {
    let defaults = [("min_healthy_time", "200ms"), ("health_check", "task_states")];
    let unset = defaults.iter().filter(|(key, _)| !keys.contains(key));
    block("update", &unset.fold(keys.to_owned(), |keys, (key, value)| format!("{keys}, {key} = \"{value}\"")))
}

/// An affinity for one node.
pub(crate) fn likes(node: usize) -> String {
    block(
        "affinity",
        &format!(r#"attribute = "${{node.unique.name}}", value = "client{node}", weight = 100"#),
    )
}

/// A constraint to one node.
pub(crate) fn only_on(node: usize) -> String {
    block("constraint", &format!(r#"attribute = "${{node.unique.name}}", value = "client{node}""#))
}
