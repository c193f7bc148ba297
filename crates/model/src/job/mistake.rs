//! What is wrong with a job that the servers accept. The crate `mistakes` finds these.

use crate::wire::wire;

/// The most mistakes that a job is told, of the fatal ones and of the others.
pub const MISTAKES_MAX: usize = 20;

wire! {
    /// A warning about one place of a job.
    Mistake as "JobMistake" {
        /// True if every node would refuse the task.
        "Fatal" is_fatal: bool,
        /// The name with which `-accept` passes it, such as `drops-host`. Only warnings about what may be meant have one.
        "Name" name: String = empty,
        /// The blocks and the key in a job file, such as `group:web`, `task:app`, `template:2`, `data:7`. After the colon
        /// comes a block's label, or its number among those of its type, or a line of a key's text. Numbers begin at 1.
        "Place" place: Vec<String>,
        /// The entry in `Warnings`.
        "Text" text: String,
    }
}

/// What a version does to the running cluster. Unlike other mistakes, each of these may be meant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    DropsData,
    VolumeNotKept,
    DropsHost,
    DropsRestriction,
    DropsService,
    DropsPort,
    SharesData,
    SharesHost,
    SharesService,
    SharesPort,
    AmbiguousName,
    NoIngress,
    TraefikTags,
}

impl Effect {
    const NAMES: [(Effect, &str); 13] = [
        (Effect::DropsData, "drops-data"),
        (Effect::VolumeNotKept, "volume-not-kept"),
        (Effect::DropsHost, "drops-host"),
        (Effect::DropsRestriction, "drops-restriction"),
        (Effect::DropsService, "drops-service"),
        (Effect::DropsPort, "drops-port"),
        (Effect::SharesData, "shares-data"),
        (Effect::SharesHost, "shares-host"),
        (Effect::SharesService, "shares-service"),
        (Effect::SharesPort, "shares-port"),
        (Effect::AmbiguousName, "ambiguous-name"),
        (Effect::NoIngress, "no-ingress"),
        (Effect::TraefikTags, "traefik-tags"),
    ];

    pub fn names() -> [&'static str; 13] {
        Self::NAMES.map(|(_, name)| name)
    }

    pub fn named(name: &str) -> Option<Effect> {
        Self::NAMES.into_iter().find(|(_, own)| *own == name).map(|(effect, _)| effect)
    }

    /// True if a task would start on an empty directory in place of its data. `job run` refuses that unless it is accepted.
    pub fn loses_data(self) -> bool {
        matches!(self, Effect::DropsData | Effect::VolumeNotKept)
    }

    /// The names of those that [lose data](Effect::loses_data).
    pub fn names_of_losses() -> impl Iterator<Item = &'static str> {
        Self::NAMES.into_iter().filter(|(effect, _)| effect.loses_data()).map(|(_, name)| name)
    }

    /// True if a person is asked first, because data or visitors are at stake.
    pub fn needs_consent(self) -> bool {
        self.loses_data()
            || matches!(
                self,
                Effect::DropsHost | Effect::DropsRestriction | Effect::SharesData | Effect::SharesHost
            )
    }

    /// The warning for a group, which may be one that the version has removed.
    pub fn mistake(self, group: &str, problem: &str) -> Mistake {
        self.naming(Owner { group, task: None }.mistake(false, &[], problem))
    }

    /// Gives a warning this effect's name.
    pub fn naming(self, plain: Mistake) -> Mistake {
        let name = Self::NAMES.into_iter().find(|(effect, _)| *effect == self).map_or("", |(_, name)| name);
        Mistake { name: name.to_owned(), text: format!("{} [{name}]", plain.text), ..plain }
    }
}

/// A group, or one of its tasks.
#[derive(Clone, Copy)]
pub struct Owner<'a> {
    pub group: &'a str,
    pub task: Option<&'a str>,
}

impl Owner<'_> {
    /// `steps` lead from the owner's block to the key. The problem may quote a long text of the job, and is cut.
    pub fn mistake(self, is_fatal: bool, steps: &[&str], problem: &str) -> Mistake {
        let group = self.group;
        let who = self
            .task
            .map_or_else(|| format!("Group {group:?}"), |task| format!("Task {task:?} of group {group:?}"));
        let mut place = vec![format!("group:{group}")];
        place.extend(self.task.map(|task| format!("task:{task}")));
        place.extend(steps.iter().map(|step| format!("{step:.200}")));
        Mistake {
            is_fatal,
            name: String::new(),
            place,
            text: format!("{who}{}: {problem:.800}", if is_fatal { " cannot start" } else { "" }),
        }
    }
}

/// The entries for `Warnings`.
pub fn texts(mistakes: &[Mistake]) -> Vec<String> {
    mistakes.iter().map(|mistake| mistake.text.clone()).collect()
}
