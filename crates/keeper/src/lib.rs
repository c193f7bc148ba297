//! What a node does beside its proxy of the ingress: it answers the CA's challenges, orders certificates, and asks for
//! the hosts as a visitor would. See `docs/internals/ingress.md`.
//!
//! It does not know how the proxy runs, or how the servers choose routes. It follows an [`Assignment`], and keeps all
//! that must last in variables.

mod challenges;
mod network;
mod orders;
mod variables;
mod watch;

use std::net::SocketAddr;
use std::sync::Arc;

use model::ingress::Assignment;

use network::ProxyNetwork;
pub use variables::Api;
use variables::Variables;

/// The latest assignment.
pub type Assignments = tokio::sync::watch::Receiver<Arc<Assignment>>;

/// The most characters of a text that a CA or a library has chosen.
const TEXT_MAX: usize = 400;

/// A running proxy.
pub struct Proxy {
    pub node_id: String,
    /// Its process, whose network has the two ports on its loopback.
    pub pid: i32,
    pub challenge_port: u16,
    pub metrics_port: u16,
    /// Where visitors reach it.
    pub https: SocketAddr,
}

/// Works until it is dropped.
pub async fn run(proxy: Proxy, api: Arc<dyn Api>, assignments: Assignments) {
    let (variables, network) = (Variables::new(api), ProxyNetwork::of(proxy.pid));
    let challenges = challenges::Responder::default();
    tokio::join!(
        challenges.serve(&network, proxy.challenge_port, &assignments),
        orders::run(variables.clone(), assignments.clone()),
        orders::follow_renewal_information(&variables, assignments.clone()),
        orders::remove_unused(&variables, &assignments),
        watch::run(&proxy, &network, &challenges, &variables, assignments.clone()),
    );
}

/// Seconds since 1970.
fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

fn printable(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(TEXT_MAX).collect()
}
