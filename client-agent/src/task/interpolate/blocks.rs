//! Which texts of a job's blocks are interpolated. `tests_of_schema.rs` tries every text.

use model::job::{Artifact, ChangeScript, Service, ServiceCheck, VolumeMount};
use model::wire::{Dict, List, Map};
use sorting::Inserted;

use super::Variables;

impl Variables<'_> {
    pub(crate) fn service(&self, service: &Service) -> Service {
        Service {
            name: self.text(&service.name),
            port_label: self.text(&service.port_label),
            address: self.text(&service.address),
            tags: self.list(&service.tags),
            canary_tags: self.list(&service.canary_tags),
            meta: self.map(&service.meta),
            canary_meta: self.map(&service.canary_meta),
            tagged_addresses: self.map(&service.tagged_addresses),
            checks: List(service.checks.iter().map(|check| self.check(check)).collect()),
            ..service.clone()
        }
    }

    /// The command stays as it is until it runs, because it gets the variables of the task in which it runs.
    fn check(&self, check: &ServiceCheck) -> ServiceCheck {
        let header = check.header.0.iter().map(|(name, values)| (self.text(name), self.list(values)));
        ServiceCheck {
            name: self.text(&check.name),
            kind: self.text(check.kind.as_str()).as_str().into(),
            path: self.text(&check.path),
            method: self.text(&check.method),
            body: self.text(&check.body),
            protocol: self.text(&check.protocol),
            port_label: self.text(&check.port_label),
            initial_status: self.text(&check.initial_status),
            tls_server_name: self.text(&check.tls_server_name),
            grpc_service: self.text(&check.grpc_service),
            header: Map(header.inserted()),
            ..check.clone()
        }
    }

    pub(crate) fn volume_mount(&self, mount: &VolumeMount) -> VolumeMount {
        VolumeMount {
            volume: self.text(&mount.volume),
            destination: self.text(&mount.destination),
            propagation_mode: self.text(mount.propagation_mode.as_str()).as_str().into(),
            ..mount.clone()
        }
    }

    /// The destination is interpolated when it is located, as the paths of templates are.
    pub(crate) fn artifact(&self, artifact: &Artifact) -> Artifact {
        Artifact {
            getter_source: self.text(&artifact.getter_source),
            getter_options: self.map(&artifact.getter_options),
            getter_headers: self.map(&artifact.getter_headers),
            ..artifact.clone()
        }
    }

    /// The arguments stay as they are: one for a shell may name a variable that the new file sets.
    pub(crate) fn change_script(&self, script: ChangeScript) -> ChangeScript {
        ChangeScript { command: self.text(&script.command), ..script }
    }

    fn list(&self, texts: &List<String>) -> List<String> {
        List(texts.iter().map(|text| self.text(text)).collect())
    }

    pub(crate) fn map(&self, texts: &Dict) -> Dict {
        Map(texts.0.iter().map(|(key, value)| (self.text(key), self.text(value))).inserted())
    }
}
