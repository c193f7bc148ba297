//! The cost of a call through two proxies with mutual TLS: Drover's, HAProxy's and Consul's, in alternating turns.

mod load;
mod pairs;

use std::path::PathBuf;

use crate::report::{Figure, short};
use pairs::Pair;

const TURNS: usize = 5;
const OPEN: usize = 1_000;

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    pub(crate) bin: PathBuf,
    #[arg(long, default_value = "haproxy")]
    pub(crate) haproxy: PathBuf,
    #[arg(long, default_value = "consul")]
    pub(crate) consul: PathBuf,
}

pub(crate) fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let service = load::serve()?;
    let pairs = [
        Pair::drover(&plan.bin.canonicalize()?, service)?,
        Pair::haproxy(&plan.haproxy, service)?,
        Pair::consul(&plan.consul, service)?,
    ];
    let idle = pairs.each_ref().map(Pair::private_mb);
    let [mut latency, mut throughput, mut opening] = <[[Vec<f64>; 3]; 3]>::default();
    for _ in 0..TURNS {
        let direct = load::round_trip_us(service)?;
        for (at, pair) in pairs.iter().enumerate() {
            latency[at].push(load::round_trip_us(pair.entry)? - direct);
            throughput[at].push(load::megabytes_per_second(pair.entry)?);
            opening[at].push(load::opening_us(pair.entry)?);
        }
    }
    let mut added = [0.0; 3];
    for (at, pair) in pairs.iter().enumerate() {
        let _open = (0..OPEN).map(|_| load::open(pair.entry)).collect::<Result<Vec<_>, _>>()?;
        added[at] = pair.private_mb() - idle[at];
    }
    let beside = |figure: Figure, all: [f64; 3], unit: &str| {
        figure
            .beside(format!("HAProxy {} {unit}", short(all[1])))
            .beside(format!("Consul {} {unit}", short(all[2])))
    };
    let cost = |what: &str, all: [f64; 3], unit| beside(Figure::cost(what, all[0], unit), all, unit);
    let throughput = throughput.map(load::median);
    Ok(vec![
        cost("added to a round trip", latency.map(load::median), "µs"),
        beside(Figure::rate("one connection", throughput[0], "MB/s"), throughput, "MB/s"),
        cost("a new connection and its first answer", opening.map(load::median), "µs"),
        cost("private memory of an idle proxy", idle, "MB"),
        cost("added by 1,000 open connections", added, "MB"),
    ])
}
