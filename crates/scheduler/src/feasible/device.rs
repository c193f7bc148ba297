//! Matches device requests against a node's devices and assigns instances.

use std::collections::BTreeMap;

use model::job::{Operand, RequestedDevice};
use model::node::NodeDevice;
use model::resources::fit::Dimension;
use model::resources::used::{Instance, Used};
use model::resources::{AllocatedDevice, devices};
use model::{Node, TaskGroup};
use sorting::SliceOrder;

use super::quantity::compare;

/// The reason under which nodes without a device are counted.
pub const MISSING_DEVICES: &str = "missing devices";

/// The device requests of a group's tasks.
pub struct Devices<'a> {
    asks: Vec<(&'a str, &'a RequestedDevice)>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct DeviceAssignment {
    pub by_task: BTreeMap<String, Vec<AllocatedDevice>>,
    /// Affinity score from −1 to 1; `None` without affinities.
    pub score: Option<f64>,
}

impl<'a> Devices<'a> {
    pub fn of(group: &'a TaskGroup) -> Self {
        let of_task =
            |task: &'a model::Task| task.resources.devices.iter().map(move |ask| (task.name.as_str(), ask));
        Devices { asks: group.tasks.iter().flat_map(of_task).collect() }
    }

    pub fn is_empty(&self) -> bool {
        self.asks.is_empty()
    }

    pub fn has_affinities(&self) -> bool {
        self.asks.iter().any(|(_, ask)| !ask.affinities.is_empty())
    }

    /// Why a node could not satisfy the requests even if it were empty.
    pub fn reason_against(&self, node: &Node) -> Option<String> {
        self.choose(node, &Used::default()).err().map(|_| MISSING_DEVICES.to_owned())
    }

    /// Chooses instances of the best devices that are free.
    pub fn choose(&self, node: &Node, used: &Used) -> Result<DeviceAssignment, Dimension> {
        let mut chosen = DeviceAssignment::default();
        if self.asks.is_empty() {
            return Ok(chosen);
        }
        let mut taken: Vec<Instance> = Vec::new();
        let (mut matched, mut weights) = (0.0, 0.0);
        // A request that many instances can serve must not take the only ones that serve another.
        let mut order: Vec<_> = self.asks.iter().enumerate().collect();
        order.order_by_cached_key(|(_, (_, ask))| candidates(node, ask, used).count());
        let mut given = vec![Vec::new(); self.asks.len()];
        for (at, (_, ask)) in order {
            let (score, instances) = best_instances(node, ask, used, &taken)
                .ok_or_else(|| Dimension::Devices("no devices match request".to_owned()))?;
            matched += score;
            weights += ask.affinities.iter().map(weight).map(f64::abs).sum::<f64>();
            given[at].extend(allocated(&instances));
            taken.extend(instances);
        }
        for ((task, _), devices) in self.asks.iter().zip(given) {
            chosen.by_task.entry((*task).to_owned()).or_default().extend(devices);
        }
        chosen.score = (weights > 0.0).then(|| matched / weights);
        Ok(chosen)
    }
}

/// The free instances that can serve a request.
fn candidates<'a>(
    node: &'a Node,
    ask: &'a RequestedDevice,
    used: &'a Used,
) -> impl Iterator<Item = (&'a NodeDevice, Instance)> {
    let named = node.resources.devices.iter().filter(|device| devices::named(device, &ask.name));
    let free = named.flat_map(|device| devices::free(device, used).map(move |instance| (device, instance)));
    free.filter(|(device, instance)| serves(device, &instance.id, ask))
}

