//! Decides what to order next. It is pure: the caller gives the hosts and the times.

use std::collections::{BTreeMap, VecDeque};

use model::ingress::{Assignment, Host};

/// A namespace whose orders all hang leaves room for the others.
const RUNNING_OF_NAMESPACE_MAX: usize = 3;
const RUNNING_MAX: usize = 24;
/// After a visit, the assignment shows its outcome within this many seconds.
const REST_SECONDS: u64 = 5;
/// Let's Encrypt allows an account 300 new orders in three hours, and does not count renewals. One of several
/// namespaces gets half of that.
const FIRST_ORDERS_MAX: usize = 150;
const FIRST_ORDERS_SECONDS: u64 = 3 * 3_600;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Order,
    /// This node has a younger certificate than the variable.
    WriteBack,
}

impl Step {
    /// `kept` is the time of issue of this node's own copy. Both times are seconds since 1970.
    pub(super) fn of(host: &Host, kept: Option<i64>, now: i64) -> Option<Step> {
        let is_by_hand = host.order.as_ref().is_some_and(|order| order.is_by_hand());
        if !is_by_hand && kept > host.certificate.as_ref().map(|certificate| certificate.issued_at) {
            return Some(Step::WriteBack);
        }
        let due = match (&host.order, &host.certificate) {
            (Some(order), _) => order.at,
            (None, Some(certificate)) => certificate.renew_at,
            (None, None) => 0,
        };
        (host.orders_here && host.is_registered && due <= now).then_some(Step::Order)
    }
}

/// Its times are seconds of a monotonic clock.
#[derive(Default)]
pub(super) struct Turns {
    /// The namespace of each host that is being visited.
    running: BTreeMap<String, String>,
    /// When the last visit of a host has ended.
    ended: BTreeMap<String, u64>,
    namespaces: BTreeMap<String, History>,
    visits: u64,
}

#[derive(Default)]
struct History {
    /// The number of its last visit among all.
    last_visit: u64,
    first_orders: VecDeque<u64>,
}

impl Turns {
    /// The next host to visit, which then counts as running. The namespace that has waited longest comes first.
    pub(super) fn next<'a>(
        &mut self,
        assignment: &'a Assignment,
        step: impl Fn(&Host) -> Option<Step>,
        now: u64,
    ) -> Option<&'a Host> {
        self.ended.retain(|_, at| now < *at + REST_SECONDS);
        for history in self.namespaces.values_mut() {
            history.first_orders.retain(|at| now < at + FIRST_ORDERS_SECONDS);
        }
        if self.running.len() >= RUNNING_MAX {
            return None;
        }
        let due = assignment.hosts.iter().filter_map(|host| Some((host, step(host)?)));
        let (host, step) =
            due.filter(|(host, step)| self.may_visit(assignment, host, *step)).min_by_key(|(host, _)| {
                let last_visit = self.namespaces.get(&host.namespace).map(|history| history.last_visit);
                // Within a namespace, a host that keeps failing holds up none that has not been tried.
                (
                    last_visit,
                    host.order.as_ref().map_or(0, |order| order.failures),
                    host.certificate.is_some(),
                )
            })?;
        self.visits += 1;
        let history = self.namespaces.entry(host.namespace.clone()).or_default();
        history.last_visit = self.visits;
        history.first_orders.extend(is_first_order(host, step).then_some(now));
        self.running.insert(host.name.clone(), host.namespace.clone());
        Some(host)
    }

    pub(super) fn end(&mut self, host: &str, now: u64) {
        self.running.remove(host);
        self.ended.insert(host.to_owned(), now);
    }

    fn may_visit(&self, assignment: &Assignment, host: &Host, step: Step) -> bool {
        let has_used_its_share = assignment.shares_account
            && is_first_order(host, step)
            && self
                .namespaces
                .get(&host.namespace)
                .is_some_and(|own| own.first_orders.len() >= FIRST_ORDERS_MAX);
        !has_used_its_share
            && !self.running.contains_key(&host.name)
            && !self.ended.contains_key(&host.name)
            && self.running.values().filter(|namespace| **namespace == host.namespace).count()
                < RUNNING_OF_NAMESPACE_MAX
    }
}

