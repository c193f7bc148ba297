//! The commands that open a firewall for a bridge or for the cluster's machines. Pure, apart from running them.

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::active::{ActiveFirewall, Filter, Hook};
use super::{FirewallError, run};

pub(crate) const RESTART_DOCKER: &str = "systemctl restart docker";

/// The program that makes a bridge. Each brings other rules of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Maker {
    Docker,
    Podman,
    Cni,
}

/// A command that opens the firewall. None of its words has a blank.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allowance {
    pub command: String,
    /// `None` unless Drover may run the command itself: its firewall keeps the rule, and can remove it again.
    pub undo: Option<String>,
}

impl Allowance {
    /// Returns false if the firewall had it already. It is then the operator's.
    ///
    /// # Errors
    /// The firewall's program is missing, or refuses.
    pub async fn add(&self) -> Result<bool, FirewallError> {
        let query = self.command.replace("--add-", "--query-");
        if query != self.command && run_line(&query).await.is_ok() {
            return Ok(false);
        }
        Ok(run_line(&self.command).await?.lines().any(|line| !line.starts_with("Skipping")))
    }

    /// # Errors
    /// The firewall's program is missing, or refuses.
    pub async fn take_back(&self) -> Result<(), FirewallError> {
        run_line(self.undo.as_deref().unwrap_or("true")).await.map(drop)
    }

    fn manual(command: String) -> Allowance {
        Allowance { command, undo: None }
    }
}

async fn run_line(line: &str) -> Result<String, FirewallError> {
    let (program, args) = line.split_once(' ').unwrap_or((line, ""));
    run(program, &Vec::from_iter(args.split_whitespace()), "").await
}

impl ActiveFirewall {
    /// Lets the tasks of a bridge pass these hooks. `private` is the network from which other nodes call them.
    pub(crate) fn for_bridge(
        &self,
        maker: Maker,
        device: &str,
        hooks: &[Hook],
        private: Option<IpNet>,
    ) -> Vec<Allowance> {
        let (input, forward) = (hooks.contains(&Hook::Input), hooks.contains(&Hook::Forward));
        let mut all = Vec::new();
        for filter in &self.filters {
            match filter {
                Filter::Ufw => {
                    all.extend(input.then(|| ufw("", &format!("in on {device}"))));
                    // The rules of Docker and the CNI plugins come before ufw's. Podman's are in another table.
                    if forward && maker == Maker::Podman {
                        all.push(ufw("route ", &format!("in on {device}")));
                        all.extend(
                            private.map(|range| ufw("route ", &format!("out on {device} from {range}"))),
                        );
                    }
                }
                // Docker puts its bridges into a zone of its own, and does not start if they are in another.
                Filter::Firewalld if maker == Maker::Docker => {
                    all.push(Allowance::manual(RESTART_DOCKER.into()))
                }
                Filter::Firewalld => all.extend(trusted(&format!("interface={device}"))),
                Filter::Nftables { hook, chain } if hooks.contains(hook) => {
                    let mut rules = vec![format!("iifname {device}")];
                    if *hook == Hook::Forward {
                        rules.push(format!("oifname {device} ct state established,related"));
                        rules.push(format!("oifname {device} ct status dnat"));
                    }
                    all.extend(
                        rules
                            .iter()
                            .map(|rule| Allowance::manual(format!("nft insert rule {chain} {rule} accept"))),
                    );
                }
                Filter::Iptables(Hook::Input) if input => {
                    all.push(Allowance::manual(format!("iptables -I INPUT -i {device} -j ACCEPT")));
                }
                Filter::Iptables(Hook::Forward) if forward && maker != Maker::Docker => {
                    let rules = [
                        format!("-i {device}"),
                        format!("-o {device} -m conntrack --ctstate ESTABLISHED,RELATED,DNAT"),
                    ];
                    all.extend(
                        rules.map(|rule| Allowance::manual(format!("iptables -I FORWARD {rule} -j ACCEPT"))),
                    );
                }
                Filter::Nftables { .. } | Filter::Iptables(_) => {}
            }
        }
        all
    }

    /// Lets all callers reach a published port, which has the number `to` on its bridge. Drover never runs these commands
    /// itself.
    pub(crate) fn for_visitors(&self, maker: Maker, device: &str, to: u16) -> Vec<String> {
        let commands = |filter: &Filter| match filter {
            Filter::Ufw => vec![format!("ufw route allow out on {device} to any port {to}")],
            other => {
                let all = ActiveFirewall::of(std::slice::from_ref(other)).for_bridge(
                    maker,
                    device,
                    &[Hook::Forward],
                    None,
                );
                all.into_iter().map(|one| one.command).collect()
            }
        };
        self.filters.iter().flat_map(commands).collect()
    }

    /// Lets these machines call every port of this one. Drover never runs these commands itself.
    pub fn for_machines(&self, machines: IpNet) -> Vec<String> {
        let (family, program) =
            if machines.addr().is_ipv4() { ("ip", "iptables") } else { ("ip6", "ip6tables") };
        let commands = |filter: &Filter| match filter {
            Filter::Ufw => vec![format!("ufw allow from {machines}")],
            Filter::Firewalld => trusted(&format!("source={machines}")).map(|one| one.command).into(),
            Filter::Nftables { hook: Hook::Input, chain }
                if chain.starts_with("inet ") || chain.starts_with(&format!("{family} ")) =>
            {
                vec![format!("nft insert rule {chain} {family} saddr {machines} accept")]
            }
            Filter::Iptables(Hook::Input) => vec![format!("{program} -I INPUT -s {machines} -j ACCEPT")],
            Filter::Nftables { .. } | Filter::Iptables(_) => Vec::new(),
        };
        self.filters.iter().flat_map(commands).collect()
    }
}

fn ufw(route: &str, rule: &str) -> Allowance {
    Allowance {
        command: format!("ufw {route}allow {rule}"),
        undo: Some(format!("ufw {route}delete allow {rule}")),
    }
}

/// One command is for now, and one for the next reload. A reload itself would remove the rules of other programs.
fn trusted(what: &str) -> [Allowance; 2] {
    ["", "--permanent "].map(|when| Allowance {
        command: format!("firewall-cmd {when}--zone=trusted --add-{what}"),
        undo: Some(format!("firewall-cmd {when}--zone=trusted --remove-{what}")),
    })
}