/// The free instances that meet the most affinities, and their mean score. They are of one model if one has enough,
/// and else of one vendor.
fn best_instances(
    node: &Node,
    ask: &RequestedDevice,
    used: &Used,
    taken: &[Instance],
) -> Option<(f64, Vec<Instance>)> {
    let wanted = usize::try_from(ask.count.unwrap_or(1)).unwrap_or(usize::MAX);
    let named = || node.resources.devices.iter().filter(|device| devices::named(device, &ask.name));
    let left = candidates(node, ask, used).filter(|(_, instance)| !taken.contains(instance));
    let mut free: Vec<_> =
        left.map(|(device, instance)| (preference(device, &instance.id, ask), instance)).collect();
    free.order_by(|(one, _), (other, _)| other.total_cmp(one));
    let best_of = |mixes_models: bool| {
        let mut by_kind = BTreeMap::<_, Vec<_>>::new();
        for entry @ (_, own) in &free {
            by_kind.entry((&own.vendor, (!mixes_models).then_some(&own.name))).or_default().push(entry);
        }
        let choices = named().filter_map(|device| {
            let alike = by_kind
                .remove(&(&device.vendor, (!mixes_models).then_some(&device.name)))
                .unwrap_or_default();
            let (scores, instances): (Vec<f64>, Vec<Instance>) =
                alike.into_iter().take(wanted).cloned().unzip();
            (instances.len() == wanted)
                .then(|| (scores.iter().sum::<f64>() / wanted.max(1) as f64, instances))
        });
        choices.reduce(|best, next| if next.0 > best.0 { next } else { best })
    };
    best_of(false).or_else(|| best_of(true))
}

/// One entry for each model.
fn allocated(instances: &[Instance]) -> impl Iterator<Item = AllocatedDevice> {
    let mut models: BTreeMap<&str, AllocatedDevice> = BTreeMap::new();
    for Instance { vendor, kind, name, id } in instances {
        let (vendor, kind) = (vendor.clone(), kind.clone());
        let first = AllocatedDevice { vendor, kind, name: name.clone(), device_ids: Vec::new() };
        models.entry(name).or_insert(first).device_ids.push(id.clone());
    }
    models.into_values()
}

fn serves(device: &NodeDevice, id: &str, ask: &RequestedDevice) -> bool {
    ask.constraints
        .iter()
        .all(|constraint| holds(device, id, &constraint.l_target, &constraint.operand, &constraint.r_target))
}

/// Sum of the weights of the affinities that an instance meets.
fn preference(device: &NodeDevice, id: &str, ask: &RequestedDevice) -> f64 {
    let met = ask
        .affinities
        .iter()
        .filter(|affinity| holds(device, id, &affinity.l_target, &affinity.operand, &affinity.r_target));
    met.map(weight).sum()
}

fn weight(affinity: &model::job::Affinity) -> f64 {
    affinity.weight.unwrap_or(crate::rank::affinity::DEFAULT_WEIGHT) as f64
}

/// A rule about `${device.ids}` chooses instances, so it is tested with the id of each.
fn holds(device: &NodeDevice, id: &str, l_target: &str, operand: &str, r_target: &str) -> bool {
    let Some(operand) = Operand::parse(operand) else {
        return false;
    };
    let (left, right) = (resolve(device, id, l_target), resolve(device, id, r_target));
    match (operand, left, right) {
        (Operand::SetContainsAll, Some(left), Some(right)) if l_target == "${device.ids}" => {
            compare(&left, Operand::SetContainsAny, &right)
        }
        (Operand::IsSet, left, _) => left.is_some(),
        (Operand::IsNotSet, left, _) => left.is_none(),
        (operand, Some(left), Some(right)) => compare(&left, operand, &right),
        (Operand::NotEqual, left, right) => left.is_some() != right.is_some(),
        _ => false,
    }
}

