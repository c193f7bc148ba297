//! Chooses what each short name means to the tasks of one job. Pure.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use drivers::ShortName;
use model::job::service_names::is_short;
use model::job::{Service, ServiceProvider};
use model::node::CONSUL_ADDRESS_ATTRIBUTE;
use model::{Job, Node};
use sorting::Inserted;

/// The address of a job's own service that has no instance. A connection to it fails at once, while one to `0.0.0.0`
/// would reach the caller itself, and a name without an address would go to the machine's resolvers.
const NOWHERE: Ipv4Addr = Ipv4Addr::BROADCAST;

pub(super) struct Caller {
    job_id: String,
    declared: BTreeSet<String>,
}

impl Caller {
    pub(super) fn of(job: &Job, node: &Node) -> Caller {
        // The servers do not know the instances that go to a Consul.
        let has_consul = node.attributes.contains_key(CONSUL_ADDRESS_ATTRIBUTE);
        let is_listed = |service: &Service| !has_consul || service.provider == ServiceProvider::Nomad;
        let declared = job.service_names(is_listed).map(|(name, _)| name).filter(|name| is_short(name));
        Caller { job_id: job.id.clone(), declared: declared.inserted() }
    }

    /// Each entry has a job, a name and an address. Those without a job stand for all jobs together.
    pub(super) fn choose(&self, entries: &[(&str, &str, &str)]) -> Vec<ShortName> {
        let of_job = |id: &str| {
            let own = entries.iter().filter(|(job, ..)| *job == id);
            Vec::from_iter(
                own.filter_map(|(_, name, address)| Some(((*name).to_owned(), address.parse().ok()?))),
            )
        };
        let (mut names, mut of_all): (Vec<ShortName>, Vec<ShortName>) = (of_job(&self.job_id), of_job(""));
        // A server before release 0.6 names no jobs.
        let is_older = entries.iter().all(|(job, ..)| job.is_empty());
        let served: BTreeSet<_> =
            if is_older { &of_all } else { &names }.iter().map(|(name, _)| name.clone()).inserted();
        of_all.retain(|(name, _)| is_older || !served.contains(name) && !self.declared.contains(name));
        names.extend(self.declared.difference(&served).map(|name| (name.clone(), NOWHERE.into())));
        names.append(&mut of_all);
        names
    }
}

#[cfg(test)]
mod tests {
    use model::TaskGroup;

    use super::*;

    fn choose(job: &str, declared: &str, entries: &[(&str, &str, &str)]) -> String {
        let services = vec![Service { name: declared.into(), ..Service::default() }].into();
        let group = TaskGroup { count: 2, services, ..TaskGroup::default() };
        let job = Job { id: job.into(), task_groups: vec![group].into(), ..Job::default() };
        let names = Caller::of(&job, &Node::default()).choose(entries);
        Vec::from_iter(names.iter().map(|(name, address)| format!("{name}={address}"))).join(" ")
    }

    #[test]
    fn a_name_means_the_jobs_own_service_also_while_that_has_no_instance() {
        let entries = [
            ("", "db", "10.0.0.1"),
            ("", "db", "10.0.0.2"),
            ("a", "db", "10.0.0.1"),
            ("b", "db", "10.0.0.2"),
        ];
        assert_eq!(choose("b", "DB", &entries), "db=10.0.0.2");
        assert_eq!(choose("b", "${meta.name}", &entries), "db=10.0.0.2");
        assert_eq!(choose("c", "db", &entries), "db=255.255.255.255");
        assert_eq!(choose("c", "my.site", &entries), "db=10.0.0.1 db=10.0.0.2");
        assert_eq!(choose("c", "m${NOMAD_ALLOC_INDEX}", &[]), "m0=255.255.255.255 m1=255.255.255.255");
    }

    #[test]
    fn the_list_of_an_older_server_stays_as_it_is() {
        assert_eq!(choose("a", "db", &[("", "db", "10.0.0.1")]), "db=10.0.0.1");
    }
}
