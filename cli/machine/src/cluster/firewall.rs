//! Tests a machine's network before its agent starts, and opens its firewall for the bridges, never for other machines.

use super::error::SetupError;
use super::{checks, network};
use client_agent::{ActiveFirewall, Allowance, FirstProbe, own_device, private_network};
use commands::console::Console;
use config::Config;
use enrollment::MachineDir;
use model::node::addresses::OWN_DEVICE;
use std::net::ToSocketAddrs;
use workdir::{Loaded, StateFile};

/// Prints only to standard error, which leaves `-json` alone. Returns true if it has changed the firewall.
pub(super) async fn prepare(
    config: &Config,
    server: Option<&str>,
    console: Console,
) -> Result<bool, SetupError> {
    if !nix::unistd::geteuid().is_root() || network::advertised(config)?.is_loopback() {
        return Ok(false);
    }
    let firewall = ActiveFirewall::find().await;
    warn_of_closed_ports(config, &firewall, console)?;
    let options = agent::network_options(config).ok().filter(|_| config.client.enabled);
    if options.is_some()
        && config.client.network_interface == OWN_DEVICE
        && let Err(error) = own_device::make()
    {
        console.error(format!(
            "Warning: This machine will take no job with a port, because it lacks {OWN_DEVICE}: {error}"
        ));
    }
    let Some(probe) = options.as_ref().and_then(FirstProbe::new) else { return Ok(false) };
    if probe.lacks_ipv6().await {
        console.error(
            "Warning: This machine publishes ports on IPv6, and the bridge of its container engine has only IPv4. So it \
             takes no work that needs that bridge. Turn IPv6 on in the engine, as with \"ipv6\" in Docker's daemon.json.",
        );
    }
    if !config.client.probe_networks {
        return Ok(false);
    }
    let servers =
        Vec::from_iter(server.and_then(|server| server.to_socket_addrs().ok()).into_iter().flatten());
    let mut faults = probe.run(&servers).await;
    let mut wanted =
        Vec::from_iter(faults.iter().flat_map(|fault| fault.allowances(&firewall, probe.address)));
    // Ubuntu comes with ufw turned off, and many turn it on when their site runs. If it is on, the agent makes calls
    // that this test cannot, so one fault brings all allowances.
    if checks::has_program("ufw") && !(firewall.has_ufw() && faults.is_empty()) {
        wanted.extend(probe.allowances_in_ufw().await);
    }
    let has_changed = open(wanted, &record(config), console).await?;
    if has_changed && !faults.is_empty() {
        faults = probe.run(&servers).await;
    }
    for fault in faults {
        console.error(format!("Warning: {}.", fault.sentences(&firewall, probe.address)));
    }
    Ok(has_changed)
}

/// Removes the rules and the device that `init`, `join` and the agent have added for the machine as a whole.
pub(super) async fn take_back(config: &Config, console: Console) {
    if nix::unistd::geteuid().is_root()
        && network::advertised(config).is_ok_and(|address| !address.is_loopback())
        && let Err(error) = client_agent::remove_public_link_rules().await
    {
        console.error(format!("Warning: {error}"));
    }
    if config.client.network_interface == OWN_DEVICE
        && let Err(error) = own_device::remove()
    {
        console.error(format!("Warning: {error}"));
    }
    let record = record(config);
    let added: Vec<Allowance> = match record.load() {
        Loaded::Found(added) => added,
        Loaded::Missing => return,
        Loaded::Unreadable(damage) => {
            return console.error(format!(
                "Warning: The firewall keeps its allowances for the bridges, because {damage}."
            ));
        }
    };
    for allowance in added {
        let undo = allowance.undo.as_deref().unwrap_or_default();
        match allowance.take_back().await {
            Ok(()) => console.line(format!("Ran {undo}")),
            Err(error) => {
                console.error(format!("Warning: \"{undo}\" is left for you to run, because {error}"))
            }
        }
    }
}

/// The commands for the usual firewalls that let the machines around this one call it.
pub(super) fn usual_commands(config: &Config) -> String {
    let own = network::advertised(config).ok().and_then(network::with_subnet);
    let range = own.map(|own| private_network(own).unwrap_or(own.addr().into()));
    let commands = range.map(|range| ActiveFirewall::usual().map(|one| one.for_machines(range).join(" && ")));
    commands.into_iter().flatten().map(|command| format!("\n  {command}")).collect()
}

/// Adds those that can be taken back. Returns true if the firewall lacked one.
async fn open(wanted: Vec<Allowance>, record: &StateFile, console: Console) -> Result<bool, SetupError> {
    let mut added: Vec<Allowance> = if let Loaded::Found(added) = record.load() { added } else { Vec::new() };
    let mut has_changed = false;
    for allowance in wanted.into_iter().filter(|allowance| allowance.undo.is_some()) {
        match allowance.add().await {
            Ok(false) => continue,
            Ok(true) => has_changed = true,
            Err(error) => {
                console.error(format!("Warning: {error}"));
                continue;
            }
        }
        console.error(format!(
            "Opened the firewall for tasks, until \"drover cluster reset\": {}",
            allowance.command
        ));
        if !added.contains(&allowance) {
            added.push(allowance);
            record.store(&added).map_err(SetupError::file(&record.path()))?;
        }
    }
    Ok(has_changed)
}

/// No packet can show this before another machine exists. So it is said unless a rule names the network.
fn warn_of_closed_ports(
    config: &Config,
    firewall: &ActiveFirewall,
    console: Console,
) -> Result<(), SetupError> {
    let own = network::with_subnet(network::advertised(config)?);
    let Some(range) = own.and_then(private_network).filter(|range| !firewall.mentions(&range.to_string()))
    else {
        return Ok(());
    };
    let commands = firewall.for_machines(range);
    if !commands.is_empty() {
        console.error(format!(
            "Warning: This machine has a firewall, and the cluster's other machines and your workstation must get through \
             it. If only they are in {range}, run `{}`.",
            commands.join(" && ")
        ));
    }
    Ok(())
}

/// It lies beside the machine's keys, and is set aside with them.
fn record(config: &Config) -> StateFile {
    StateFile::new(MachineDir::of(&config.data_dir).path(), "firewall-allowances.json")
}