fn is_first_order(host: &Host, step: Step) -> bool {
    step == Step::Order && host.certificate.is_none()
}

#[cfg(test)]
mod tests {
    use model::ingress::{Certificate, Order};

    use super::*;

    fn host(namespace: &str, number: usize) -> Host {
        let name = format!("{namespace}{number}.test");
        Host {
            name,
            namespace: namespace.to_owned(),
            is_registered: true,
            orders_here: true,
            ..Host::default()
        }
    }

    fn next(turns: &mut Turns, assignment: &Assignment, now: u64) -> Option<String> {
        turns.next(assignment, |host| Step::of(host, None, 1_000), now).map(|host| host.name.clone())
    }

    #[test]
    fn a_host_is_due_by_its_order_or_else_by_its_certificate() {
        let certificate = |renew_at| Some(Certificate { issued_at: 100, renew_at, ..Certificate::default() });
        let order = |at| Some(Order { at, ..Order::default() });
        for (certificate, order, kept, expected) in [
            (None, None, None, Some(Step::Order)),
            (certificate(1_001), None, Some(100), None),
            (certificate(1_000), None, Some(100), Some(Step::Order)),
            (certificate(0), order(1_001), None, None),
            (certificate(2_000), order(0), Some(200), Some(Step::Order)),
            (certificate(0), order(1_001), Some(200), Some(Step::WriteBack)),
            (None, None, Some(200), Some(Step::WriteBack)),
        ] {
            let host = Host { certificate, order, ..host("a", 0) };
            assert_eq!(Step::of(&host, kept, 1_000), expected, "{host:?}");
        }
        assert_eq!(Step::of(&Host { orders_here: false, ..host("a", 0) }, None, 1_000), None);
        assert_eq!(Step::of(&Host { is_registered: false, ..host("a", 0) }, None, 1_000), None);
    }

    #[test]
    fn orders_that_hang_hold_up_no_other_namespace() {
        let mut assignment =
            Assignment { hosts: (0..100).map(|at| host("blog", at)).collect(), ..Assignment::default() };
        let mut turns = Turns::default();
        assert_eq!(std::iter::from_fn(|| next(&mut turns, &assignment, 0)).count(), RUNNING_OF_NAMESPACE_MAX);
        assignment.hosts.push(host("shop", 0));
        assert_eq!(next(&mut turns, &assignment, 0).as_deref(), Some("shop0.test"));
    }

    #[test]
    fn a_free_place_goes_to_the_namespace_that_has_waited_longest() {
        let teams = (0..10).flat_map(|team| (0..5).map(move |at| host(&format!("team{team}-"), at)));
        let mut assignment = Assignment { hosts: teams.collect(), ..Assignment::default() };
        let mut turns = Turns::default();
        assert_eq!(std::iter::from_fn(|| next(&mut turns, &assignment, 0)).count(), RUNNING_MAX);
        assignment.hosts.push(host("zoo", 0));
        turns.end("team0-0.test", 0);
        assert_eq!(next(&mut turns, &assignment, 0).as_deref(), Some("zoo0.test"));
    }

    #[test]
    fn one_of_several_namespaces_leaves_half_of_the_accounts_limit() {
        let mut assignment =
            Assignment { hosts: vec![host("blog", 0)], shares_account: true, ..Assignment::default() };
        let mut turns = Turns::default();
        let mut is_visited = |assignment: &Assignment, now| {
            next(&mut turns, assignment, now).inspect(|host| turns.end(host, now)).is_some()
        };
        assert_eq!((0..300).filter(|round| is_visited(&assignment, round * 10)).count(), FIRST_ORDERS_MAX);
        assert!(is_visited(&assignment, FIRST_ORDERS_SECONDS));
        assignment.hosts[0].certificate = Some(Certificate::default());
        assert!(is_visited(&assignment, FIRST_ORDERS_SECONDS + 5), "a renewal does not count");
    }
}
