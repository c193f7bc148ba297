//! Finds out which programs filter the machine's packets, so that a message can name their commands.
//!
//! Whether packets pass is not decided here. Only [sending some](crate::network::probe) shows that.

use serde_json::Value;

use super::run;

/// Tables of nftables whose programs have commands of their own, or accept their own bridges.
const MANAGED_TABLES: [&str; 5] = ["firewalld", "docker-bridges", "netavark", "cni_", "drover-"];

/// Where a packet is filtered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hook {
    /// On its way to the machine itself, which includes the ports that Docker's proxy holds.
    Input,
    /// On its way between a bridge and another machine.
    Forward,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Filter {
    Ufw,
    Firewalld,
    /// A chain of the operator's, as in `inet filter input`.
    Nftables {
        hook: Hook,
        chain: String,
    },
    /// A built-in chain that drops or rejects.
    Iptables(Hook),
}

/// The filters that may drop packets. A machine can have several, and a packet has to pass them all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ActiveFirewall {
    pub(super) filters: Vec<Filter>,
    /// The rules as the programs list them.
    listing: String,
}

impl ActiveFirewall {
    pub async fn find() -> ActiveFirewall {
        let (saved, ruleset, text) = tokio::join!(
            run("iptables-save", &["--table", "filter"], ""),
            run("nft", &["--json", "--terse", "list", "ruleset"], ""),
            run("nft", &["--stateless", "list", "ruleset"], ""),
        );
        let (saved, ruleset) = (saved.unwrap_or_default(), ruleset.unwrap_or_default());
        ActiveFirewall { filters: filters(&saved, &ruleset), listing: saved + &text.unwrap_or_default() }
    }

    /// ufw and firewalld, for advice about another machine.
    pub fn usual() -> [ActiveFirewall; 2] {
        [Filter::Ufw, Filter::Firewalld].map(|filter| ActiveFirewall::of(&[filter]))
    }

    pub(crate) fn of(filters: &[Filter]) -> ActiveFirewall {
        ActiveFirewall { filters: filters.to_vec(), listing: String::new() }
    }

    /// The program that the operator knows it by. iptables comes last, because Docker sets a policy there by itself.
    pub(crate) fn name(&self) -> Option<&'static str> {
        self.filters.first().map(|filter| match filter {
            Filter::Ufw => "ufw",
            Filter::Firewalld => "firewalld",
            Filter::Nftables { .. } => "nftables",
            Filter::Iptables(_) => "iptables",
        })
    }

    pub fn has_ufw(&self) -> bool {
        self.filters.contains(&Filter::Ufw)
    }

    /// True if a rule names this address or range. The operator has then thought of it.
    pub fn mentions(&self, range: &str) -> bool {
        self.listing.split([' ', ',', '\n']).any(|word| word == range)
    }
}

fn filters(saved: &str, ruleset: &str) -> Vec<Filter> {
    let ruleset: Value = serde_json::from_str(ruleset).unwrap_or_default();
    let objects = ruleset["nftables"].as_array().map_or(&[][..], Vec::as_slice);
    let mut filters = Vec::new();
    // firewalld keeps rules in iptables only with its older backend.
    let has_firewalld = objects.iter().any(|object| object["chain"]["table"] == "firewalld")
        || saved.contains("-A INPUT -j INPUT_ZONES");
    // ufw leaves its chains behind when it is turned off, but empties them.
    let has_ufw = saved.contains("-A ufw-before-input ");
    filters.extend(has_ufw.then_some(Filter::Ufw));
    filters.extend(has_firewalld.then_some(Filter::Firewalld));
    filters.extend(objects.iter().filter_map(|object| operators_chain(&object["chain"], objects)));
    for (hook, chain) in [(Hook::Input, "INPUT"), (Hook::Forward, "FORWARD")] {
        let (policy, rule) = (format!(":{chain} DROP"), format!("-A {chain} "));
        let refuses = |line: &str| {
            line.starts_with(&policy)
                || line.starts_with(&rule) && (line.contains("-j DROP") || line.contains("-j REJECT"))
        };
        filters.extend((!has_ufw && saved.lines().any(refuses)).then_some(Filter::Iptables(hook)));
    }
    filters
}

fn operators_chain(chain: &Value, objects: &[Value]) -> Option<Filter> {
    let [family, table, name] =
        ["family", "table", "name"].map(|key| chain[key].as_str().unwrap_or_default());
    let hook = match chain["hook"].as_str()? {
        "input" => Hook::Input,
        "forward" => Hook::Forward,
        _ => return None,
    };
    let is_of_iptables = family != "inet" && matches!(name, "INPUT" | "FORWARD");
    let is_managed = is_of_iptables || MANAGED_TABLES.iter().any(|start| table.starts_with(start));
    let rules = objects.iter().map(|object| &object["rule"]);
    let mut steps = rules
        .filter(|rule| rule["family"] == family && rule["table"] == table)
        .flat_map(|rule| rule["expr"].as_array().into_iter().flatten());
    let refuses =
        chain["policy"] == "drop" || steps.any(|step| step.get("drop").or(step.get("reject")).is_some());
    (refuses && !is_managed && matches!(family, "inet" | "ip" | "ip6"))
        .then(|| Filter::Nftables { hook, chain: format!("{family} {table} {name}") })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_may_drop_a_packet_counts() {
        let chain = |family, table, name, hook, policy| json!({"chain": {"family": family, "table": table, "name": name, "hook": hook, "policy": policy}});
        let ruleset = json!({"nftables": [
            chain("inet", "open", "input", "input", "accept"),
            chain("ip", "filter", "FORWARD", "forward", "drop"),
            chain("inet", "netavark", "FORWARD", "forward", "drop"),
            chain("inet", "mine", "in", "input", "accept"),
            {"rule": {"family": "inet", "table": "mine", "expr": [{"reject": null}]}},
        ]});
        let own = Filter::Nftables { hook: Hook::Input, chain: "inet mine in".into() };
        let disabled_ufw = ":INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\n-A INPUT -j ufw-before-input\n";
        assert_eq!(filters(disabled_ufw, &ruleset.to_string()), [own, Filter::Iptables(Hook::Forward)]);
        assert_eq!(filters(":INPUT DROP [0:0]\n-A ufw-before-input -i lo -j ACCEPT\n", ""), [Filter::Ufw]);
    }
}
