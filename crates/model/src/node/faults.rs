//! The list of faults that a node reports about itself.
//!
//! They travel as attributes, which servers of every release store. Three kinds keep the places that 0.4.0 reads.

use super::Node;
use crate::condition::{ConditionKind, Fault, SubjectType, skew_in_words};

/// By how many seconds the node's clock is ahead of its server's. Absent if they agree.
pub const CLOCK_SKEW: &str = "unique.drover.clock_skew_seconds";
/// The name of a configured host volume that is unavailable follows this. The value is its directory.
pub const MISSING_VOLUME: &str = "unique.drover.missing_volume.";
/// The network modes in which no new allocation can work, with commas between them. It is part of the node's class.
pub const BROKEN_NETWORKS: &str = "drover.broken_networks";
/// Stands in [`BROKEN_NETWORKS`] for the bridge that a container gets if its group has no network of its own.
pub const DOCKER_NETWORK: &str = "docker";
const FAILING_SINK: &str = "unique.drover.failing_log_sink";
/// The name of any other kind follows this, with `_` for each blank.
const PREFIX: &str = "unique.drover.fault.";

impl Node {
    /// Each reason is the node's own text, without a final period.
    pub fn faults(&self) -> Vec<Fault> {
        let skew = self.clock_skew_seconds();
        let of_release_0_4 = [
            (ConditionKind::CannotWrite, (!self.trouble.is_empty()).then(|| self.trouble.clone())),
            (ConditionKind::ClockOff, (skew != 0).then(|| skew_in_words(skew))),
            (ConditionKind::LogsStuck, self.attributes.get(FAILING_SINK).cloned()),
        ];
        let mut faults: Vec<_> = of_release_0_4
            .into_iter()
            .filter_map(|(kind, text)| Some(Fault { kind, reason: text? }))
            .collect();
        for (key, text) in self.attributes.range(PREFIX.to_owned()..) {
            let Some(name) = key.strip_prefix(PREFIX) else { break };
            let kind = ConditionKind::named(SubjectType::Node, &name.replace('_', " "));
            faults.extend(kind.map(|kind| Fault { kind, reason: text.clone() }));
        }
        faults
    }

    pub fn fault(&self, kind: ConditionKind) -> Option<String> {
        self.faults().into_iter().find(|fault| fault.kind == kind).map(|fault| fault.reason)
    }

    /// `None` ends the fault. The clock's is a number in [`CLOCK_SKEW`] instead.
    pub fn set_fault(&mut self, kind: ConditionKind, text: Option<String>) {
        let key = match kind {
            ConditionKind::CannotWrite => {
                self.trouble = text.unwrap_or_default();
                return;
            }
            ConditionKind::LogsStuck => FAILING_SINK.to_owned(),
            _ => format!("{PREFIX}{}", kind.as_str().replace(' ', "_")),
        };
        match text {
            Some(text) => self.attributes.insert(key, text),
            None => self.attributes.remove(&key),
        };
    }

    /// The names and directories of the host volumes that the node has, and cannot offer now.
    pub fn missing_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        let configured = self.attributes.range(MISSING_VOLUME.to_owned()..);
        let configured =
            configured.map_while(|(key, path)| Some((key.strip_prefix(MISSING_VOLUME)?, path.as_str())));
        let dynamic =
            self.dynamic_volumes.values().filter(|volume| !self.host_volumes.contains_key(&volume.name));
        configured.chain(dynamic.map(|volume| (volume.name.as_str(), volume.host_path.as_str())))
    }

    /// By how many seconds its clock is ahead; 0 unless it is off.
    pub fn clock_skew_seconds(&self) -> i64 {
        self.attributes.get(CLOCK_SKEW).and_then(|seconds| seconds.parse().ok()).unwrap_or(0)
    }
}
