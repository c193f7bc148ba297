//! Merges policies and answers what they allow.
//!
//! Rules for the same name add up, and `deny` among them wins. An exact name beats every pattern. Of several patterns
//! the one with the most literal characters counts, and of equals the last in byte order, as in Nomad.
//!
//! The ingress's namespace holds the private keys of all teams' hosts, so a pattern only lets a caller look at its jobs.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::ingress;
use model::name_rules::glob;

use crate::capability::Granted;
use crate::{Capability, Policy, Scope};

/// All that a pattern can grant in the ingress's namespace. None of these runs code there, or reads a task's files.
pub(crate) const PATTERNS_GRANT_IN_INGRESS: &[Capability] = &[
    Capability::Deny,
    Capability::ListJobs,
    Capability::ParseJob,
    Capability::ReadJob,
    Capability::ReadLogs,
    Capability::ReadJobScaling,
    Capability::ListScalingPolicies,
    Capability::ReadScalingPolicy,
    Capability::CsiListVolume,
    Capability::CsiReadVolume,
    Capability::HostVolumeRead,
];

/// What one caller may do. The default allows nothing. A clone is O(1).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rights {
    management: bool,
    rules: Option<Arc<BTreeMap<Scope, Rules>>>,
    workload: Option<Arc<Workload>>,
}

/// The task behind a workload identity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    pub namespace: String,
    /// For a dispatched or periodic job, the id of its parent.
    pub job: String,
    pub group: String,
    pub task: String,
}

/// The rules of one scope by name. The name of a variable is its namespace, NUL and its path.
#[derive(Debug, Default, PartialEq, Eq)]
struct Rules {
    exact: BTreeMap<String, Granted>,
    patterns: BTreeMap<String, Granted>,
}

impl Rights {
    /// Allows everything.
    pub const MANAGEMENT: Rights = Rights { management: true, rules: None, workload: None };

    /// What these policies allow together.
    pub fn of(policies: &[Policy]) -> Rights {
        let mut scopes = BTreeMap::<Scope, Rules>::new();
        let mut add = |scope, name: String, capabilities| {
            let rules = scopes.entry(scope).or_default();
            let rules = if name.contains('*') { &mut rules.patterns } else { &mut rules.exact };
            rules.entry(name).or_default().add(capabilities);
        };
        for block in policies.iter().flat_map(|policy| &policy.blocks) {
            add(block.scope, block.name.clone(), &block.capabilities);
            for path in &block.paths {
                add(Scope::Variable, format!("{}\0{}", block.name, path.name), &path.capabilities);
            }
        }
        Rights { rules: Some(Arc::new(scopes)), ..Rights::default() }
    }

    /// Adds what every task may do: read services, and the variables of its job, group and task.
    pub fn with_workload(self, workload: Arc<Workload>) -> Rights {
        Rights { workload: Some(workload), ..self }
    }

    pub fn is_management(&self) -> bool {
        self.management
    }

    /// Decides for a block without a label, such as `node`.
    pub fn cluster(&self, scope: Scope, capability: Capability) -> bool {
        self.named(scope, "", capability)
    }

    /// Decides for one node pool or host volume.
    pub fn named(&self, scope: Scope, name: &str, capability: Capability) -> bool {
        self.management || self.granted(scope, name).allows(capability)
    }

    /// True if the namespace grants one of the capabilities. `*` asks whether some namespace does.
    pub fn namespace(&self, name: &str, any_of: &[Capability]) -> bool {
        self.test(Scope::Namespace, name, |granted| any_of.iter().any(|wanted| granted.allows(*wanted)))
    }

    /// True if the namespace or node pool grants any capability. `*` asks whether some name does.
    pub fn anything_in(&self, scope: Scope, name: &str) -> bool {
        self.test(scope, name, Granted::allows_anything)
    }

    /// The labels of the `namespace` blocks that grant the capability, or for `None` any capability.
    pub fn namespace_labels(&self, wanted: Option<Capability>) -> Vec<String> {
        let grants = |granted: Granted| wanted.map_or(granted.allows_anything(), |one| granted.allows(one));
        let rules = self.rules(Scope::Namespace).into_iter().flat_map(Rules::all);
        rules.filter(|(_, granted)| grants(**granted)).map(|(label, _)| label.clone()).collect()
    }

