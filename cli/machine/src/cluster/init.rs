//! `cluster init`: make this machine the first of a new cluster.

use super::error::SetupError;
use super::flags::MachineFlags;
use super::setup::{Outcome, Setup};
use super::text::Place;
use super::{checks, network};
use commands::command::needs_linux::CLUSTER_INIT;
use commands::console::{Console, Failure, environment};
use commands::context::{Context, Store, server_name};
use commands::definition::{Arity, Command};
use commands::flags;

use config::Config;
use enrollment::{Founded, Founder, Token};
use model::machine::MachineRole;
use model::shell::drover;
use nix::unistd::{User, geteuid};
use serde_json::{Value, json};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(720 * 3600);

flags! {
    struct ClusterInit {
        /// The cluster's region. Default global
        region: Option<String> = value("name"),
        /// How long the machines' certificates last. Default 720h
        certificate_lifetime: Option<Duration> = value("duration"),
        /// Print the result as JSON. The secrets are null once the cluster has started
        json: bool,
        machine: MachineFlags,
    }
}

pub(super) fn command() -> Command {
    Command::new(CLUSTER_INIT.name, CLUSTER_INIT.about, run)
        .note("The command writes a configuration with TLS, ACLs and backups, and starts the agent's systemd unit.")
        .note("It prints the commands for two more machines and for your workstation. It is safe to repeat.")
        .example("-advertise 10.0.0.1")
        .arity(Arity::none())
}

async fn run(args: &ClusterInit, console: Console) -> Result<u8, Failure> {
    Ok(init(args, console).await.map(|()| 0)?)
}

async fn init(args: &ClusterInit, console: Console) -> Result<(), SetupError> {
    let place = Place {
        role: MachineRole::Both,
        name: None,
        region: args.region.clone(),
        node_pool: None,
        server: None,
    };
    let mut setup = Setup::check(&args.machine, place, console)?;
    let (config, is_new) = (&setup.config, setup.machine.grant()?.is_none());
    let store = Store::of(|name| if name == "HOME" { own_home() } else { environment(name) })?;
    checks::writable(store.dir())?;
    let founder = Founder {
        name: config.node_name(),
        region: config.region.clone(),
        address: network::advertised(config)?,
        certificate_lifetime: args.certificate_lifetime.unwrap_or(CERTIFICATE_LIFETIME),
    };
    let founded = enrollment::found(&setup.machine, &founder)?;
    let grant = setup.machine.grant()?.expect("a founder has a grant");
    // The agent's first start takes the management token out of the data directory, so it is saved before that.
    if let Some(founded) = &founded {
        let url = format!("https://{}", config.http_advertise(config.ports.http)?);
        let context = Context {
            addresses: vec![url.clone()],
            servers: vec![url],
            server_name: server_name(&grant.region),
            has_ca: true,
            token: founded.management_token.clone(),
            ..Context::default()
        };
        store.save(&context_name(founded), &context, &founded.ca_pem)?;
        store.make_current(&context_name(founded))?;
    }
    let outcome = setup.finish(&grant, is_new).await?;
    if args.json {
        console.raw_line(format!("{:#}", as_json(&setup.config, founded.as_ref(), &outcome)?));
        return Ok(());
    }
    setup.report(&outcome);
    console
        .line(founded.map_or_else(|| Ok(reminder(&setup)), |founded| next_steps(&setup.config, &founded))?);
    Ok(())
}

/// cloud-init sets no `HOME`, and `sudo -E` keeps that of a user who could not read root's files.
fn own_home() -> Option<String> {
    let is_foreign = |home: &String| std::fs::metadata(home).is_ok_and(|dir| dir.uid() != geteuid().as_raw());
    let set = environment("HOME").filter(|home| !home.is_empty() && !is_foreign(home));
    set.or_else(|| Some(User::from_uid(geteuid()).ok()??.dir.to_str()?.to_owned()))
}

/// Each cluster gets another name, so that a new one never replaces the token that a restore of the old one needs.
fn context_name(founded: &Founded) -> String {
    format!("cluster-{:.8}", founded.ca_pin)
}

fn as_json(config: &Config, founded: Option<&Founded>, outcome: &Outcome) -> Result<Value, SetupError> {
    Ok(json!({
        "Changed": outcome.has_changed,
        "StartCommand": outcome.start_command,
        "Address": format!("https://{}", config.http_advertise(config.ports.http)?),
        "JoinAddress": config.rpc_advertise(config.ports.rpc)?,
        "Context": founded.map(context_name),
        "CAPin": founded.map(|founded| &founded.ca_pin),
        "ManagementToken": founded.map(|founded| &founded.management_token),
        "JoinTokens": founded.map(|founded| Vec::from_iter(founded.join_tokens.iter().map(Token::reveal))),
        "BackupKey": founded.map(|founded| &founded.backup_key),
    }))
}

fn next_steps(config: &Config, founded: &Founded) -> Result<String, SetupError> {
    let usual = Config::default().ports;
    let short = |address: String, port: u16| address.trim_end_matches(&format!(":{port}")).to_owned();
    let rpc = short(config.rpc_advertise(config.ports.rpc)?, usual.rpc);
    let http = short(config.http_advertise(config.ports.http)?, usual.http);
    let Founded { ca_pin, management_token, backup_key, join_tokens, .. } = founded;
    let joins: Vec<_> = join_tokens
        .iter()
        .map(|token| format!("  {}", drover("cluster join").argument(&rpc).argument(token.reveal())))
        .collect();
    let joins = joins.join("\n");
    let add = drover("context add")
        .flag("-ca-pin", ca_pin)
        .argument(context_name(founded))
        .argument(http)
        .argument(management_token);
    Ok(format!(
        "
Run one of these as root on each of two more machines, within an hour:

{joins}

Run this on your workstation. Its last word is the management token. Leave that out and paste it
when the command asks, so that it stays out of your shell's history:

  {add}

Store that line and this backup key away from the cluster. A restore needs both:

  {backup_key}"
    ))
}

fn reminder(setup: &Setup<'_>) -> String {
    format!(
        "
The user who first ran this command has a context on this machine, and can run:

  drover cluster token create -role both   # prints a join command
  drover cluster ca show                   # prints the pin for \"drover context add\"
  drover context env                       # prints the management token

The backup key is in {}.",
        setup.machine.backup_key_file().display()
    )
}
