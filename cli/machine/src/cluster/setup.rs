//! The steps that `cluster init` and `cluster join` share: check the machine, write its configuration, start its agent.
//!
//! The machine gets its keys between the first two. The configuration comes after them, so an agent that starts at any
//! moment finds the keys that its configuration needs.

use super::config_dir::{self, ConfigDir};
use super::error::SetupError;
use super::flags::{MachineFlags, dir_or};
use super::network::{self, Addresses, Interfaces};
use super::text::{self, Place};
use super::{checks, firewall, presence, systemd};
use commands::console::Console;
use model::shell::drover;

use config::Config;
use enrollment::{Grant, MachineDir};
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct Setup<'a> {
    flags: &'a MachineFlags,
    console: Console,
    place: Place,
    dir: ConfigDir,
    /// The addresses for a new file. `None` if the present file stays.
    addresses: Option<Addresses>,
    /// What the agent will read.
    pub(super) config: Config,
    pub(super) machine: MachineDir,
}

/// What a command has done.
pub(super) struct Outcome {
    pub(super) has_changed: bool,
    /// The command that the user has to run, unless the agent runs.
    pub(super) start_command: Option<String>,
}

impl<'a> Setup<'a> {
    /// Makes every check that needs no token, and changes nothing.
    pub(super) fn check(
        flags: &'a MachineFlags,
        place: Place,
        console: Console,
    ) -> Result<Setup<'a>, SetupError> {
        let dir = ConfigDir::open(dir_or(flags.config_dir.as_deref(), config_dir::USUAL))?;
        let (config, addresses) = match dir.kept()? {
            Some(config) => {
                checks::has_its_address(&config)?;
                (config, None)
            }
            None => {
                text::check(flags, &place)?;
                checks::writable(&dir.path)?;
                let interfaces = Interfaces::read()?;
                let addresses = interfaces.around(match (flags.advertise, &place.server) {
                    (Some(ip), _) => ip,
                    (None, Some(server)) => network::towards(server)?,
                    (None, None) => interfaces.choose(console)?,
                })?;
                (dir.with(&text::of(flags, &place, addresses))?, Some(addresses))
            }
        };
        checks::writable(Path::new(&config.data_dir))?;
        let machine = MachineDir::of(&config.data_dir);
        let setup = Setup { flags, console, place, dir, addresses, config, machine };
        if setup.machine.grant()?.is_none() {
            setup.check_new_machine()?;
        }
        Ok(setup)
    }

    /// Writes the configuration and starts the agent. `is_new` says that this run has got the grant.
    pub(super) async fn finish(&mut self, grant: &Grant, is_new: bool) -> Result<Outcome, SetupError> {
        self.configure(grant, is_new)?;
        let has_opened = firewall::prepare(&self.config, self.place.server.as_deref(), self.console).await?;
        let mut has_changed = is_new || self.addresses.is_some();
        let has_unit = self.dir.is_usual() && systemd::has_unit();
        if self.flags.no_start || !has_unit {
            let command = match has_unit {
                true => "systemctl enable --now drover".to_owned(),
                false => drover("agent").flag("-config", self.dir.path.display()).to_string(),
            };
            let runs = !has_changed && presence::probe(&self.config, &self.machine).await.is_ok();
            return Ok(Outcome {
                has_changed: has_changed || has_opened,
                start_command: (!runs).then_some(command),
            });
        }
        has_changed |= systemd::start(has_changed)?;
        let waited = presence::wait(&self.config, &self.machine, self.flags.timeout.unwrap_or(TIMEOUT)).await;
        waited.map_err(SetupError::Absent)?;
        Ok(Outcome { has_changed: has_changed || has_opened, start_command: None })
    }

    pub(super) fn report(&self, outcome: &Outcome) {
        let role = match (self.config.server.enabled, self.config.client.enabled) {
            (true, true) => "a server and a node",
            (true, false) => "a server",
            (false, _) => "a node",
        };
        let (name, file) = (self.config.node_name(), self.dir.file());
        let unchanged = if outcome.has_changed { "" } else { "Nothing changed. " };
        let state = if outcome.start_command.is_some() { "is set up" } else { "is in the cluster" };
        self.console
            .line(format!("{unchanged}{name} {state} as {role}. Its configuration is {}.", file.display()));
        if let Some(command) = &outcome.start_command {
            self.console.line(format!("\nStart its agent with:\n\n  {command}"));
        }
    }

    /// A member's data and ports are those of its own agent, so these checks are only for other machines.
    fn check_new_machine(&self) -> Result<(), SetupError> {
        for dir in [self.config.server_dir(), self.config.client_state_dir()] {
            if checks::has_data(&dir)? {
                return Err(SetupError::ForeignData(dir));
            }
        }
        self.refuse([self.flags.contradicted_by(&self.config), self.misfits()].concat())?;
        self.backup_dir().map_or(Ok(()), checks::writable)?;
        checks::ports_are_free(&self.config)
    }

    fn backup_dir(&self) -> Option<&Path> {
        let path = &self.config.server.snapshot_schedule.as_ref()?.path;
        (!path.is_empty()).then(|| Path::new(path))
    }

    fn configure(&mut self, grant: &Grant, is_new: bool) -> Result<(), SetupError> {
        let ignored = Vec::from_iter(
            self.place.region.as_ref().filter(|region| **region != grant.region).map(|_| "-region"),
        );
        self.place = Place {
            role: grant.machine.role,
            name: Some(grant.machine.name.clone()),
            region: Some(grant.region.clone()),
            node_pool: Some(grant.machine.node_pool.clone()).filter(|pool| !pool.is_empty()),
            server: self.place.server.take(),
        };
        if let Some(addresses) = self.addresses {
            let text = text::of(self.flags, &self.place, addresses);
            self.config = self.dir.with(&text)?;
            self.refuse(self.misfits())?;
            // Only a leader would make it, and a script that fetches the backups asks every server.
            if let Some(dir) = self.backup_dir() {
                DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(SetupError::file(dir))?;
            }
            self.dir.write(&text)?;
            self.warn_of(addresses);
        } else if is_new {
            self.refuse(self.misfits())?;
        }
        for what in [ignored, self.flags.contradicted_by(&self.config)].concat() {
            self.warn(&format!("This machine is set up already, so {what} has no effect. \"drover cluster reset\" starts over."));
        }
        self.misfits().iter().for_each(|what| self.warn(&format!("The configuration does not fit {what}.")));
        checks::lacks(&self.config).into_iter().for_each(|lack| self.warn(lack));
        Ok(())
    }

    /// What the machine's place needs, and a file that stays does not give it.
    fn misfits(&self) -> Vec<&'static str> {
        let (config, Place { role, name, region, node_pool, .. }) = (&self.config, &self.place);
        let fits =
            |wanted: &Option<String>, value: &str| wanted.as_ref().is_none_or(|wanted| wanted == value);
        let needs = [
            (config.tls.managed && config.acl.enabled, "a cluster with managed TLS and ACLs"),
            (
                (config.server.enabled, config.client.enabled) == (role.is_server(), role.is_node()),
                "the machine's role",
            ),
            (fits(name, &config.node_name()), "the machine's name"),
            (fits(region, &config.region), "the cluster's region"),
            (!role.is_node() || fits(node_pool, &config.client.node_pool), "the token's node pool"),
        ];
        needs.into_iter().filter(|(is_met, _)| !is_met).map(|(_, what)| what).collect()
    }

    fn refuse(&self, misfits: Vec<&str>) -> Result<(), SetupError> {
        if misfits.is_empty() {
            return Ok(());
        }
        Err(SetupError::Contradiction { dir: self.dir.path.clone(), what: misfits.join(" and ") })
    }

    fn warn_of(&self, addresses: Addresses) {
        let agent = addresses.agent;
        if !runtime::network::is_private(agent) {
            self.warn(&format!(
                "The agent listens on the public address {agent}. Its metrics need no token and show the names of \
                 jobs, so limit port {} in a firewall.",
                self.config.ports.http
            ));
        }
        if addresses.tasks.is_none() && self.config.client.enabled {
            let tasks = addresses.task_interface();
            self.warn(&format!(
                "This machine has no private address, so tasks' ports are published on {tasks}. Other machines reach \
                 only the ports that say host_network = \"public\"."
            ));
        }
    }

    fn warn(&self, sentence: &str) {
        self.console.error(format!("Warning: {sentence}"));
    }
}
