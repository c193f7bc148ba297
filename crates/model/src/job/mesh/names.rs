//! Fills the job's own variables into names of the mesh. A certificate and an intention need the name before placement.

use crate::job::Job;

/// A longer name is refused anyway, so it is not made longer.
const NAME_BYTES: usize = 256;

impl Job {
    pub(in crate::job) fn resolve_mesh_names(&mut self) {
        for group in &mut self.task_groups {
            let value = |variable: &str| match variable.strip_prefix("NOMAD_")? {
                "JOB_ID" => Some(&self.id),
                "JOB_NAME" => Some(&self.name),
                "GROUP_NAME" => Some(&group.name),
                "NAMESPACE" => Some(&self.namespace),
                other => {
                    other.strip_prefix("META_").and_then(|key| group.meta.get(key).or(self.meta.get(key)))
                }
            };
            for service in &mut group.services {
                let Some(connect) = &mut service.connect else { continue };
                let proxy = connect.sidecar_service.iter_mut().flat_map(|sidecar| &mut sidecar.proxy);
                let called = proxy
                    .flat_map(|proxy| &mut proxy.upstreams.0)
                    .map(|upstream| &mut upstream.destination_name);
                let ingress = connect.gateway.iter_mut().flat_map(|gateway| &mut gateway.ingress);
                let routed = ingress
                    .flat_map(|ingress| &mut ingress.listeners)
                    .flat_map(|listener| &mut listener.services)
                    .map(|routed| &mut routed.name);
                called
                    .chain(routed)
                    .chain([&mut service.name])
                    .for_each(|name| *name = resolved(name, value));
            }
        }
    }
}

fn resolved<'a>(name: &str, value: impl Fn(&str) -> Option<&'a String>) -> String {
    let mut pieces = name.split("${");
    let mut whole = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let known =
            piece.split_once('}').and_then(|(variable, rest)| Some([value(variable)?.as_str(), rest]));
        whole.extend(
            known.filter(|[text, _]| whole.len() + text.len() <= NAME_BYTES).unwrap_or(["${", piece]),
        );
    }
    whole
}
