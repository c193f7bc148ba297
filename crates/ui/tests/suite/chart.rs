//! Charts of what is used.

use model::resources::fit::ResourceAmount;
use ui::Chart;

const MINUTE_NS: i64 = 60_000_000_000;

fn cpu(mhz: i64) -> ResourceAmount {
    ResourceAmount { cpu: mhz, memory_mb: 0, disk_mb: 0 }
}

#[test]
fn a_sum_may_exceed_the_reservation_and_ends_with_the_last_common_sample() {
    let chart = |mhz: &[i64]| Chart {
        past: (1..).zip(mhz).map(|(minute, mhz)| (minute * MINUTE_NS, cpu(*mhz))).collect(),
        now: cpu(0),
        limit: cpu(50),
    };
    let sum = chart(&[100, 200, 900]).plus(chart(&[50, 100])).plus(chart(&[])).render().into_string();
    for part in ["0 MHz of 150 MHz", "Peak of 300 MHz over 2 minutes", "L0.0 52L66.7 6L100 98", r#"y1="52""#]
    {
        assert!(sum.contains(part), "{part}: {sum}");
    }
}
