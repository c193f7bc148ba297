//! Notices when the operator's rules for the tasks' networks have vanished together with the others.
//!
//! A rule that goes while all else stands was removed on purpose.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sorting::Inserted;

use crate::cni::{Settings, forwarding, rules};
use crate::firewall::{Firewall, Rule};

pub(super) const OF_DOCKER: &str = "DOCKER-USER";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct OperatorRules {
    /// The chains that had rules of the operator at the last look.
    filled: BTreeSet<String>,
    /// The chains that have lost them, and have got none since.
    pub(super) vanished: BTreeSet<String>,
}

impl OperatorRules {
    pub(super) fn follow(&mut self, firewall: &Firewall, settings: &Settings, lacks_plugins_rules: bool) {
        let called = firewall.rules.iter().filter(|rule| rules::calls_operator(rule)).map(Rule::target);
        let known = self.filled.iter().chain(&self.vanished).map(String::as_str);
        let chains: BTreeSet<&str> = called.chain(known).chain([forwarding::CHAIN, OF_DOCKER]).inserted();
        let own = firewall.rules.iter().filter(|rule| {
            // The engine ends its chain with a return.
            chains.contains(rule.chain.as_str())
                && rule.text != "-j RETURN"
                && !rules::accepts_bridge(rule, settings)
        });
        let filled: BTreeSet<String> = own.map(|rule| rule.chain.clone()).inserted();
        let is_uncalled = |chain: &String| firewall.rules.iter().all(|rule| rule.target() != chain);
        if lacks_plugins_rules || self.filled.iter().any(|chain| chain == OF_DOCKER && is_uncalled(chain)) {
            self.vanished.append(&mut self.filled);
        }
        self.vanished.retain(|chain| !filled.contains(chain));
        self.filled = filled;
    }

    /// A repair would open what the vanished rules have closed.
    pub(super) fn forbid_repair(&self) -> bool {
        self.vanished.iter().any(|chain| chain != OF_DOCKER)
    }
}
