//! Periodic and parameterized jobs, which launch child jobs on a schedule or on dispatch.

use super::Job;
use crate::cron::{Cron, Zone};
use crate::id::RolloutId;
use crate::job::PayloadRule;
use crate::wire::{List, wire};

wire! {
    /// The schedule on which a job launches children.
    PeriodicConfig {
        /// If false, the job launches nothing.
        "Enabled" enabled: Option<bool>,
        /// If true, no child is launched while an earlier one still runs.
        "ProhibitOverlap" prohibit_overlap: Option<bool>,
        /// One cron expression. It is obsolete: use `Specs`.
        "Spec" spec: Option<String>,
        /// The syntax of the schedule: `cron`.
        "SpecType" spec_type: Option<String>,
        /// Cron expressions. The job launches whenever one of them is due. Five fields are minute, hour, day, month and
        /// weekday; a sixth is the year. With seven fields, the first one counts seconds.
        "Specs" specs: List<String>,
        /// The time zone of the expressions, such as `Europe/Berlin`.
        "TimeZone" time_zone: Option<String>,
    }
    /// What a dispatch of this job may and must bring.
    ParameterizedJob {
        /// How many children run at once. Further ones wait in the order of their dispatch. Nomad does not have this.
        "MaxRunning" max_running: Option<i64> = empty,
        /// Keys of metadata that a dispatch may set.
        "MetaOptional" meta_optional: List<String>,
        /// Keys of metadata that a dispatch must set.
        "MetaRequired" meta_required: List<String>,
        /// Whether a dispatch has a payload: `optional`, `required` or `forbidden`.
        "Payload" payload: PayloadRule,
    }
}

/// How far back to look for the last of many missed launches: a minute, an hour, a day, a month, a year.
const LOOK_BACK_NS: [i64; 5] =
    [60_000_000_000, 3_600_000_000_000, 86_400_000_000_000, 2_678_400_000_000_000, 31_622_400_000_000_000];

/// The parsed cron expressions and time zone of a periodic job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodicSchedule {
    crons: Vec<Cron>,
    zone: Zone,
    /// The expressions name one time of day, which comes once also on a day when the clocks change.
    is_once_a_day: bool,
}

impl PeriodicSchedule {
    /// The next launch after `after_ns`, in ns since 1970; `None` if there is none.
    pub fn next(&self, after_ns: i64) -> Option<i64> {
        let next = if self.is_once_a_day { Cron::next_once } else { Cron::next };
        self.crons.iter().filter_map(|cron| next(cron, &self.zone, after_ns)).min()
    }

    /// The schedule as releases before 0.4 follow it: even a fixed time of day is skipped or repeated with the clocks.
    pub fn by_the_clocks(self) -> Self {
        PeriodicSchedule { is_once_a_day: false, ..self }
    }

    /// The last launch in the range `(after_ns, until_ns]`.
    pub fn last(&self, after_ns: i64, until_ns: i64) -> Option<i64> {
        let due = |after_ns: i64| self.next(after_ns).filter(|at| *at <= until_ns);
        // Search recent windows first: a per-second schedule may have been missed for a year.
        let recent = LOOK_BACK_NS.iter().map(|back| until_ns.saturating_sub(*back));
        let begin = recent.filter(|begin| *begin > after_ns).find(|begin| due(*begin).is_some());
        let first = due(begin.unwrap_or(after_ns))?;
        std::iter::successors(Some(first), |at| due(*at)).last()
    }

    /// Formats a time as RFC 3339 in the schedule's zone.
    pub fn local_text(&self, at_ns: i64) -> String {
        self.zone.text(at_ns)
    }
}

impl PeriodicConfig {
    /// Defaults to true.
    pub fn is_enabled(&self) -> bool {
        self.enabled != Some(false)
    }

    /// True if launches are skipped while an earlier child is still alive.
    pub fn prohibits_overlap(&self) -> bool {
        self.prohibit_overlap == Some(true)
    }

    /// The cron expressions from `spec` or `specs`.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        let one = self.spec.as_deref().filter(|text| !text.is_empty());
        one.into_iter().chain(self.specs.iter().map(String::as_str))
    }

    /// Parses the schedule. `None` if an expression or the zone is invalid.
    pub fn schedule(&self) -> Option<PeriodicSchedule> {
        let zone = Zone::named(self.time_zone.as_deref().unwrap_or_default()).ok()?;
        let crons: Vec<Cron> = self.texts().map(|text| text.parse().ok()).collect::<Option<_>>()?;
        let time = crons.first().and_then(Cron::fixed_time);
        let is_once_a_day = time.is_some() && crons.iter().all(|cron| cron.fixed_time() == time);
        Some(PeriodicSchedule { crons, zone, is_once_a_day })
    }
}

impl Job {
    /// True for a periodic job that is enabled and not stopped.
    pub fn has_active_schedule(&self) -> bool {
        !self.stop && self.periodic.as_ref().is_some_and(PeriodicConfig::is_enabled)
    }

    /// True for a parameterized job. If it is periodic too, the schedule is that of the jobs dispatched from it.
    pub fn awaits_dispatch(&self) -> bool {
        self.parameterized_job.is_some() && !self.dispatched
    }

    /// A child job: a copy of this one with another id.
    pub fn child(&self, id: String) -> Job {
        Job {
            name: id.clone(),
            id,
            parent_id: self.id.clone(),
            version: 0,
            only_counts: false,
            continues_revision: false,
            has_worked: false,
            origin: None,
            version_tag: None,
            multiregion: None,
            rollout_id: RolloutId::NIL,
            ..self.clone()
        }
    }

    /// The child for a periodic launch at `launch_ns` (ns since 1970).
    pub fn periodic_child(&self, launch_ns: i64) -> Job {
        let stamp = launch_ns.div_euclid(1_000_000_000);
        Job { periodic: None, ..self.child(format!("{}/periodic-{stamp}", self.id)) }
    }
}
