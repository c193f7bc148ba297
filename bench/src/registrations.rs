//! What a burst of registrations costs whole servers, until its last evaluation has ended. The programs take turns.

mod burst;
mod nodes;

use std::num::NonZeroUsize;
use std::path::PathBuf;

use anyhow::ensure;

use self::burst::Case;
use crate::program::Program;
use crate::report::{Figure, Report};

const JOBS: NonZeroUsize = NonZeroUsize::new(4_000).unwrap();

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Nomad's binary.
    #[arg(long)]
    nomad: Option<PathBuf>,
    /// Another build of Drover.
    #[arg(long)]
    other: Option<PathBuf>,
    /// Fails if a registration takes more than this many times the CPU time of the other build.
    #[arg(long, requires = "other")]
    at_most: Option<f64>,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Turns of each program, whose median counts.
    #[arg(long, default_value = "3")]
    turns: NonZeroUsize,
    /// Jobs in a burst.
    #[arg(long, default_value_t = JOBS)]
    jobs: NonZeroUsize,
    /// The CPU time is that of all servers, and the leader gets the requests.
    #[arg(long, default_value = "1")]
    servers: NonZeroUsize,
    /// Only these cases, comma-separated.
    #[arg(long, value_delimiter = ',')]
    cases: Vec<Case>,
}

impl Plan {
    pub(crate) fn of_suite(bin: PathBuf, nomad: Option<PathBuf>, dir: PathBuf, turns: NonZeroUsize) -> Plan {
        let (jobs, servers) = (JOBS, NonZeroUsize::MIN);
        Plan { bin, nomad, other: None, at_most: None, dir, turns, jobs, servers, cases: Vec::new() }
    }
}

pub(crate) async fn run(plan: &Plan, report: &mut Report) -> anyhow::Result<()> {
    let (mut drover, mut nomad, mut other) = (Vec::new(), Vec::new(), Vec::new());
    let cases = if plan.cases.is_empty() { clap::ValueEnum::value_variants() } else { plan.cases.as_slice() };
    for turn in 1..=plan.turns.get() {
        for case in cases {
            let programs = [
                (Some(Program::Drover(&plan.bin)), &mut drover),
                (plan.other.as_deref().map(Program::Drover), &mut other),
                (plan.nomad.as_deref().map(Program::Nomad), &mut nomad),
            ];
            for (program, figures) in programs {
                let Some(program) = program else { continue };
                for figure in burst::run(program, *case, plan).await? {
                    println!("turn {turn}, {}: {figure}", program.bin().display());
                    figures.push(figure);
                }
            }
        }
    }
    let figures = Figure::medians(&drover, &nomad);
    let dearer = dearer(&drover, &other, plan.at_most.unwrap_or(f64::INFINITY));
    report.add(figures.into_iter().map(|figure| match figure.ratio_between(&drover, &other) {
        Some(ratio) => figure.beside(format!("{ratio:.2} x that of the other build")),
        None => figure,
    }));
    ensure!(dearer.is_empty(), "these have risen above the limit of --at-most: {}", dearer.join("; "));
    Ok(())
}

/// The names of the CPU times that are more than `factor` times those of the other build.
fn dearer(turns: &[Figure], other_turns: &[Figure], factor: f64) -> Vec<String> {
    let figures = Figure::medians(turns, &[]);
    let times = figures.iter().filter(|figure| figure.what().ends_with(burst::CPU_TIME));
    let dearer =
        times.filter(|time| time.ratio_between(turns, other_turns).is_some_and(|ratio| ratio > factor));
    dearer.map(|figure| figure.what().to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_cpu_time_above_the_limit_fails_the_comparison() {
        let figures = |[first, second, rate]: [f64; 3]| {
            let time = |case: &str, value| Figure::cost(format!("{case}: {}", burst::CPU_TIME), value, "µs");
            [time("a", first), time("b", second), Figure::rate("a: responses", rate, "/s")]
        };
        let found = dearer(&figures([109.0, 111.0, 900.0]), &figures([100.0; 3]), 1.1);
        assert_eq!(found, [format!("b: {}", burst::CPU_TIME)]);
    }

    #[test]
    fn a_change_of_the_machines_speed_neither_fakes_nor_hides_a_rise() {
        let turns = |values: [f64; 3]| values.map(|value| Figure::cost(burst::CPU_TIME, value, "µs"));
        // The machine slows down within the second turn.
        assert!(dearer(&turns([100.0, 200.0, 200.0]), &turns([100.0, 100.0, 200.0]), 1.2).is_empty());
        assert_eq!(
            dearer(&turns([130.0, 130.0, 260.0]), &turns([100.0, 200.0, 200.0]), 1.2),
            [burst::CPU_TIME]
        );
    }
}
