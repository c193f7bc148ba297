//! Validates a task's templates, actions, secrets, identities and mounts, and its group's volumes.

use std::collections::{BTreeMap, BTreeSet};

use super::Faults;
use crate::go_duration::format as go;
use crate::job::identity::DEFAULT_IDENTITY;
use crate::job::{
    Action, ChangeMode, PropagationMode, Secret, SecretProvider, Task, TaskGroup, Template, VolumeKind,
    VolumeMount, VolumeRequest, WorkloadIdentity,
};

const NAME_MAX: usize = 128;
/// The access modes of host volumes.
const HOST_ACCESS: [&str; 4] = [
    "single-node-reader-only",
    "single-node-writer",
    "single-node-single-writer",
    "single-node-multi-writer",
];

/// True for 1 to 128 characters that are letters, digits or in `more`.
fn is_name(name: &str, more: &[char]) -> bool {
    (1..=NAME_MAX).contains(&name.len())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(&c))
}

/// True if a task's path escapes the allocation directory.
pub(super) fn escapes(path: &str) -> bool {
    // Paths start in the task directory, one level below the allocation directory.
    let mut depth = 1_i64;
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => depth -= 1,
            _ => depth += 1,
        }
        if depth < 0 {
            return true;
        }
    }
    false
}

/// Adds `inner` as a nested list under `what`, unless it is empty.
fn within(what: &str, inner: Faults, faults: &mut Faults) {
    if !inner.is_empty() {
        faults.add(format!("{what}: {inner}"));
    }
}

impl Task {
    pub(super) fn validate_blocks(&self, group: &TaskGroup, faults: &mut Faults) {
        for (number, artifact) in self.artifacts.iter().enumerate() {
            within(&format!("Artifact {} validation failed", number + 1), artifact.faults(), faults);
        }
        let mut targets = BTreeMap::new();
        for (number, template) in self.templates.iter().enumerate() {
            within(&format!("Template {} validation failed", number + 1), template.faults(), faults);
            let other = *targets.entry(&template.dest_path).or_insert(number);
            if other != number {
                faults.add(format!("Template {} has same destination as {}", number + 1, other + 1));
            }
        }
        let mut names = BTreeSet::new();
        if self.pre_stop.as_ref().is_some_and(|block| block.command.is_empty() || block.timeout_ns() <= 0) {
            faults.add("pre_stop needs a command, and a timeout above zero");
        }
        if self.pre_stop.is_some() && self.driver == "qemu" {
            faults.add("pre_stop cannot run in a virtual machine; set graceful_shutdown instead");
        }
        for action in &self.actions {
            if !names.insert(&action.name) {
                faults.add(format!("Action {} defined multiple times", action.name));
            }
            within(&format!("Action {} validation failed", action.name), action.faults(), faults);
        }
        for (number, mount) in self.volume_mounts.iter().enumerate() {
            if !group.volumes.contains_key(&mount.volume) {
                faults.add(format!("Volume Mount ({number}) references undefined volume {}", mount.volume));
            }
            let inner = mount.faults();
            if !inner.is_empty() {
                faults.add(format!("Volume Mount ({number}) is invalid: \"{inner}\""));
            }
        }
        if self.identities.iter().any(|identity| identity.name == DEFAULT_IDENTITY) {
            faults.add("Duplicate default identities found");
        }
        for identity in self.identity.iter().chain(&self.identities) {
            within(&format!("Identity \"{}\" is invalid", identity.name), identity.faults(), faults);
        }
        let mut names = BTreeSet::new();
        for secret in &self.secrets {
            if !names.insert(&secret.name) {
                faults.add(format!("Duplicate secret \"{}\" found", secret.name));
            }
            within(&format!("Secret \"{}\" is invalid", secret.name), secret.faults(), faults);
        }
        if let Some(vault) = &self.vault {
            let mut inner = Faults::default();
            let mode = vault.change_mode.clone().unwrap_or_default();
            if !matches!(mode, ChangeMode::Noop | ChangeMode::Restart | ChangeMode::Signal) {
                inner.add(format!("Unknown change mode \"{mode}\""));
            }
            within("Vault validation failed", inner, faults);
        }
        if self.dispatch_payload.as_ref().is_some_and(|payload| escapes(&format!("local/{}", payload.file))) {
            faults.add("Dispatch Payload validation failed: destination escapes allocation directory");
        }
    }
}

impl Template {
    fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if self.source_path.is_empty() && self.embedded_tmpl.is_empty() {
            faults.add("Must specify a source path or have an embedded template");
        }
        if self.dest_path.is_empty() {
            faults.add("Must specify a destination for the template");
        } else if escapes(&self.dest_path) {
            faults.add("destination escapes allocation directory");
        }
        match self.change_mode.as_ref().unwrap_or(&ChangeMode::Unset) {
            ChangeMode::Noop | ChangeMode::Restart | ChangeMode::Rolling => {}
            ChangeMode::Signal => {
                if self.change_signal.as_deref().is_none_or(str::is_empty) {
                    faults.add("Must specify signal value when change mode is signal");
                }
                if self.envvars {
                    faults.add("cannot use signals with env var templates");
                }
            }
            ChangeMode::Script if self.change_script.is_none() => {
                faults.add("must specify change script configuration value when change mode is script");
            }
            ChangeMode::Script => {}
            ChangeMode::Unset | ChangeMode::Unknown(_) => {
                faults.add("Invalid change mode. Must be one of the following: noop, signal, script, restart")
            }
        }
        if self.splay.is_some_and(|splay| splay.0 < 0) {
            faults.add("Must specify positive splay value");
        }
        let perms = self.perms.as_deref().unwrap_or_default();
        if !perms.is_empty() && u32::from_str_radix(perms, 8).is_err() {
            let error = gotext::strconv::Error::new("ParseUint", perms, false);
            faults.add(format!("Failed to parse \"{perms}\" as octal: {error}"));
        }
        if let Some(wait) = &self.wait
            && let (Some(min), Some(max)) = (wait.min, wait.max)
            && min.0 > max.0
        {
            faults.add(format!("wait min {} is greater than max {}", go(min.0), go(max.0)));
        }
        faults
    }
}