fn resolve(device: &NodeDevice, id: &str, target: &str) -> Option<String> {
    let Some(name) = target.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) else {
        return Some(target.to_owned());
    };
    match name {
        "device.vendor" => Some(device.vendor.clone()),
        "device.type" => Some(device.kind.clone()),
        "device.model" => Some(device.name.clone()),
        "device.ids" => Some(id.to_owned()),
        _ => device.attributes.get(name.strip_prefix("device.attr.")?).cloned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Task;
    use model::job::{Affinity, Constraint, Resources};
    use model::node::DeviceInstance;

    fn node() -> Node {
        let device = |name: &str, memory: &str, ids: &[&str]| NodeDevice {
            vendor: "nvidia".into(),
            kind: "gpu".into(),
            name: name.into(),
            attributes: [("memory".into(), memory.into())].into(),
            instances: ids.iter().map(|id| DeviceInstance { id: (*id).into(), healthy: true }).collect(),
        };
        let mut node = Node::default();
        node.resources.devices = vec![device("small", "4 GiB", &["a"]), device("big", "16 GiB", &["b", "c"])];
        node
    }

    fn group(ask: RequestedDevice) -> TaskGroup {
        let resources = Resources { devices: vec![ask].into(), ..Resources::default() };
        TaskGroup {
            tasks: vec![Task { name: "t".into(), resources, ..Task::default() }],
            ..TaskGroup::default()
        }
    }

    fn ask(count: u64) -> RequestedDevice {
        RequestedDevice { name: "nvidia/gpu".into(), count: Some(count), ..RequestedDevice::default() }
    }

    #[test]
    fn free_instances_of_one_model_are_assigned() {
        let group = group(ask(2));
        let devices = Devices::of(&group);
        let chosen = devices.choose(&node(), &Used::default()).unwrap();
        assert_eq!(chosen.by_task["t"][0].device_ids, ["b", "c"]);
        let held =
            Instance { vendor: "nvidia".into(), kind: "gpu".into(), name: "big".into(), id: "c".into() };
        let used = Used { devices: vec![held], ..Used::default() };
        assert_eq!(devices.choose(&node(), &used).unwrap().by_task["t"].len(), 2);
    }

    fn ids(ask: RequestedDevice) -> Option<Vec<String>> {
        let mut chosen = Devices::of(&group(ask)).choose(&node(), &Used::default()).ok()?;
        Some(chosen.by_task.remove("t")?.into_iter().flat_map(|model| model.device_ids).collect())
    }

    #[test]
    fn models_are_mixed_only_if_none_has_enough() {
        assert_eq!((ids(ask(3)).unwrap(), ids(ask(4))), (["b", "c", "a"].map(String::from).into(), None));
    }

    #[test]
    fn a_constraint_on_ids_chooses_instances() {
        for (operand, value, count, wanted) in [
            ("set_contains", "c", 1, "c"),
            ("set_contains", "a,c", 2, "c a"),
            ("set_contains", "c", 2, ""),
            ("set_contains_any", "c,z", 1, "c"),
            ("=", "c", 1, "c"),
            ("!=", "b", 2, "c a"),
        ] {
            let rule = Constraint {
                l_target: "${device.ids}".into(),
                operand: operand.into(),
                r_target: value.into(),
            };
            let found = ids(RequestedDevice { constraints: vec![rule].into(), ..ask(count) });
            assert_eq!(found.unwrap_or_default().join(" "), wanted, "{operand} {value}");
        }
    }

    #[test]
    fn the_request_with_the_fewest_candidates_is_served_first() {
        let mut group = group(ask(1));
        let small = RequestedDevice { name: "nvidia/gpu/small".into(), ..ask(1) };
        group.tasks[0].resources.devices = vec![ask(1), small].into();
        let chosen = Devices::of(&group).choose(&node(), &Used::default()).unwrap();
        let ids: Vec<_> = chosen.by_task["t"].iter().flat_map(|model| &model.device_ids).collect();
        assert_eq!(ids, ["b", "a"]);
    }

    #[test]
    fn constraints_and_affinities_of_attributes() {
        let constraint = Constraint {
            l_target: "${device.attr.memory}".into(),
            operand: ">".into(),
            r_target: "20 GiB".into(),
        };
        let group_of = |ask| group(ask);
        let none = group_of(RequestedDevice { constraints: vec![constraint].into(), ..ask(1) });
        assert_eq!(Devices::of(&none).reason_against(&node()).as_deref(), Some(MISSING_DEVICES));
        let affinity = Affinity {
            l_target: "${device.model}".into(),
            operand: "=".into(),
            r_target: "big".into(),
            weight: Some(50),
        };
        let one = group_of(RequestedDevice { affinities: vec![affinity].into(), ..ask(1) });
        let chosen = Devices::of(&one).choose(&node(), &Used::default()).unwrap();
        assert_eq!((chosen.by_task["t"][0].name.as_str(), chosen.score), ("big", Some(1.0)));
    }
}
