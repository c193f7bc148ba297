//! `cluster join`: add this machine to a cluster.

use super::error::SetupError;
use super::flags::MachineFlags;
use super::setup::Setup;
use super::text::Place;
use super::{checks, firewall, network};
use commands::command::needs_linux::CLUSTER_JOIN;
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command};
use commands::flags;
use commands::secret::{self, SecretError};
use enrollment::{Applicant, Token};
use model::shell::drover;

/// The longest label of a host name. A token has a longer one.
const LABEL_MAX: usize = 63;

flags! {
    struct ClusterJoin {
        /// Read the join token from this file
        token_file: Option<String> = value("path"),
        /// Keep this machine's key and tasks, although a restore has lost its record or the cluster has an unknown CA
        force: bool,
        machine: MachineFlags,
        address: String = argument(),
        token: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new(CLUSTER_JOIN.name, CLUSTER_JOIN.about, run)
        .usage("[options] <address> [<token>]")
        .note("The address is a server's host, with its RPC port unless that is 4647.")
        .note("The token decides whether the machine becomes a node, a server or both; \"-\" reads it from standard input.")
        .note("The command writes the agent's configuration and starts its systemd unit. It is safe to repeat.")
        .example("-token-file join.token 10.0.0.1")
        .arity(Arity::between(1, 2, "This command takes one or two arguments: <address> [<token>]"))
}

async fn run(args: &ClusterJoin, console: Console) -> Result<u8, Failure> {
    let (server, token) = (server(&args.address)?, token(args)?);
    if !token.role.is_server() && !args.machine.additional_name.is_empty() {
        return Err(SetupError::NamesOfNode.into());
    }
    let place =
        Place { role: token.role, name: None, region: None, node_pool: None, server: Some(server.clone()) };
    let mut setup = Setup::check(&args.machine, place, console)?;
    let applicant = Applicant {
        name: setup.config.node_name(),
        address: network::advertised(&setup.config)?,
        has_server_data: checks::has_data(&setup.config.server_dir())?,
        keeps_key: args.force,
    };
    let held = setup.machine.grant().map_err(SetupError::from)?;
    let joined =
        enrollment::join(&setup.machine, &server, &token, &applicant).await.map_err(
            |source| match source {
                enrollment::Error::Unreachable { .. } if !applicant.address.is_loopback() => {
                    SetupError::Unreachable { source, commands: firewall::usual_commands(&setup.config) }
                }
                source => source.into(),
            },
        )?;
    for id in &joined.namesakes {
        console.error(format!(
            "Warning: An earlier machine has the same name. If this one has its host volumes, run \"drover node reclaim\". \
             If it is gone, run \"{}\".", drover("cluster remove").argument(id)
        ));
    }
    let is_new = !joined.was_member
        || held.is_none_or(|held| {
            args.force && held.ca_pem != joined.grant.ca_pem || !held.shares_a_server_with(&joined.grant)
        });
    let outcome = setup.finish(&joined.grant, is_new).await?;
    setup.report(&outcome);
    Ok(0)
}

/// Refuses a token in the place of the address, which would otherwise go to the resolver and into an error.
fn server(address: &str) -> Result<String, SetupError> {
    let is_host = !address.is_empty()
        && !address.contains('/')
        && address.split('.').all(|label| label.len() <= LABEL_MAX);
    if !is_host || address.parse::<Token>().is_ok() {
        return Err(SetupError::NotAnAddress);
    }
    Ok(transport::with_port(address, config::Config::default().ports.rpc))
}

/// The input may hold other words too, such as all that `cluster token create` has printed.
fn token(args: &ClusterJoin) -> Result<Token, SetupError> {
    let words = secret::words(args.token.as_deref(), args.token_file.as_deref())?;
    let mut tokens = words.iter().filter(|word| word.parse::<Token>().is_ok());
    let word = tokens.next().or(words.iter().max_by_key(|word| word.len())).ok_or(SetupError::NoToken)?;
    if tokens.any(|other| other != word) {
        return Err(SecretError::Several.into());
    }
    Ok(word.parse()?)
}
