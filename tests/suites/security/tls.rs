//! TLS in a live cluster. This file makes certificates and applies them as an operator does.

mod commands;
pub(crate) mod roles;
mod rotation;

use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::process::{self, Signal};

use crate::setups::servers::logged;
use tests::bin;

const CA: &str = "nomad-agent-ca.pem";
const ALL_ON: &str = "http = true\nrpc = true\nverify_server_hostname = true\nverify_https_client = true";

/// A directory with an authority and a certificate for each role.
struct Authority(TempDir);

impl Authority {
    fn made_by(program: &Path) -> Authority {
        let authority = Authority(tempfile::tempdir().unwrap());
        for words in ["ca create", "cert create -server", "cert create -client", "cert create -cli"] {
            output(&mut authority.command(program, &format!("tls {words}"))).unwrap();
        }
        authority
    }

    fn file(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// A command that runs in this directory with the command line's certificate.
    fn command(&self, program: &Path, words: &str) -> Command {
        let mut command = Command::new(program);
        command.args(words.split(' ')).current_dir(self.0.path()).env("XDG_CONFIG_HOME", self.0.path());
        command.env("NOMAD_CACERT", CA).env("NOMAD_CLIENT_CERT", "global-cli-nomad.pem");
        command.env("NOMAD_CLIENT_KEY", "global-cli-nomad-key.pem");
        command
    }

    /// Runs a command against an agent over HTTPS.
    fn ask(&self, cluster: &Cluster, agent: usize, words: &str) -> Result<String, String> {
        output(self.command(bin(), words).env("NOMAD_ADDR", https(cluster, agent)))
    }

    /// Replaces the `tls` block of an agent, and waits until the agent has reloaded it or failed to.
    async fn apply(&self, cluster: &Cluster, agent: usize, ca_file: &str, switches: &str) {
        let role = if cluster.running_servers().contains(&agent) { "server" } else { "client" };
        let (path, stem) =
            (cluster.dir().join(format!("{role}{agent}.hcl")), self.file(&format!("global-{role}-nomad")));
        let before = fs::read_to_string(&path).unwrap();
        let files =
            format!("ca_file = {ca_file:?}\ncert_file = \"{stem}.pem\"\nkey_file = \"{stem}-key.pem\"");
        fs::write(
            path,
            format!("{}tls {{\n{files}\n{switches}\n}}\n", before.split("tls {").next().unwrap()),
        )
        .unwrap();
        logged(cluster, agent, "agent started").await;
        let reloads = || {
            ["configuration reloaded", "reload failed"].map(|text| cluster.log(agent).matches(text).count())
        };
        let known = reloads();
        process::send(cluster.pid(agent).unwrap(), Signal::Reload).unwrap();
        eventually("a reload", async || (reloads() != known).then_some(()).ok_or(known)).await;
    }
}

fn https(cluster: &Cluster, agent: usize) -> String {
    cluster.address(agent).replace("http", "https")
}

/// What a command prints, as an error if it fails.
fn output(command: &mut Command) -> Result<String, String> {
    crate::setups::servers::text_of(&command.output().unwrap())
}