impl VolumeMount {
    fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if self.volume.is_empty() {
            faults.add("volume mount references an empty volume");
        }
        let mode = &self.propagation_mode;
        if matches!(mode, PropagationMode::Unknown(_)) {
            faults.add(format!("volume mount has an invalid propagation mode: \"{mode}\""));
        }
        let label = &self.selinux_label;
        if !["", "z", "Z"].contains(&label.as_str()) {
            faults.add(format!("volume mount has an invalid SELinux label: \"{label}\""));
        }
        faults
    }
}

impl WorkloadIdentity {
    fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if !is_name(&self.name, &['-', '_']) {
            faults.add(format!("invalid name \"{}\". Must match regex ^[a-zA-Z0-9-_]{{1,128}}$", self.name));
        }
        for (number, audience) in self.audience.iter().enumerate() {
            if audience.is_empty() {
                faults.add(format!("an empty string is an invalid audience ({})", number + 1));
            }
        }
        match &self.change_mode {
            ChangeMode::Unset | ChangeMode::Noop | ChangeMode::Restart if !self.change_signal.is_empty() => {
                let signal = &self.change_signal;
                faults.add(format!("can only use change_signal=\"{signal}\" with change_mode=\"signal\""));
            }
            ChangeMode::Unset | ChangeMode::Noop | ChangeMode::Restart => {}
            ChangeMode::Signal if self.change_signal.is_empty() => {
                faults.add("change_signal must be specified when using change_mode=\"signal\"");
            }
            ChangeMode::Signal => {}
            mode => faults.add(format!("invalid change_mode: {mode}")),
        }
        if self.ttl.0 < 0 {
            faults.add("ttl must be >= 0");
        } else if self.ttl.0 > 0 && self.name == DEFAULT_IDENTITY {
            faults.add("ttl for default identity not yet supported");
        }
        faults
    }
}

impl Action {
    fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if self.command.is_empty() {
            faults.add("command cannot be empty");
        }
        if !is_name(&self.name, &['-', '_']) {
            faults.add(format!("invalid name '{}'", self.name));
        }
        faults
    }
}

impl Secret {
    fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if self.name.is_empty() {
            faults.add("secret name cannot be empty");
        }
        if !is_name(&self.name, &['_']) {
            faults.add("secret name must match regex ^[a-zA-Z0-9_]{1,128}$");
        }
        if self.provider == SecretProvider::Unset {
            faults.add("secret provider cannot be empty");
        }
        if self.path.is_empty() {
            faults.add("secret path cannot be empty");
        }
        faults
    }
}

impl TaskGroup {
    /// `everywhere` is true for jobs that run on every node.
    pub(super) fn validate_volumes(&self, everywhere: bool, faults: &mut Faults) {
        let canaries = self.update.as_ref().is_some_and(|update| update.canary > 0);
        for (name, volume) in self.volumes.iter() {
            let inner = volume.faults(everywhere, canaries, self.count);
            within(&format!("Task group volume validation for {name} failed"), inner, faults);
        }
        faults.extend(self.clashing_claims());
    }
}

impl VolumeRequest {
    fn faults(&self, everywhere: bool, canaries: bool, count: i64) -> Faults {
        let mut faults = Faults::default();
        if self.source.is_empty() {
            faults.add("volume has an empty source");
        }
        if self.per_alloc && everywhere {
            faults.add("volume cannot be per_alloc for system or sysbatch jobs");
        }
        if self.per_alloc && canaries {
            faults.add("volume cannot be per_alloc when canaries are in use");
        }
        if self.shared && (self.sticky || self.kind == VolumeKind::Csi) {
            faults.add("only a host volume that is not sticky can be shared");
        }
        if self.cache && self.kind == VolumeKind::Csi {
            faults.add("only a host volume can be a cache");
        }
        self.add_faults_of_create(everywhere, canaries, &mut faults);
        match &self.kind {
            VolumeKind::Host => {
                let mode = self.access_mode.as_str();
                if !mode.is_empty() && !HOST_ACCESS.contains(&mode) {
                    faults.add(format!("host volumes cannot be mounted with {mode} access mode"));
                }
                if self.mount_options.is_some() {
                    faults.add("host volumes cannot have mount options");
                }
            }
            VolumeKind::Csi => {
                if self.attachment_mode.is_empty() {
                    faults.add("CSI volumes must have an attachment mode");
                }
                if self.access_mode.is_empty() {
                    faults.add("CSI volumes must have an access mode");
                }
                if self.attachment_mode == "block-device" && self.mount_options.is_some() {
                    faults.add("block devices cannot have mount options");
                }
                if self.access_mode == "multi-node-reader-only" && !self.read_only {
                    faults.add("multi-node-reader-only volumes must be read-only");
                }
                let one = crate::csi::Sharing::of(&self.access_mode) == Some(crate::csi::Sharing::Alone);
                if one && count > 1 && !self.per_alloc {
                    faults.add(format!(
                        "volume with {} access mode allows only one reader or writer",
                        self.access_mode
                    ));
                }
            }
            _ => {}
        }
        faults
    }
}
