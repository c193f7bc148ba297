//! Notices when the Docker engine's firewall rules or its bridge are gone.
//!
//! Only what this run of the engine was seen to have counts, because an engine may be rootless, or told to leave the
//! firewall alone.

use serde::{Deserialize, Serialize};

use crate::cni::footprint::bridge_index;
use crate::firewall::Firewall;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct EngineRules {
    /// The id of the default network. The engine makes a new one when it starts, unless containers have run on.
    network: String,
    device: String,
    /// Which of [`marks`] were seen.
    seen: [bool; 3],
}

impl EngineRules {
    pub(super) fn learn(&mut self, (network, device): (String, String), firewall: &Firewall) {
        if network != self.network {
            *self = EngineRules { network, device, ..EngineRules::default() };
        }
        if bridge_index(&self.device).is_some() {
            let now = marks(firewall, &self.device);
            self.seen = std::array::from_fn(|at| self.seen[at] || now[at]);
        }
    }

    pub(super) fn is_in_use(&self) -> bool {
        self.seen.contains(&true)
    }

    pub(super) fn are_lost(&self, firewall: &Firewall) -> bool {
        self.seen.iter().zip(marks(firewall, &self.device)).any(|(seen, now)| *seen && !now)
    }

    pub(super) fn lost_bridge(&self) -> Option<&str> {
        (self.is_in_use() && bridge_index(&self.device).is_none()).then_some(&self.device)
    }
}

/// The rules that the engine has whichever containers run.
fn marks(firewall: &Firewall, device: &str) -> [bool; 3] {
    let masquerade = format!("! -o {device} -j MASQUERADE");
    [("PREROUTING", "-j DOCKER"), ("FORWARD", "-j DOCKER"), ("POSTROUTING", &masquerade)].map(
        |(chain, part)| {
            firewall
                .rules
                .iter()
                .any(|rule| !rule.table.is_v6 && rule.chain == chain && rule.text.contains(part))
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_rules_of_this_run_of_the_engine_are_missed() {
        let (empty, mut whole) = (Firewall::default(), Firewall::default());
        whole.add(false, "*nat\n-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER\n");
        let mut engine =
            EngineRules { network: "first".into(), device: "absent".into(), seen: marks(&whole, "absent") };
        engine.learn(("first".into(), "absent".into()), &empty);
        assert!(engine.are_lost(&empty) && !engine.are_lost(&whole));
        // The bridge of a rootless engine is in another namespace, so the machine's rules are not its own.
        engine.learn(("second".into(), "absent".into()), &whole);
        assert!(!engine.are_lost(&empty) && engine.lost_bridge().is_none());
    }
}
