//! Finds port mappings whose allocation is gone. A firewall that was saved and loaded again brings them back, and the
//! oldest rule for a port wins.

use std::collections::BTreeSet;

use model::AllocId;
use model::resources::AllocatedPort;

use crate::firewall::iptables;

/// The allocations for which the `portmap` plugin has a rule for one of these ports in this network. Empty if the rules
/// cannot be read.
pub(super) async fn holders(network: &str, ports: &[AllocatedPort]) -> BTreeSet<AllocId> {
    let mut found = BTreeSet::new();
    for is_v6 in [false, true] {
        if ports.iter().any(|port| port.host_ip.contains(':') == is_v6)
            && let Ok(listed) =
                iptables(is_v6, &["--table", "nat", "--list-rules", "CNI-HOSTPORT-DNAT"]).await
        {
            found.extend(listed.lines().filter_map(|rule| holder(rule, network, ports)));
        }
    }
    found
}

fn holder(rule: &str, network: &str, ports: &[AllocatedPort]) -> Option<AllocId> {
    let after = |key: &str| {
        rule.split(' ').skip_while(|word| *word != key).nth(1).map(|word| word.trim_matches(['"', '\\']))
    };
    let is_wanted =
        after("--dports")?.split(',').any(|number| ports.iter().any(|port| number.parse() == Ok(port.value)));
    after("id:").filter(|_| is_wanted && after("name:") == Some(network))?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_rule_for_the_same_port_and_network_counts() {
        let id = "5b1f0c1e-0000-4000-8000-000000000001";
        let rule = format!(
            r#"-A CNI-HOSTPORT-DNAT -p tcp -m comment --comment "dnat name: \"nomad\" id: \"{id}\"" -m multiport --dports 81,8080 -j X"#
        );
        let of =
            |network, value| holder(&rule, network, &[AllocatedPort { value, ..AllocatedPort::default() }]);
        assert_eq!([of("nomad", 8080), of("nomad", 80), of("other", 8080)], [id.parse().ok(), None, None]);
    }
}
