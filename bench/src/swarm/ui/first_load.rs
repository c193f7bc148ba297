//! What a browser with an empty cache loads and how soon it shows a page. Needs `chromedriver`.

use serde_json::{Value, json};
use tests::browser::Browser;
use tests::eventually::eventually;

use super::change_a_job;
use crate::report::Figure;
use crate::swarm::fleet::Fleet;

const LOADS: usize = 5;
/// The time of the largest paint, and the bytes of all responses with their headers.
const TIMING: &str = "new Promise((resolve) => new PerformanceObserver((paints) => resolve([
    paints.getEntries().at(-1).startTime,
    performance.getEntries().reduce((bytes, one) => bytes + (one.transferSize ?? 0), 0),
])).observe({ type: 'largest-contentful-paint', buffered: true }))";

pub(super) async fn measure(fleet: &Fleet, paths: &[&str]) -> anyhow::Result<Vec<Figure>> {
    let Some(browser) = Browser::start(fleet.cluster.address(0)).await else { return Ok(Vec::new()) };
    let (mut paints, mut sizes) = (Vec::new(), Vec::new());
    for &path in paths {
        let mut times = Vec::new();
        for _ in 0..LOADS {
            browser.send("/url", json!({ "url": "about:blank" })).await.map_err(anyhow::Error::msg)?;
            browser.devtools("Network.clearBrowserCache", json!({})).await;
            change_a_job(fleet).await?;
            browser.open(path).await;
            let timing: Value = eventually("the first paint", || browser.evaluate(TIMING)).await;
            let [ms, bytes]: [f64; 2] = serde_json::from_value(timing)?;
            times.push(ms);
            sizes.push((bytes / 1e3, path));
        }
        times.sort_by(f64::total_cmp);
        paints.push((times[LOADS / 2], path));
    }
    Ok(vec![
        worst("Chromium shows the slowest page after", paints, "ms"),
        worst("Chromium loads for the largest page", sizes, "KB"),
    ])
}

fn worst(what: &str, mut values: Vec<(f64, &str)>, unit: &'static str) -> Figure {
    values.sort_by(|one, other| other.0.total_cmp(&one.0));
    let ((value, path), (median, _)) = (values[0], values[values.len() / 2]);
    Figure::cost(what, value, unit).beside(format!("/ui/{path}; the median page {median:.0} {unit}"))
}