    /// True if the services of the namespace may be read.
    pub fn services(&self, namespace: &str) -> bool {
        self.namespace(namespace, &[Capability::ReadJob])
            || self.workload.is_some() && !self.granted(Scope::Namespace, namespace).denies()
    }

    /// True if these are the rights of a task in the namespace.
    pub fn is_task_in(&self, namespace: &str) -> bool {
        self.workload.as_ref().is_some_and(|workload| workload.namespace == namespace)
    }

    /// Decides for one variable. Only a rule for the exact path overrides what a task may read by itself.
    pub fn variable(&self, namespace: &str, path: &str, capability: Capability) -> bool {
        if path == crate::NOTIFICATIONS_VARIABLE {
            return false;
        }
        if self.management {
            return true;
        }
        let name = format!("{namespace}\0{path}");
        let by_identity = matches!(capability, Capability::Read | Capability::List)
            && self.workload.as_ref().is_some_and(|workload| workload.owns(namespace, path))
            && self.rules(Scope::Variable).is_none_or(|rules| !rules.exact.contains_key(&name));
        by_identity
            || name.matches('\0').count() == 1 && self.granted(Scope::Variable, &name).allows(capability)
    }

    /// True if a block with exactly this label has rules for variables, which Nomad requires for searching them.
    pub fn searches_variables(&self, namespace: &str) -> bool {
        let mut names = self.rules(Scope::Variable).into_iter().flat_map(Rules::all);
        self.management
            || names.any(|(name, _)| namespace == "*" || name.split('\0').next() == Some(namespace))
    }

    fn test(&self, scope: Scope, name: &str, passes: impl Fn(Granted) -> bool) -> bool {
        match name {
            _ if self.management => true,
            "*" => self.rules(scope).into_iter().flat_map(Rules::all).any(|(_, granted)| passes(*granted)),
            _ => passes(self.granted(scope, name)),
        }
    }

    fn granted(&self, scope: Scope, name: &str) -> Granted {
        let Some(rules) = self.rules(scope) else { return Granted::default() };
        let is_of_ingress = |name: &str| name.split('\0').next() == Some(ingress::NAMESPACE);
        match scope {
            Scope::Namespace if is_of_ingress(name) && !rules.exact.contains_key(name) => {
                rules.closest(name, |_, _| true).only(PATTERNS_GRANT_IN_INGRESS)
            }
            Scope::Variable if is_of_ingress(name) => {
                rules.closest(name, |pattern, granted| is_of_ingress(pattern) || granted.denies())
            }
            _ => rules.closest(name, |_, _| true),
        }
    }

    fn rules(&self, scope: Scope) -> Option<&Rules> {
        self.rules.as_ref()?.get(&scope)
    }
}

impl Rules {
    fn all(&self) -> impl Iterator<Item = (&String, &Granted)> {
        self.exact.iter().chain(&self.patterns)
    }

    /// What the closest rule grants. Of the patterns, only those are tried for which `counts` is true.
    fn closest(&self, name: &str, counts: impl Fn(&str, Granted) -> bool) -> Granted {
        let closest = self.exact.get(name).or_else(|| {
            let fitting = self.patterns.iter().filter(|(pattern, granted)| {
                counts(pattern, **granted) && glob(pattern.as_bytes(), name.as_bytes())
            });
            Some(fitting.max_by_key(|(pattern, _)| pattern.len() - pattern.matches('*').count())?.1)
        });
        closest.copied().unwrap_or_default()
    }
}

impl Workload {
    fn owns(&self, namespace: &str, path: &str) -> bool {
        let mut rest = path.strip_prefix("nomad/jobs").filter(|_| namespace == self.namespace);
        for part in [&self.job, &self.group, &self.task] {
            if rest != Some("") {
                rest = rest.and_then(|rest| rest.strip_prefix('/')?.strip_prefix(part.as_str()));
            }
        }
        rest == Some("")
    }
}
