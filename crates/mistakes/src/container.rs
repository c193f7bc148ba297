//! Warns of what a container engine refuses, and of habits from Compose that do something else in a job.

use std::collections::BTreeSet;

use driver_options::docker::Options;
use sorting::Inserted;

use crate::TaskReview;
use crate::references::named;
use crate::volumes::{OWN, first_part};

/// Up to this, `cpu` is more likely a number of cores than of MHz.
const CORES_MAX: i64 = 4;
/// What the names of the variables begin with that a node gives a container.
const OF_NODE: [&str; 4] = ["NOMAD_", "CONSUL_", "VAULT_", "CSI_"];

impl TaskReview<'_, '_> {
    pub(crate) fn container(&mut self, options: &Options) {
        let is_relative = |path: &str| !path.is_empty() && !path.starts_with(['/', '$']);
        let volumes = options.volumes().unwrap_or_default();
        for volume in volumes.iter().filter(|volume| is_relative(&volume.target) || volume.mode == "readonly")
        {
            self.warn(&["config", "volumes"], || {
                format!(
                    "the engine will refuse the volume {:?}; write \"SOURCE:/ABSOLUTE/TARGET\", and :ro \
                     after it to only read",
                    volume.source
                )
            });
        }
        if options.podman.is_none() && options.reader.text("work_dir").is_ok_and(|path| is_relative(&path)) {
            self.fatal(&["config", "work_dir"], || "Docker needs an absolute path as work_dir".to_owned());
        }
        if let (cpu @ 1..=CORES_MAX, 0) = (self.task.resources.cpu, self.task.resources.cores) {
            self.warn(&["resources", "cpu"], || {
                format!("cpu is in MHz, so {cpu} is almost nothing; write cpu = {cpu}000 or cores = {cpu}")
            });
        }
        let sources = volumes
            .iter()
            .map(|volume| &volume.source)
            .chain(options.mounts.iter().map(|mount| &mount.source));
        self.unseen_templates(&sources.map(|source| first_part(source)).inserted());
        self.hidden_templates();
        self.unset_variables();
    }

    /// A container sees only three directories of its allocation, and those that are `mounted`.
    fn unseen_templates(&mut self, mounted: &BTreeSet<&str>) {
        for (block, number) in self.task.templates.iter().zip(1..) {
            let (path, first) = (&block.dest_path, first_part(&block.dest_path));
            if path.starts_with('/')
                && !block.envvars
                && !OWN.contains(&first)
                && !mounted.contains(first)
                && !mounted.contains("")
            {
                self.warn(&[&format!("template:{number}"), "destination"], || {
                    format!(
                        "the container will not see {path}; write destination = \"local/file\", and volumes \
                         = [\"local/file:{path}\"] in config"
                    )
                });
            }
        }
    }

    fn hidden_templates(&mut self) {
        let mounts: BTreeSet<_> =
            self.task.volume_mounts.iter().map(|mount| mount.destination.trim_matches('/')).inserted();
        for (block, number) in self.task.templates.iter().zip(1..).filter(|(block, _)| !block.envvars) {
            let path = block.dest_path.trim_start_matches('/');
            let mut folders = path.match_indices('/').map(|(at, _)| &path[..at]);
            if let Some(folder) =
                folders.find(|folder| OWN.contains(&first_part(folder)) && mounts.contains(folder))
            {
                self.warn(&[&format!("template:{number}"), "destination"], || {
                    format!("the volume_mount at /{folder} hides {path}; choose a destination outside it")
                });
            }
        }
    }

    /// Compose would take these from the user's shell. In arguments they may be meant for the container's.
    fn unset_variables(&mut self) {
        let task = self.task;
        if task.templates.iter().any(|template| template.envvars) {
            return;
        }
        let image = task.config.get("image").and_then(|image| Some((["config", "image"], image.as_str()?)));
        for (steps, text) in
            task.env.iter().map(|(key, text)| (["env", key.as_str()], text.as_str())).chain(image)
        {
            let is_unset = |name: &&str| {
                // Among other text, a name in lower case is more likely a placeholder of the program's own.
                let is_placeholder = name.contains(char::is_lowercase)
                    && text.len() != name.len() + "${}".len()
                    && steps[0] != "config";
                name.chars().all(|letter| letter.is_alphanumeric() || letter == '_')
                    && !is_placeholder
                    && !OF_NODE.iter().any(|start| name.starts_with(start))
                    && (steps == ["env", name] || !task.env.contains_key(*name))
            };
            if let Some(name) = named(text).find(is_unset) {
                self.warn(&steps, || {
                    format!(
                        "nothing sets ${{{name}}}. Put a plain word in quotes. For a value from your shell, \
                         declare variable {name:?} {{}} above the job, write ${{var.{name}}}, and pass \
                         -var={name}=VALUE"
                    )
                });
            }
        }
    }
}
