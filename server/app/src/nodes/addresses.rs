//! Lists the addresses of the cluster's machines once for all sessions, since each node with a public link follows them.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::IpAddr;
use std::sync::Arc;

use model::node::addresses::machine_at;
use parking_lot::Mutex;
use sorting::Inserted;
use state::{State, Table};

use crate::App;

#[derive(Default)]
pub struct MachineAddresses(Mutex<Option<Arc<Listing>>>);

pub struct Listing {
    pub addresses: BTreeSet<IpAddr>,
    pub digest: u64,
    /// The index of the nodes, and the servers' addresses.
    source: (u64, Vec<String>),
}

impl MachineAddresses {
    pub fn of(&self, app: &App, state: &State) -> Arc<Listing> {
        let servers = Vec::from_iter(app.raft.members().into_iter().map(|member| member.rpc_addr));
        let source = (state.last_index(&[Table::Nodes]).max(state.restored_index()), servers);
        let mut last = self.0.lock();
        if let Some(last) = last.as_ref().filter(|last| last.source == source) {
            return Arc::clone(last);
        }
        let of_nodes = state.nodes().flat_map(|node| {
            let networks = node.resources.networks.iter().filter(|network| !network.is_local());
            networks.map(|network| network.ip.as_str()).chain([node.machine()])
        });
        let all = of_nodes.chain(source.1.iter().map(|address| machine_at(address)));
        let addresses: BTreeSet<IpAddr> = all.filter_map(|address| address.parse().ok()).inserted();
        let digest = BuildHasherDefault::<DefaultHasher>::new().hash_one(&addresses);
        Arc::clone(last.insert(Arc::new(Listing { addresses, digest, source })))
    }
}
